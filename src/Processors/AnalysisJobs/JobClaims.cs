using Pipeline.Analysis.Jobs;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>Calls <see cref="JobExecutionStore"/> through PostgreSQL's circuit breaker.</summary>
sealed class JobClaims(
    JobExecutionStore store,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    TimeProvider clock
)
{
    public string Owner => store.Owner;

    /// <inheritdoc cref="JobExecutionStore.AdmitAsync"/>
    public Task<Admission[]> AdmitAsync(
        IReadOnlyList<(NewJob Job, bool Runs)> requests,
        CancellationToken cancellationToken
    ) => postgres.RunAsync(token => store.AdmitAsync(requests, token), cancellationToken);

    /// <inheritdoc cref="JobExecutionStore.ClaimAsync"/>
    public Task<Claim> ClaimAsync(JobRecord request, bool takeOver, CancellationToken cancellationToken) =>
        postgres.RunAsync(token => store.ClaimAsync(request.Job, takeOver, token), cancellationToken);

    /// <inheritdoc cref="JobExecutionStore.ReleaseAsync"/>
    public Task ReleaseAsync(IEnumerable<JobRecord> requests, CancellationToken cancellationToken) =>
        postgres.RunAsync(token => store.ReleaseAsync([.. requests.Select(r => r.Job.Key)], token), cancellationToken);

    /// <inheritdoc cref="Lease.TryReleaseAsync"/>
    public Task TryReleaseAsync(IEnumerable<JobRecord> requests) =>
        Lease.TryReleaseAsync(token => ReleaseAsync(requests, token), clock);

    /// <inheritdoc cref="JobExecutionStore.MarkRetryingAsync"/>
    public Task MarkRetryingAsync(IEnumerable<JobRecord> requests, CancellationToken cancellationToken) =>
        postgres.RunAsync(
            token => store.MarkRetryingAsync([.. requests.Select(r => r.Job.Key)], token),
            cancellationToken
        );

    /// <inheritdoc cref="JobExecutionStore.GetErrorsAsync"/>
    public Task<IReadOnlyList<(JobKey Key, JobError Error)>> GetErrorsAsync(
        IEnumerable<JobRecord> requests,
        CancellationToken cancellationToken
    ) =>
        postgres.RunAsync(
            token => store.GetErrorsAsync([.. requests.Select(r => r.Job.Key)], token),
            cancellationToken
        );
}
