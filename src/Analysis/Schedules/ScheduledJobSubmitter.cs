using Pipeline.Hosting.Health;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules;

/// <summary>Creates one job for each subject (project, user or group) of a schedule, and produces its request.</summary>
sealed class ScheduledJobSubmitter(
    ScheduledRuns runs,
    IScheduledJobProducer producer,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres
)
{
    const int BatchSize = 500;

    public Task<DateTime> GetDatabaseTimeAsync(CancellationToken cancellationToken) =>
        postgres.RunAsync(runs.GetDatabaseTimeAsync, cancellationToken);

    /// <returns>
    /// The number of jobs that this process created, and the number of subjects with enough data. Other processes may
    /// have created the rest.
    /// </returns>
    public async Task<(int Created, int Subjects)> SubmitAsync(
        Schedule schedule,
        DateTime due,
        bool isComplete,
        CancellationToken cancellationToken
    )
    {
        // Fail before inserting rows that could never be produced.
        var topic = producer.GetTopic(schedule.Tenant);
        var readAt = await GetDatabaseTimeAsync(cancellationToken);
        var subjects = await postgres.RunAsync(
            token => runs.FindSubjectsAsync(schedule, due, token),
            cancellationToken
        );
        var created = 0;
        foreach (var batch in subjects.Chunk(BatchSize))
        {
            var requests = batch.Column(s => schedule.Request(s));
            var rows = requests.Zip(batch, (r, s) => (r.Job, s)).ToList();
            var inserted = await postgres.RunAsync(
                token => runs.SubmitAsync(schedule, isComplete, readAt, rows, token),
                cancellationToken
            ) ?? throw new InvalidOperationException("The run waits for an erasure to finish.");
            created += inserted.Count;
            await ProduceAsync(topic, [.. requests.Where(r => inserted.Contains(r.Job.Key))], cancellationToken);
        }
        return (created, subjects.Count);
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
            // If the schedule has changed, the request can't be rebuilt, and its job will be abandoned as unread.
            var requests =
                from p in tenant
                let rebuilt = schedules[p.Run.Schedule].Request(p.Run)
                where rebuilt.Job.Digest.AsSpan().SequenceEqual(p.Digest)
                select rebuilt;
            await ProduceAsync(producer.GetTopic(tenant.Key), [.. requests], cancellationToken);
        }
    }

    async Task ProduceAsync(
        string topic,
        List<(NewJob Job, byte[] Request)> requests,
        CancellationToken cancellationToken
    )
    {
        if (requests.Count == 0)
            return;
        await producer.ProduceAsync(topic, requests, cancellationToken);
        await postgres.RunAsync(
            token => runs.MarkProducedAsync(requests.Select(r => r.Job.Key), token),
            cancellationToken
        );
    }
}
