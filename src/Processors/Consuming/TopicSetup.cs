using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Makes the consumed topics where they are missing. Log-append time, because the ledger's memory is counted in the
/// broker's time; three replicas of which two must have a record where there are three brokers, because "accepted" is
/// to survive the loss of one.
/// </summary>
sealed class TopicSetup(
    SharedClient<IAdminClient> admin,
    TopicDescriber describer,
    NeededTopics topics,
    TimeProvider clock,
    ILogger<TopicSetup> log
)
{
    const string TimestampType = "message.timestamp.type",
        LogAppendTime = "LogAppendTime",
        MinInSync = "min.insync.replicas";

    /// <summary>With so many replicas a record must be on two of them before it counts as accepted.</summary>
    const short SafeReplicas = 3;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10),
        Pause = TimeSpan.FromSeconds(2);

    /// <summary>Returns when every topic is there. Waits for a cluster that does not answer.</summary>
    public async Task EnsureAsync(CancellationToken stop)
    {
        while (topics.Options.CreateTopics)
        {
            try
            {
                await CreateAsync();
                break;
            }
            catch (KafkaException e)
            {
                if (await CanStartAsync(e))
                    break;
                log.TopicsNotCreated(e.Error.Reason);
                await Task.Delay(Pause, clock, stop);
            }
        }
        await WarnOfSettingsAsync();
        await WarnOfReplicasAsync();
    }

    /// <summary>
    /// The cluster itself says how many replicas it can hold: it counts brokers that are down just now, which no list
    /// of its brokers shows.
    /// </summary>
    async Task CreateAsync()
    {
        var replicas = topics.Options.ReplicationFactor ?? SafeReplicas;
        while (!await TryCreateAsync(replicas, isLast: replicas == 1 || topics.Options.ReplicationFactor is not null))
            replicas--;
    }

    /// <returns>False where the cluster has fewer brokers.</returns>
    async Task<bool> TryCreateAsync(short replicas, bool isLast)
    {
        var configuration = new Dictionary<string, string>
        {
            [TimestampType] = LogAppendTime,
            ["cleanup.policy"] = "delete",
        };
        if (replicas >= SafeReplicas)
            configuration[MinInSync] = "2";
        try
        {
            await admin.Use(client =>
                client.CreateTopicsAsync(
                    topics.Names.Select(name => new TopicSpecification
                    {
                        Name = name,
                        NumPartitions = topics.Options.Partitions,
                        ReplicationFactor = replicas,
                        Configs = configuration,
                    }),
                    new CreateTopicsOptions { RequestTimeout = Timeout }
                )
            );
            return true;
        }
        catch (CreateTopicsException e)
        {
            // Another host was first, or the topics were there.
            var failed = e
                .Results.Select(r => r.Error.Code)
                .Where(c => c is not (ErrorCode.NoError or ErrorCode.TopicAlreadyExists))
                .ToList();
            if (failed.Count > 0 && (isLast || failed.Exists(c => c != ErrorCode.InvalidReplicationFactor)))
                throw;
            return failed.Count == 0;
        }
    }

    /// <summary>
    /// The embedded broker has no admin API; its topics are made with it. Elsewhere the right to make topics may be
    /// somebody else's.
    /// </summary>
    async Task<bool> CanStartAsync(KafkaException failure)
    {
        try
        {
            var missing = await MissingTopics.FindAsync(describer, topics, Timeout, CancellationToken.None);
            var isForbidden =
                failure is CreateTopicsException rejected
                && rejected.Results.Exists(r =>
                    r.Error.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.PolicyViolation
                );
            return missing.Count == 0 || isForbidden && MissingTopics.CanWorkWithout(missing, topics.Options);
        }
        catch (KafkaException)
        {
            return false;
        }
    }

    /// <summary>
    /// A topic that others made may be less safe than one of ours; it is used all the same, and said.
    /// </summary>
    async Task WarnOfSettingsAsync()
    {
        try
        {
            foreach (
                var topic in await admin.Use(client =>
                    client.DescribeConfigsAsync(
                        topics.Names.Select(name => new ConfigResource { Type = ResourceType.Topic, Name = name }),
                        new DescribeConfigsOptions { RequestTimeout = Timeout }
                    )
                )
            )
                if (topic.Entries.TryGetValue(TimestampType, out var type) && type.Value != LogAppendTime)
                    log.TopicTakesProducersTime(topic.ConfigResource.Name, type.Value);
        }
        catch (KafkaException)
        {
            // No right to read it, or no admin API: nothing depends on it.
        }
    }

    /// <summary>A topic keeps the replicas that it was made with, also where brokers were added since.</summary>
    async Task WarnOfReplicasAsync()
    {
        try
        {
            foreach (var name in topics.Names)
            {
                var cluster = await Task.Run(() => admin.Use(client => client.GetMetadata(name, Timeout)));
                var partitions = cluster.Topics[0].Partitions;
                var brokers = cluster
                    .Brokers.Select(b => b.BrokerId)
                    .Union(partitions.SelectMany(p => p.Replicas))
                    .Count();
                var wanted = topics.Options.ReplicationFactor ?? Math.Min(SafeReplicas, brokers);
                if (partitions.Count > 0 && partitions.Min(p => p.Replicas.Length) is var replicas && replicas < wanted)
                    log.TopicHasFewReplicas(name, replicas, wanted);
            }
        }
        catch (KafkaException)
        {
            // It does not answer just now; the next start looks again.
        }
    }
}

/// <param name="Names">What this process consumes and produces to.</param>
sealed record NeededTopics(KafkaOptions Options, IReadOnlyList<string> Names);
