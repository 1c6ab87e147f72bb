using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>Renews the leases of the jobs that this process runs, and stops those that a client cancelled.</summary>
sealed class RunningJobs(
    JobExecutionStore store,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    TimeProvider clock,
    ILogger<RunningJobs> log
) : LeaseRenewer<JobKey>(clock, log)
{
    protected override string FailureMessage =>
        "The leases of running analysis jobs could not be renewed. If they expire, another processor runs the jobs again.";

    protected override Task<IReadOnlyList<JobKey>> RenewAsync(
        IReadOnlyCollection<JobKey> keys,
        CancellationToken cancellationToken
    ) => postgres.RunAsync(token => store.RenewAsync(keys, token), cancellationToken);
}
