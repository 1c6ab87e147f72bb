using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Health;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming.Cluster;

namespace Pipeline.Processors.Servers;

/// <summary>Checks the settings of every topic that this process uses.</summary>
sealed class TopicSettingChecks(
    TopicConfigReader configs,
    RequiredTopics topics,
    ManagedTopics managed,
    TimeProvider clock
)
{
    const long MinuteMs = 60_000,
        HourMs = 60 * MinuteMs,
        DayMs = 24 * HourMs;

    /// <summary>An upper bound for the size of the events, jobs and results that Pipeline produces.</summary>
    const int MaxRecordBytes = 1_000_000;

    static readonly string[] TimestampBounds =
    [
        "message.timestamp.before.max.ms",
        "message.timestamp.after.max.ms",
        "message.timestamp.difference.max.ms",
    ];

    public async Task<IReadOnlyList<SettingProblem>> RunAsync(Metadata cluster, CancellationToken cancellationToken)
    {
        var existing = cluster.Topics.Where(t => topics.Names.Contains(t.Topic) && t.Partitions.Count > 0);
        var recorded = ReadManagedAsync(cancellationToken);
        var problems = await Task.WhenAll(
            existing.Select(async topic =>
                Check(
                    topic.Topic,
                    await configs.ReadAsync(topic.Topic, cancellationToken),
                    topic.Partitions.Min(p => p.Replicas.Length),
                    hasEvents: topics.Options.Events.Any(t => t.Name == topic.Topic),
                    isRecorded: (await recorded)?.Exists(t => t.Topic == topic.Topic && t.OldestRecordAt is not null)
                )
            )
        );
        return
        [
            .. problems.SelectMany(p => p),
            .. from topic in await recorded ?? []
            where topic.Problem is not null
            select new SettingProblem(
                $"stored records stay in {topic.Topic} and fill the disk, because {topic.Problem}",
                "see docs/operate/retention.md, \"Check that it works\""
            ),
            .. await CheckOffsetsTopicAsync(cluster, cancellationToken),
        ];
    }

    /// <returns>Null if PostgreSQL is unavailable, which must not hide the state of Kafka.</returns>
    async Task<List<ManagedTopic>?> ReadManagedAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await managed
                .ListAsync(cancellationToken)
                .WaitAsync(TimeSpan.FromSeconds(2), clock, cancellationToken);
        }
        catch (Exception e) when (e is NpgsqlException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>
    /// Checks that Kafka can create <c>__consumer_offsets</c>, which needs three brokers by default. With fewer,
    /// consumers wait for their group without an error.
    /// </summary>
    async Task<SettingProblem[]> CheckOffsetsTopicAsync(Metadata cluster, CancellationToken cancellationToken)
    {
        if (cluster.Brokers is not [var broker, ..] || cluster.Topics.Exists(t => t.Topic == "__consumer_offsets"))
            return [];
        var replicas = await configs.ReadOffsetsReplicasAsync(broker.BrokerId, cancellationToken);
        if (replicas is null || replicas <= cluster.Brokers.Count)
            return [];
        return
        [
            new(
                $"offsets.topic.replication.factor is {replicas}, but fewer brokers are running, so Kafka can't create __consumer_offsets, which consumers need",
                $"start the other brokers, or set it to {cluster.Brokers.Count} and restart Kafka"
            ),
        ];
    }

    /// <param name="isRecorded">Whether Pipeline has recorded the topic as managed. Null if that is unknown.</param>
    internal static List<SettingProblem> Check(
        string topic,
        TopicConfig config,
        int replicas,
        bool hasEvents,
        bool? isRecorded
    )
    {
        List<SettingProblem> problems = [];
        void Add(string name, string effect, string value, bool isNote) =>
            problems.Add(
                new(
                    $"{topic} has {name}={config.GetText(name)}, so {effect}",
                    $"set the topic's {name} to {value}",
                    isNote
                )
            );

        if (config.Error is { } error)
            problems.Add(
                new(
                    $"the settings of {topic} can't be read ({error}), so losses from compaction would go unnoticed",
                    "allow DescribeConfigs on the topic",
                    IsNote: true
                )
            );
        // For jobs and results this is only a note. They are keyed by id, so compaction rarely deletes any.
        if (config.IsCompacted)
            Add(
                "cleanup.policy",
                "Kafka can delete a key's older records before they are read",
                "delete once the processors have caught up (docs/install/kafka-brokers.md#compacted-topics)",
                !hasEvents
            );
        var retentionMs = config.GetLimit("retention.ms");
        if (hasEvents && (retentionMs is not null || (isRecorded == false && config.GetText("retention.ms") == "-1")))
            problems.Add(
                new(
                    $"{topic} has retention.ms={config.GetText("retention.ms")} and isn't managed, so "
                        + (
                            retentionMs is null
                                ? "its records are never deleted"
                                : "its records expire even if they aren't stored"
                        ),
                    $"run pipeline process --manage-topic {topic}",
                    IsNote: retentionMs is not < HourMs
                )
            );
        else if (retentionMs < DayMs)
            Add("retention.ms", "a short outage loses records", "several days", retentionMs >= HourMs);
        if (config.GetLimit("retention.bytes") is not null)
            Add("retention.bytes", "producers other than Ingest can push out unread records", "-1", isNote: true);

        foreach (var name in (string[])["max.message.bytes", "segment.bytes"])
            if (config.GetLimit(name) is < MaxRecordBytes and var bytes)
                Add(name, "larger records are rejected", "1048588 or more", bytes >= ProducerBatchSize.MinBytes);

        const string MinInSync = "min.insync.replicas",
            Unclean = "unclean.leader.election.enable",
            TimestampType = "message.timestamp.type";
        if (config.GetLimit(MinInSync) > replicas)
            Add(
                MinInSync,
                $"Kafka can reject all writes to its {replicas} replicas",
                $"{Math.Min(2, replicas)}",
                isNote: false
            );
        else if (config.GetLimit(MinInSync) == 1 && replicas >= 3)
            Add(MinInSync, "an accepted record may be on only one broker", "2", isNote: true);
        if (config.GetText(Unclean) == "true")
            Add(Unclean, "a change of leader can lose accepted records", "false", replicas == 1);

        if (config.GetText(TimestampType) != "CreateTime")
            return problems;
        Add(TimestampType, "records with old timestamps expire early", "LogAppendTime", isNote: true);
        foreach (var name in TimestampBounds.Where(name => config.GetLimit(name) < MinuteMs))
            Add(
                name,
                "a short delay or clock difference makes Kafka reject records",
                $"{HourMs} or more",
                isNote: false
            );
        return problems;
    }
}
