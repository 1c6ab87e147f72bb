using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Replays;

static partial class JobReplayServices
{
    /// <summary>Registers the job replay services. The host must register <see cref="IJobTopics"/>.</summary>
    /// <param name="owner">The name of this process, for its leases.</param>
    public static void AddJobReplays(this IServiceCollection services, string owner)
    {
        services.AddSingleton(p => new JobReplayClaims(
            p.GetRequiredService<NpgsqlDataSource>(),
            owner,
            p.GetRequiredService<AnalysisSettings>().Lease
        ));
        services.AddSingleton<JobReplayStore>().AddSingleton<ReplayedJobStore>().AddSingleton<JobReplayEngine>();
        services.AddSingleton<JobReplayPlanner>().AddSingleton<JobReplayRunner>();
        services.AddSingleton<JobReplayLeases>().AddHostedService(p => p.GetRequiredService<JobReplayLeases>());
        services.AddHostedService<JobReplayWorker>().AddHostedService<JobReplayCleanupWorker>();
    }

    [LoggerMessage(110, LogLevel.Information, "Job replay {Name} is done")]
    public static partial void JobReplayDone(this ILogger log, string name);

    [LoggerMessage(111, LogLevel.Information, "Job replay {Name} was deleted")]
    public static partial void JobReplayDeleted(this ILogger log, string name);

    [LoggerMessage(112, LogLevel.Warning, "Job replay {Name} was interrupted and will continue later. Error: {Reason}")]
    public static partial void JobReplayInterrupted(this ILogger log, string name, string reason);
}

/// <summary>
/// Claims and runs replays, oldest first. It releases its replay as soon as the host starts to stop, so that another
/// process can continue it.
/// </summary>
sealed class JobReplayWorker(
    JobReplayClaims claims,
    JobReplayLeases leases,
    JobReplayStore replays,
    JobReplayPlanner planner,
    JobReplayRunner runner,
    JobReplayEngine engine,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<JobReplayWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "Job replays can't be started at the moment. They will be retried.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(JobReplayClaims.AnyUnfinished, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        while (await claims.ClaimAsync(cancellationToken) is { } name)
        {
            var (delay, note) = await leases.RunAsync(name, token => RunAsync(name, token), cancellationToken);
            // This changes nothing if the replay has ended or belongs to another process.
            await Lease.TryReleaseAsync(token => claims.ReleaseAsync(name, delay, note, token), Clock);
        }
    }

    /// <returns>The retry delay and the error message, if an error interrupted the replay.</returns>
    async Task<(TimeSpan Delay, string? Note)> RunAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            if (await BeginAsync(name, cancellationToken) is { } replay)
            {
                await claims.FinishAsync(name, await runner.RunAsync(replay, cancellationToken), cancellationToken);
                Logger.JobReplayDone(name);
            }
        }
        catch (JobReplayRejectedException e)
        {
            await claims.RejectAsync(name, e.Message, cancellationToken);
        }
        catch (Exception e)
            when (e is JobReplayLostException
                || (e is OperationCanceledException && cancellationToken.IsCancellationRequested)
            )
        {
            // The host is stopping, or the replay was discarded or taken over.
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The delay lets other replays go first.
            Logger.JobReplayInterrupted(name, e.Message);
            return (RetryDelay, e.Message);
        }
        return default;
    }

    async Task<JobReplay?> BeginAsync(string name, CancellationToken cancellationToken)
    {
        // Python algorithms aren't available right after a start.
        await engine.WaitUntilReadyAsync(cancellationToken);
        if (await replays.FindAsync(name, cancellationToken) is { State: JobReplayState.Requested } requested)
        {
            var (ranges, warning) = await planner.PlanAsync(requested, cancellationToken);
            await claims.BeginAsync(name, ranges, warning, cancellationToken);
        }
        return await replays.FindAsync(name, cancellationToken);
    }
}

sealed class JobReplayLeases(JobReplayClaims claims, TimeProvider clock, ILogger<JobReplayLeases> log)
    : LeaseRenewer<string>(clock, log)
{
    protected override string FailureMessage =>
        "The lease of a job replay could not be renewed. If it expires, another processor continues the replay.";

    /// <summary>Renews at most one lease, because a process runs one replay at a time.</summary>
    protected override async Task<IReadOnlyList<string>> RenewAsync(
        IReadOnlyCollection<string> keys,
        CancellationToken cancellationToken
    ) => keys.SingleOrDefault() is { } name && !await claims.RenewAsync(name, cancellationToken) ? [name] : [];
}

/// <summary>Deletes discarded replays immediately, and others after the retention period for jobs.</summary>
sealed class JobReplayCleanupWorker(
    JobReplayClaims claims,
    SchemaReady schema,
    AnalysisSettings settings,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<JobReplayCleanupWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "The cleanup of job replays failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(JobReplayClaims.AnyDiscarded, settings.KeepingInterval, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        foreach (var name in await claims.RemoveAsync(settings.TasksFor, cancellationToken))
            Logger.JobReplayDeleted(name);
    }
}
