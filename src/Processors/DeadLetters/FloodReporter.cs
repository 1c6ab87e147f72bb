using Pipeline.Hosting.Workers;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.DeadLetters;

/// <summary>
/// Writes the tenants that exceed their dead-letter quota to <c>control.floods</c>, which Ingest reads. The quota
/// ignores events that a back end produced directly to the topic. It also ignores redrives and dead letters from
/// traffic rules, because operators cause those.
/// </summary>
sealed class FloodReporter(
    DeadLetterQuota quota,
    FloodWriter writer,
    ProcessorMetrics metrics,
    TimeProvider clock,
    ILogger<FloodReporter> log
) : PeriodicWorker(clock, log), IUpkeep
{
    readonly HashSet<string> _loggedTenants = [];

    public IReadOnlyList<Flood> Floods => quota.GetFloods();

    public void RecordCommittedBatch(EventBatch batch)
    {
        Dictionary<string, (long Records, long DeadLetters)>? tenants = null;
        foreach (var row in batch.Events)
            if (row.HasHeader && row.RedrivenFrom is null)
                Add(ref tenants, row.Tenant, 1, 0);
        foreach (var row in batch.Conflicting)
            if (row.HasHeader && row.RedrivenFrom is null)
                Add(ref tenants, row.Tenant, 0, 1);
        foreach (var deadLetter in batch.DeadLetters)
            if (
                deadLetter is { RedrivenFrom: null, RuleId: null }
                && deadLetter.Headers.Any(h => h.Key == Topics.IngestHeaderName)
            )
                Add(ref tenants, deadLetter.Tenant, 1, 1);
        foreach (var (tenant, (records, deadLetters)) in tenants ?? [])
            quota.RecordBatch(tenant, records, deadLetters);
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage =>
        "A dead-letter flood could not be recorded in PostgreSQL. "
        + "Ingest won't report the flood until a retry succeeds.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        metrics.Observe(this);
        return Task.CompletedTask;
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var floods = quota.GetFloods();
        foreach (var flood in floods.Where(f => !_loggedTenants.Contains(f.Tenant)))
            Logger.DeadLetterQuotaExceeded(flood.Tenant, flood.DeadLetters, flood.Records);
        _loggedTenants.Clear();
        _loggedTenants.UnionWith(floods.Select(f => f.Tenant));
        foreach (var (tenant, deadLetters, records, until) in floods)
            await writer.WriteAsync(tenant, deadLetters, records, until - Clock.GetUtcNow(), cancellationToken);
    }

    static void Add(
        ref Dictionary<string, (long Records, long DeadLetters)>? tenants,
        string tenant,
        long records,
        long deadLetters
    )
    {
        ref var counts = ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
            tenants ??= new(StringComparer.Ordinal),
            tenant,
            out _
        );
        counts = (counts.Records + records, counts.DeadLetters + deadLetters);
    }
}
