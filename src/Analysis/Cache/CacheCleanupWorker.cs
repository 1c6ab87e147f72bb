using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Cache;

/// <summary>Enforces the age and size limits of the shared cache.</summary>
sealed class CacheCleanupWorker(
    CachedResults results,
    SchemaReady schema,
    AnalysisSettings settings,
    TimeProvider clock,
    ILogger<CacheCleanupWorker> log
) : PeriodicWorker(clock, log)
{
    protected override TimeSpan Interval => settings.KeepingInterval;

    protected override string FailureMessage => "The cleanup of cached analysis results failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task RunOnceAsync(CancellationToken cancellationToken) =>
        results.TrimAsync(settings.CacheFor, settings.SharedCacheBytesMax, cancellationToken);
}
