using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>
/// Reads topic ids and offset ranges from Kafka. A topic that is deleted and recreated gets a new id, and its offsets
/// refer to different records.
/// </summary>
sealed class KafkaTopicMetadata(
    SharedClient<IAdminClient> admin,
    TopicDescriber describer,
    [FromKeyedServices(Dependencies.Kafka)] Breaker breaker,
    TimeProvider clock
) : ITopicMetadata
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    readonly Lock _sync = new();
    readonly Dictionary<string, (Task<string> Running, Task<string>? Waiting)> _requests = [];

    /// <summary>
    /// Returns the topic's id from a request that is sent after this call starts. Callers that arrive during a request
    /// share the next one, so each topic has at most one request in flight.
    /// </summary>
    public Task<string> ReadIdAsync(string topic)
    {
        lock (_sync)
        {
            if (
                !_requests.TryGetValue(topic, out var requests)
                || requests.Running.IsCompleted && (requests.Waiting is null || requests.Waiting.IsCompleted)
            )
                requests = (RequestIdAsync(topic), null);
            else
                requests.Waiting ??= RequestIdAfterAsync(requests.Running, topic);
            _requests[topic] = requests;
            return requests.Waiting ?? requests.Running;
        }
    }

    /// <summary>Measures the wait time separately for each consumer, although several may share the request.</summary>
    Task<string> ITopicMetadata.ReadIdAsync(string topic) =>
        ServerWaits.TimeAsync(Dependencies.Kafka, () => ReadIdAsync(topic));

    async Task<string> RequestIdAfterAsync(Task<string> running, string topic)
    {
        // Yield so that the rest never runs inside the caller's lock, even if the running request has completed.
        await Task.Yield();
        await running.ContinueWith(_ => { }, TaskScheduler.Default);
        Task<string> request;
        lock (_sync)
        {
            request = RequestIdAsync(topic);
            _requests[topic] = (request, null);
        }
        return await request;
    }

    public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
        breaker.RunAsync(_ => RequestExtentAsync(partition), CancellationToken.None);

    public async Task<int> CountPartitionsAsync(string topic)
    {
        try
        {
            return await admin.CountPartitionsAsync(topic);
        }
        catch (Exception e) when (e is KafkaException or ObjectDisposedException)
        {
            throw new TopicUnavailableException($"{topic}: {e.Message}", e);
        }
    }

    async Task<PartitionExtent> RequestExtentAsync(TopicPartition partition)
    {
        try
        {
            var start = await RequestOffsetAsync(partition, OffsetSpec.Earliest());
            var end = await RequestOffsetAsync(partition, OffsetSpec.Latest());
            return new PartitionExtent(start, end);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException)
        {
            // Refresh the metadata, or the client would keep calling a former leader that it has cached.
            await Task.Run(() => RefreshLeaders(partition.Topic));
            throw new TopicUnavailableException($"{partition.Topic}[{partition.Partition.Value}]: {GetReason(e)}", e);
        }
    }

    void RefreshLeaders(string topic)
    {
        try
        {
            admin.Use(client => client.GetMetadata(topic, Timeout));
        }
        catch (KafkaException)
        {
            // The cluster isn't responding. The next failure triggers another refresh.
        }
    }

    static string GetReason(Exception e) =>
        e is ListOffsetsException { Result.ResultInfos: [var partition, ..] }
            ? partition.TopicPartitionOffsetError.Error.Reason
            : e.Message;

    async Task<long> RequestOffsetAsync(TopicPartition partition, OffsetSpec spec)
    {
        var response = await admin
            .Use(client =>
                client.ListOffsetsAsync(
                    [new TopicPartitionOffsetSpec { TopicPartition = partition, OffsetSpec = spec }],
                    new ListOffsetsOptions { RequestTimeout = Timeout, IsolationLevel = IsolationLevel.ReadUncommitted }
                )
            )
            .WaitAsync(Timeout * 2, clock);
        return response.ResultInfos[0].TopicPartitionOffsetError.Offset;
    }

    Task<string> RequestIdAsync(string topic) => breaker.RunAsync(_ => DescribeAsync(topic), CancellationToken.None);

    async Task<string> DescribeAsync(string topic)
    {
        try
        {
            return (await describer.ReadIdsAsync([topic], Timeout, CancellationToken.None))[topic];
        }
        // ObjectDisposedException occurs only during shutdown, so it must not be fatal.
        catch (Exception e) when (e is KafkaException or ObjectDisposedException)
        {
            throw new TopicUnavailableException($"{topic}: {e.Message}", e);
        }
    }
}
