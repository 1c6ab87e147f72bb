using Confluent.Kafka;
using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Transforms;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Kafka;

/// <summary>The lag in the topic that Ingest writes to, in the other event topics and in the mapped topics.</summary>
/// <param name="At">The time of the measurement.</param>
/// <param name="OtherTopics">A topic whose offsets Ingest can't read has no partitions.</param>
sealed record TopicLags(
    string Topic,
    DateTimeOffset At,
    IReadOnlyList<SeenLog> Partitions,
    IReadOnlyList<SeenLogs> OtherTopics
);

/// <summary>Reports the lag of events-postgres in each partition, even when no processor is running.</summary>
static class LagEndpoints
{
    public static void MapLag(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("logs", ReadAsync)
            .WithName("ListLogs")
            .WithSummary("List the offsets and the lag of each partition of the event topics")
            .Produces<TopicLags>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<TopicLags>, Problem>> ReadAsync(
        TopicBacklog backlog,
        TopicDirectory directory,
        MappedLagReader mappedTopics,
        StoredOffsetReader offsets,
        KafkaOptions kafka,
        SharedClient<IAdminClient> admin,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        if (backlog.Offsets is not { } own)
            return new Problem(
                503,
                "broker_unavailable",
                "Ingest has not received the topic's offsets from Kafka yet. Retry later."
            );
        var mapped = ReadMappedAsync();
        var others = await Task.WhenAll(
            from topic in await directory.ListAsync(cancellationToken)
            where topic.Holds == TopicUse.Events && topic.Name != own.Topic
            select MeasureAsync(topic.Name)
        );
        return TypedResults.Json(
            new TopicLags(own.Topic, own.At, own.Partitions, [.. others, .. await mapped]),
            ApiJson.Options
        );

        async Task<List<SeenLogs>> ReadMappedAsync()
        {
            try
            {
                var topics = await mappedTopics
                    .ReadAsync(null, cancellationToken)
                    .WaitAsync(2 * TopicDirectory.PostgresTimeout, clock, cancellationToken);
                return topics.ConvertAll(t => new SeenLogs(t.Topic.Topic, clock.GetUtcNow(), t.Partitions));
            }
            catch (Exception e) when (e is TimeoutException || StoreErrors.TryLog(e))
            {
                return [];
            }
        }

        async Task<SeenLogs> MeasureAsync(string name)
        {
            try
            {
                using var topic = new TopicInspector(kafka, clock, admin) { Topic = name };
                var description = await topic.DescribeAsync();
                var ranges = await topic.GetOffsetRangesAsync(description.Partitions);
                var stored = await offsets
                    .ReadAsync(description.Id, cancellationToken)
                    .WaitAsync(TopicDirectory.PostgresTimeout, clock, cancellationToken);
                return new(name, clock.GetUtcNow(), SeenLog.Of(ranges, stored));
            }
            catch (Exception e)
                when (e is KafkaException or TimeoutException or ObjectDisposedException || StoreErrors.TryLog(e))
            {
                return new(name, clock.GetUtcNow(), []);
            }
        }
    }
}
