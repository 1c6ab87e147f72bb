using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;

namespace Pipeline.Ingest.Kafka;

/// <param name="Holds">The kind of records in the topic, such as events.</param>
/// <param name="Partitions">0 if the topic doesn't exist.</param>
/// <param name="Replicas">The lowest number of replicas of any partition.</param>
/// <param name="InSync">The lowest number of in-sync replicas of any partition.</param>
/// <param name="KeptHours">The retention time. Null if it is unlimited or unknown.</param>
/// <param name="KeptBytes">The retention size per partition. Null if it is unlimited or unknown.</param>
/// <param name="Time">The timestamp type. LogAppendTime means that the broker sets the timestamp.</param>
sealed record TopicResponse(
    string Topic,
    string Holds,
    int Partitions,
    int Replicas,
    int InSync,
    double? KeptHours,
    long? KeptBytes,
    string? Time
);

sealed record TopicList(IReadOnlyList<TopicResponse> Topics);

/// <summary>Reports how the pipeline's topics are configured in the Kafka cluster.</summary>
static class TopicEndpoints
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static void MapTopics(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("topics", ListAsync)
            .WithName("ListTopics")
            .WithSummary("List the pipeline's Kafka topics with their partitions, replicas and retention")
            .Produces<TopicList>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<TopicList>, Problem>> ListAsync(
        IOptions<KafkaOptions> kafka,
        IOptions<IngestOptions> ingest,
        TopicDirectory directory,
        CancellationToken cancellationToken
    )
    {
        var topics = await directory.ListAsync(cancellationToken);
        try
        {
            // Don't use the shared admin client, because a partition without an in-sync replica can crash a client.
            using var admin = new AdminClientBuilder(kafka.Value.CreateAdminConfig())
                .SetLogHandler((_, _) => { })
                .Build();
            var responses = new List<TopicResponse>();
            foreach (var (name, contents) in topics)
                responses.Add(await DescribeAsync(admin, name, contents));
            return TypedResults.Json(new TopicList(responses), ApiJson.Options);
        }
        catch (KafkaException e)
        {
            return new Problem(503, "broker_unavailable", $"Kafka is unavailable: {e.Error.Reason}")
            {
                RetryAfter = ingest.Value.RetryAfter,
            };
        }
    }

    static async Task<TopicResponse> DescribeAsync(IAdminClient admin, string name, string contents)
    {
        var topic = (await Task.Run(() => admin.GetMetadata(name, Timeout))).Topics[0];
        if (topic.Error.IsError || topic.Partitions.Count == 0)
            return new TopicResponse(name, contents, 0, 0, 0, null, null, null);
        var settings = await ReadSettingsAsync(admin, name);
        return new TopicResponse(
            name,
            contents,
            topic.Partitions.Count,
            topic.Partitions.Min(p => p.Replicas.Length),
            topic.Partitions.Min(p => p.InSyncReplicas.Length),
            ParseLimit(settings, "retention.ms") is { } ms ? TimeSpan.FromMilliseconds(ms).TotalHours : null,
            ParseLimit(settings, "retention.bytes"),
            settings.GetValueOrDefault("message.timestamp.type")?.Value
        );
    }

    /// <summary>Returns the topic's settings, or none if access is denied or the broker is embedded.</summary>
    static async Task<IReadOnlyDictionary<string, ConfigEntryResult>> ReadSettingsAsync(IAdminClient admin, string name)
    {
        try
        {
            var configs = await admin.DescribeConfigsAsync(
                [new ConfigResource { Type = ResourceType.Topic, Name = name }],
                new DescribeConfigsOptions { RequestTimeout = Timeout }
            );
            return configs[0].Entries;
        }
        catch (KafkaException)
        {
            return new Dictionary<string, ConfigEntryResult>();
        }
    }

    /// <summary>Returns null if the setting is missing or unlimited, which Kafka reports as -1.</summary>
    static long? ParseLimit(IReadOnlyDictionary<string, ConfigEntryResult> settings, string name) =>
        settings.TryGetValue(name, out var entry)
        && long.TryParse(entry.Value, CultureInfo.InvariantCulture, out var number)
        && number >= 0
            ? number
            : null;
}
