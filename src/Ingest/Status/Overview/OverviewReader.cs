using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Doctor;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;

namespace Pipeline.Ingest.Status.Overview;

/// <summary>
/// Combines the status and the findings. It leaves out the completeness check, which waits for events.
/// </summary>
sealed class OverviewReader(
    StatusReader statusReader,
    FindingsReader findingsReader,
    TopicBacklog backlog,
    KafkaOptions kafka
)
{
    public async Task<PipelineOverview> ReadAsync(CancellationToken cancellationToken)
    {
        var checks = findingsReader.ReadAsync(cancellationToken);
        var reading = await statusReader.ReadAsync(cancellationToken);
        var (findings, areAllChecked) = await checks;
        var (status, database) = (reading.Status, reading.Database);
        var live = database?.Instances.Where(i => i.IsLive).Select(i => i.Heartbeat).ToList() ?? [];
        var estimate = status.Cause == "postgres_unavailable" && reading.Topic is not null ? backlog.Unstored : null;
        return new PipelineOverview(
            status.At,
            status.State,
            status.EventsBehind ?? estimate?.Events,
            status.BehindSince ?? estimate?.Oldest,
            FindingGroup.Of(findings).ConvertAll(PipelineProblem.Of),
            areAllChecked,
            // Without Kafka, the last measured rate is out of date. This Ingest's own heartbeat is a little older.
            reading.Topic
                is null
                ? null
                : Round(
                    backlog.AcceptedPerSecond + live.Where(h => h.Name != Heartbeat.OwnName).Sum(h => h.AcceptedPerS)
                ),
            kafka.RequestsTopic,
            status.Topics,
            status.Consumers,
            status.Stores,
            database is null ? null : status.Processors,
            database?.DeadLetters,
            Combine([.. live.Select(h => h.RabbitMq).OfType<RabbitMqLoad>()])
        );
    }

    /// <summary>All processors see the same queues and the same outbox.</summary>
    static RabbitMqLoad? Combine(List<RabbitMqLoad> loads) =>
        loads.Count == 0
            ? null
            : new(Round(loads.Sum(l => l.RatePerS)), loads.Max(l => l.Retries), loads.Max(l => l.Waiting));

    static double? Round(double? rate) => rate is { } known ? Math.Round(known, 1) : null;
}
