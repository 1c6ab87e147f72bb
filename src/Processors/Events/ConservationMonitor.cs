using System.Diagnostics.Metrics;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Events;

/// <summary>
/// Publishes the <c>difference</c> column of the view <c>pipeline.conservation</c> as a metric for alerts. It is 0 if
/// every consumed offset has an outcome.
/// </summary>
sealed class ConservationMonitor(
    NpgsqlDataSource database,
    SchemaReady schema,
    IMeterFactory meters,
    TimeProvider clock,
    ILogger<ConservationMonitor> log
) : PeriodicWorker(clock, log), IUpkeep
{
    const string Sql =
        "SELECT topic || '-' || partition, sum(difference)::bigint FROM pipeline.conservation WHERE closed_at IS NULL OR difference <> 0 GROUP BY 1";

    volatile List<(string Partition, long Difference)> _rows = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(30);

    protected override string FailureMessage =>
        "The conservation check failed. Its metric keeps the last known values.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        meters
            .Create(ProcessorMetrics.MeterName)
            .CreateObservableGauge(
                "pipeline_process_conservation_difference",
                () =>
                    _rows.Select(r => new Measurement<long>(
                        r.Difference,
                        new KeyValuePair<string, object?>("partition", r.Partition)
                    )),
                description: "Offsets that events-postgres consumed without recording an outcome, by partition. Must be 0."
            );
        return schema.WaitAsync(cancellationToken);
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken) =>
        _rows = await database.CreateCommand(Sql).ToListAsync<(string, long)>(cancellationToken);
}
