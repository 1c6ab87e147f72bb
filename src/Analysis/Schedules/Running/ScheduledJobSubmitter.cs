using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>
/// Creates one job for each subject (project, user or group) of a schedule, and produces its request.
/// </summary>
sealed class ScheduledJobSubmitter(
    ScheduledRuns runs,
    IScheduledJobProducer producer,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres
)
{
    const int BatchSize = 500;

    /// <returns>Why the tenant's requests can't be produced, or null if they can.</returns>
    public string? CheckTopic(string tenant) =>
        producer.FindTopic(tenant) is null
            ? $"No request topic belongs to the tenant {tenant}, and none trusts headers. Check Pipeline:Kafka:RequestTopics."
            : null;

    /// <param name="limit">The number of subjects to submit. Those that already have a job count too.</param>
    /// <returns>The number of subjects with enough data, or null if an erasure must finish first.</returns>
    public async Task<int?> SubmitAsync(
        Schedule schedule,
        ScheduleRow row,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var subjects = await postgres.RunAsync(
            token => runs.FindSubjectsAsync(schedule, row.DueAt!.Value, token),
            cancellationToken
        );
        foreach (var batch in subjects.Take(limit).Select(s => s with { RunId = row.RunId }).Chunk(BatchSize))
        {
            var requests = batch.Column(s => schedule.Request(s));
            var rows = requests.Zip(batch, (r, s) => (r.Job, s)).ToList();
            var inserted = await postgres.RunAsync(
                token => runs.SubmitAsync(schedule, row.IsComplete, row.ReadAt, rows, token),
                cancellationToken
            );
            if (inserted is null)
                return null;
            await ProduceAsync(
                schedule.Tenant,
                [.. requests.Where(r => inserted.Contains(r.Job.Key))],
                cancellationToken
            );
        }
        return subjects.Count;
    }

    /// <summary>Takes over the runs whose requests may not have reached Kafka a minute after submission.</summary>
    public async Task ProducePendingAsync(Dictionary<string, Schedule> schedules, CancellationToken cancellationToken)
    {
        var pending = await postgres.RunAsync(
            token => runs.ClaimUnproducedAsync(schedules.Keys, token),
            cancellationToken
        );
        foreach (var tenant in pending.GroupBy(p => p.Key.Tenant))
        {
            // If the schedule has changed, the request can't be rebuilt, and its job will be cancelled.
            var requests =
                from p in tenant
                let rebuilt = schedules[$"{tenant.Key}/{p.Run.Schedule}"].Request(p.Run)
                where rebuilt.Job.Digest.AsSpan().SequenceEqual(p.Digest)
                select rebuilt;
            await ProduceAsync(tenant.Key, [.. requests], cancellationToken);
        }
    }

    async Task ProduceAsync(
        string tenant,
        List<(NewJob Job, byte[] Request)> requests,
        CancellationToken cancellationToken
    )
    {
        if (requests.Count == 0 || producer.FindTopic(tenant) is not { } topic)
            return;
        await producer.ProduceAsync(topic, requests, cancellationToken);
        await postgres.RunAsync(
            token => runs.MarkProducedAsync(requests.Select(r => r.Job.Key), token),
            cancellationToken
        );
    }
}
