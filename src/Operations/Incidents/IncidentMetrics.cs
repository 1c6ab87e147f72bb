using System.Diagnostics.Metrics;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Incidents;

/// <summary>Publishes the number of unacknowledged incidents for the alert KafkaLostRecords.</summary>
sealed class IncidentMetrics(
    IncidentStore store,
    SchemaReady schema,
    IMeterFactory meters,
    TimeProvider clock,
    ILogger<IncidentMetrics> log
) : PeriodicWorker(clock, log), IUpkeep
{
    volatile Measurement<long>[] _count = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage => "Ingest can't read the incidents. Their metric keeps its last value.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        meters
            .Create("Pipeline.Ingest")
            .CreateObservableGauge(
                "pipeline_unacknowledged_incidents",
                () => _count.AsEnumerable(),
                description: "Incidents in which a Kafka partition lost records, and that no operator has acknowledged. Every Ingest reports all of them."
            );
        return schema.WaitAsync(cancellationToken);
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken) =>
        _count = [new((await store.ListAsync(all: false, cancellationToken)).Count)];
}
