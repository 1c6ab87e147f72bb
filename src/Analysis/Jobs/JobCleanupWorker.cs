using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Jobs;

/// <summary>Abandons jobs that were never read, and deletes old ones. Any number of processes may run it.</summary>
sealed class JobCleanupWorker(
    JobResultStore results,
    SchemaReady schema,
    AnalysisSettings settings,
    TimeProvider clock,
    ILogger<JobCleanupWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>
    /// The age at which an unfinished job is considered lost, for example because a queue was deleted. It exceeds the
    /// time for all attempts of a slow job, including retry delays.
    /// </summary>
    static readonly TimeSpan OverdueAfter = TimeSpan.FromHours(6);

    public long OverdueCount { get; private set; }

    protected override TimeSpan Interval => settings.KeepingInterval;

    protected override string FailureMessage => "The cleanup of old analysis jobs failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // Work in batches, so that no statement locks many rows.
        while (await results.AbandonUnreadAsync(settings.UnreadAfter, cancellationToken) is > 0 and var abandoned)
            Logger.UnreadJobsAbandoned(abandoned);
        while (await results.AbandonLostAsync(settings.UnreadAfter, cancellationToken) is > 0 and var lost)
            Logger.UnreadJobsAbandoned(lost);
        while (await results.DeleteFinishedAsync(settings.TasksFor, cancellationToken) is > 0 and var deleted)
            Logger.OldJobsDeleted(deleted);
        OverdueCount = await results.CountOverdueAsync(OverdueAfter, settings.TasksFor, cancellationToken);
    }
}
