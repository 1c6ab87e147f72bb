using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Ingest.Backlog;

/// <param name="Id">Kafka's topic id, which changes if the topic is deleted and recreated.</param>
sealed record DescribedTopic(string Id, int Partitions);

/// <summary>
/// Reads the state of an event topic. It uses an admin client, because the producer's client can be replaced while a
/// request is pending. Not thread-safe.
/// </summary>
/// <param name="sharedAdmin">The host's admin client, which is recreated if it is stuck.</param>
sealed class TopicInspector(KafkaOptions options, TimeProvider clock, SharedClient<IAdminClient>? sharedAdmin = null)
    : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3),
        CacheDuration = TimeSpan.FromSeconds(1);

    SharedClient<IAdminClient>? _ownAdmin;
    DescribedTopic? _description;
    long? _describedAt;

    public string Topic { get; init; } = options.EventsTopic;

    SharedClient<IAdminClient> Admin =>
        sharedAdmin ?? (_ownAdmin ??= new(ClusterProbe.CreateAdmin(options.CreateAdminConfig())));

    /// <summary>Returns the topic's id and partition count. The result is cached for one second.</summary>
    /// <exception cref="KafkaException">The cluster doesn't respond, or the topic doesn't exist.</exception>
    public async Task<DescribedTopic> DescribeAsync()
    {
        if (_description is not null && _describedAt is { } at && clock.GetElapsedTime(at) < CacheDuration)
            return _description;
        var metadata = (
            await DedicatedThread.RunAsync(() => Admin.Use(client => client.GetMetadata(Topic, Timeout)))
        ).Topics[0];
        if (metadata.Error.IsError)
            throw new KafkaException(metadata.Error);
        // Describing a partition without an in-sync replica crashes Confluent.Kafka's admin client. A topic is unlikely
        // to be recreated in that state, so keep the previous description.
        if (metadata.Partitions.Exists(p => p.InSyncReplicas is not { Length: > 0 }))
        {
            if (_description is null)
                throw new KafkaException(
                    new Error(ErrorCode.NotEnoughReplicas, $"a partition of {Topic} has no in-sync replica")
                );
        }
        else
        {
            var requestOptions = new DescribeTopicsOptions { RequestTimeout = Timeout };
            // If the client crashes despite the check above, the call never completes, so it needs its own timeout.
            var response = await Admin
                .Use(client => client.DescribeTopicsAsync(TopicCollection.OfTopicNames([Topic]), requestOptions))
                .WaitAsync(Timeout * 2, clock);
            _description = new DescribedTopic(
                response.TopicDescriptions[0].TopicId.ToString(),
                metadata.Partitions.Count
            );
        }
        _describedAt = clock.GetTimestamp();
        return _description;
    }

    public async Task<RetentionLimits> GetRetentionAsync()
    {
        var retention = await RetentionLimits.ReadAsync(Admin, Topic);
        return options.KeptBytesMin is { } configuredBytes
            ? retention with
            {
                Bytes = configuredBytes,
                ReadError = null,
            }
            : retention;
    }

    public Task<Dictionary<int, OffsetRange>> GetOffsetRangesAsync(int partitions) =>
        OffsetQueries.GetOffsetRangesAsync(Admin, Topic, partitions);

    /// <summary>Returns the end offset of each partition for a consumer that reads only committed records.</summary>
    public Task<Dictionary<int, long>> GetLastStableOffsetsAsync(IEnumerable<int> partitions) =>
        OffsetQueries.ListOffsetsAsync(Admin, Topic, partitions, OffsetSpec.Latest(), IsolationLevel.ReadCommitted);

    /// <inheritdoc cref="OffsetQueries.GetCommittedOffsets"/>
    public Task<Dictionary<int, long>> GetCommittedOffsetsAsync(int partitions) =>
        DedicatedThread.RunAsync(() =>
        {
            using var consumer = OffsetQueries.CreateGroupReader(options.CreateAdminConfig());
            return OffsetQueries.GetCommittedOffsets(consumer, Topic, partitions);
        });

    public async Task<DateTimeOffset> GetOldestTimestampAsync(Dictionary<int, long> offsets, DateTimeOffset now)
    {
        if (!await Admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return await OffsetQueries.GetOldestTimestampAsync(Admin, Topic, offsets, now);
        var records = await MockCluster.ScanAsync(
            options.CreateAdminConfig(),
            [.. offsets.Select(p => new TopicPartitionOffset(Topic, p.Key, p.Value))],
            DateTimeOffset.UnixEpoch
        );
        return records.Select(r => new DateTimeOffset(r.Timestamp)).Append(now).Min();
    }

    /// <summary>
    /// Recovers from a failed request. Expires the cached metadata, so that the client stops contacting a partition's
    /// previous leader. A crashed client is replaced but not disposed, because its resources are already freed.
    /// </summary>
    public void Recover(Exception failure)
    {
        _describedAt = null;
        // A working client reports its own timeout sooner, so either exception means that the client has crashed.
        if (failure is ObjectDisposedException or TimeoutException)
            Admin.Replace(ClusterProbe.CreateAdmin(options.CreateAdminConfig()), close: _ => { });
    }

    public void Dispose() => _ownAdmin?.Dispose();
}
