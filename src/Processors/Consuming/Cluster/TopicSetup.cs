using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Retention;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>
/// Creates missing topics. They use LogAppendTime, because the ledger's retention is measured in broker time. With
/// three or more brokers, they get three replicas and <c>min.insync.replicas=2</c>, so that an accepted record survives
/// the loss of one broker. Event topics become managed topics.
/// </summary>
sealed class TopicSetup(
    SharedClient<IAdminClient> admin,
    TopicDescriber describer,
    RequiredTopics topics,
    ManagedTopics managed,
    TimeProvider clock,
    ILogger<TopicSetup> log
)
{
    const string TimestampType = "message.timestamp.type",
        LogAppendTime = "LogAppendTime",
        MinInSync = "min.insync.replicas";

    /// <summary>The default replication factor, and the lowest one that gets <c>min.insync.replicas=2</c>.</summary>
    const short SafeReplicas = 3;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10),
        RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>Creates missing topics if enabled, retrying during outages. Warns about unsafe settings.</summary>
    public async Task EnsureAsync(CancellationToken cancellationToken)
    {
        // Record what was created even if another topic fails, because the next attempt would find it existing.
        List<string> created = [];
        for (var isDone = !topics.Options.CreateTopics; !isDone; )
        {
            try
            {
                await CreateAsync(created);
                isDone = true;
            }
            catch (KafkaException e)
            {
                if (!(isDone = await CanStartAsync(e)))
                    log.TopicsNotCreated(e.Error.Reason);
            }
            foreach (var name in created.Where(IsEventTopic))
                await RecordAsync(name, cancellationToken);
            created.Clear();
            if (!isDone)
                await Task.Delay(RetryDelay, clock, cancellationToken);
        }
        await CheckTimestampTypeAsync();
        await CheckReplicasAsync();
    }

    bool IsEventTopic(string name) => topics.Options.Events.Any(t => t.Name == name);

    /// <summary>Retries, because the brokers learn of a new topic a moment after its creation.</summary>
    async Task RecordAsync(string name, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
            try
            {
                var ids = await describer.ReadIdsAsync([name], Timeout, CancellationToken.None);
                await managed.AddAsync(name, ids[name], CancellationToken.None);
                return;
            }
            catch (Exception e) when (e is KafkaException or NpgsqlException)
            {
                if (attempt == 10)
                    log.TopicsNotCreated(e.Message);
                await Task.Delay(attempt < 10 ? RetryDelay / 10 : RetryDelay, clock, cancellationToken);
            }
    }

    /// <summary>
    /// Creates the topics, lowering the default replication factor until the cluster accepts it. Counting the brokers
    /// wouldn't work, because the metadata omits brokers that are temporarily down.
    /// </summary>
    async Task CreateAsync(List<string> created)
    {
        var replicas = topics.Options.ReplicationFactor ?? SafeReplicas;
        while (
            !await TryCreateAsync(
                replicas,
                created,
                isLastAttempt: replicas == 1 || topics.Options.ReplicationFactor is not null
            )
        )
            replicas--;
    }

    /// <returns>False if the cluster has too few brokers for this replication factor.</returns>
    async Task<bool> TryCreateAsync(short replicas, List<string> created, bool isLastAttempt)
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
                        Configs = IsEventTopic(name)
                            ? configuration.Concat(ManagedTopicSettings.For(replicas)).ToDictionary()
                            : configuration,
                    }),
                    new CreateTopicsOptions { RequestTimeout = Timeout }
                )
            );
            created.AddRange(topics.Names);
            return true;
        }
        catch (CreateTopicsException e)
        {
            created.AddRange(e.Results.Where(r => !r.Error.IsError).Select(r => r.Topic));
            // The topics may already exist, for example because another host has just created them.
            var errors = e
                .Results.Select(r => r.Error.Code)
                .Where(c => c is not (ErrorCode.NoError or ErrorCode.TopicAlreadyExists))
                .ToList();
            if (errors.Count > 0 && (isLastAttempt || errors.Exists(c => c != ErrorCode.InvalidReplicationFactor)))
                throw;
            return errors.Count == 0;
        }
    }

    /// <summary>
    /// Returns whether consumers can start although creating the topics failed. The embedded broker has no admin API
    /// and starts with its topics. On other clusters, Pipeline may lack the permission to create topics.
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

    /// <summary>Logs a warning for each topic that doesn't use LogAppendTime. The topic is still used.</summary>
    async Task CheckTimestampTypeAsync()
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
                    log.TopicUsesCreateTime(topic.ConfigResource.Name, type.Value);
        }
        catch (KafkaException)
        {
            // The check is optional, so ignore a missing permission or admin API.
        }
    }

    /// <summary>Warns about topics with too few replicas. Adding brokers doesn't add replicas.</summary>
    async Task CheckReplicasAsync()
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
                var expectedReplicas = topics.Options.ReplicationFactor ?? Math.Min(SafeReplicas, brokers);
                if (
                    partitions.Count > 0
                    && partitions.Min(p => p.Replicas.Length) is var replicas
                    && replicas < expectedReplicas
                )
                    log.TopicHasFewReplicas(name, replicas, expectedReplicas);
            }
        }
        catch (KafkaException)
        {
            // Kafka isn't responding. The check runs again at the next startup.
        }
    }
}

/// <param name="Names">The topics that this process consumes or produces to.</param>
sealed record RequiredTopics(KafkaOptions Options, IReadOnlyList<string> Names);
