using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>Finds out which parts of the cluster respond, using the host's shared admin client or a new one.</summary>
sealed class ClusterProbe(SharedClient<IAdminClient> admin, AdminClientConfig config, IReadOnlyList<string> topics)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// How long a replaced admin client is kept, so that its pending requests can time out. After disposal, they would
    /// never complete.
    /// </summary>
    static readonly TimeSpan DisposalDelay = TimeSpan.FromMinutes(2);

    public static IAdminClient CreateAdmin(AdminClientConfig config) =>
        new AdminClientBuilder(config).SetLogHandler((_, _) => { }).Build();

    /// <returns>The reachable partitions, and the subset that only a new admin client could reach.</returns>
    public async Task<(Dictionary<TopicPartition, PartitionStatus> Available, List<TopicPartition> Missed)> ReadAsync(
        IEnumerable<string> moreTopics,
        CancellationToken cancellationToken
    )
    {
        var topicNames = topics.Union(moreTopics).ToList();
        var available = new Dictionary<TopicPartition, PartitionStatus>();
        if (await TryReadAsync(admin, topicNames, available).WaitAsync(cancellationToken))
            return (available, []);
        var reached = available.Keys.ToList();
        var newAdmin = new SharedClient<IAdminClient>(CreateAdmin(config));
        try
        {
            await TryReadAsync(newAdmin, topicNames, available).WaitAsync(cancellationToken);
            return (available, [.. available.Keys.Except(reached)]);
        }
        finally
        {
            // Closing a connection to a broker that hangs takes seconds.
            _ = Task.Run(newAdmin.Dispose, CancellationToken.None);
        }
    }

    /// <remarks>Uses a consumer, because an admin client can crash the process after a coordinator change.</remarks>
    public Task<bool> CoordinatorRespondsAsync(string group, TopicPartition partition) =>
        DedicatedThread.RunAsync(() =>
        {
            var settings = new ConsumerConfig(config.ToDictionary()) { GroupId = group, EnableAutoCommit = false };
            using var consumer = new ConsumerBuilder<Ignore, Ignore>(settings).SetLogHandler((_, _) => { }).Build();
            try
            {
                consumer.Committed([partition], Timeout);
                return true;
            }
            catch (KafkaException)
            {
                return false;
            }
        });

    public void RecreateAdmin() =>
        admin.Replace(CreateAdmin(config), previous =>
            Task.Delay(DisposalDelay).ContinueWith(_ => previous.Dispose(), TaskScheduler.Default)
        );

    /// <returns>Whether every partition that has a leader responded.</returns>
    static async Task<bool> TryReadAsync(
        SharedClient<IAdminClient> client,
        List<string> topicNames,
        Dictionary<TopicPartition, PartitionStatus> available
    )
    {
        try
        {
            var leaders = await DedicatedThread.RunAsync(() => ReadLeaders(client, topicNames));
            if (leaders.Count == 0)
                return true;
            var offsets = await Task.WhenAll(
                ReadEndOffsetsAsync(client, leaders.Keys, IsolationLevel.ReadCommitted),
                ReadEndOffsetsAsync(client, leaders.Keys, IsolationLevel.ReadUncommitted)
            );
            var (stable, ends) = (offsets[0], offsets[1]);
            foreach (var partition in stable.Keys.Intersect(ends.Keys))
                available[partition] = new PartitionStatus(leaders[partition], stable[partition], ends[partition]);
            return leaders.Keys.All(available.ContainsKey);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Returns the leaders that the broker reports, even if the client's cache ignores them.</summary>
    static Dictionary<TopicPartition, int> ReadLeaders(SharedClient<IAdminClient> client, List<string> topicNames) =>
        (
            from name in topicNames
            from topic in client.Use(c => c.GetMetadata(name, Timeout)).Topics
            from partition in topic.Partitions
            where partition.Leader >= 0
            select (new TopicPartition(name, partition.PartitionId), partition.Leader)
        ).ToDictionary();

    static async Task<Dictionary<TopicPartition, long>> ReadEndOffsetsAsync(
        SharedClient<IAdminClient> client,
        IEnumerable<TopicPartition> partitions,
        IsolationLevel isolation
    )
    {
        var specs = partitions.Select(p => new TopicPartitionOffsetSpec
        {
            TopicPartition = p,
            OffsetSpec = OffsetSpec.Latest(),
        });
        var options = new ListOffsetsOptions { RequestTimeout = Timeout, IsolationLevel = isolation };
        List<ListOffsetsResultInfo> results;
        try
        {
            results = (await client.Use(c => c.ListOffsetsAsync(specs, options)).WaitAsync(Timeout * 2)).ResultInfos;
        }
        catch (ListOffsetsException e)
        {
            results = e.Result.ResultInfos;
        }
        return results
            .Select(r => r.TopicPartitionOffsetError)
            .Where(r => !r.Error.IsError && r.Offset.Value >= 0)
            .ToDictionary(r => r.TopicPartition, r => r.Offset.Value);
    }
}
