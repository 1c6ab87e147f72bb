using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Reads topic ids and offset ranges from Kafka. A topic that is deleted and recreated gets a new id, and its offsets
/// refer to different records.
/// </summary>
sealed class TopicLogs(
    SharedClient<IAdminClient> admin,
    TopicDescriber describer,
    [FromKeyedServices(Dependencies.Kafka)] Breaker breaker,
    TimeProvider clock
) : ITopicLogs
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    readonly Lock _sync = new();
    readonly Dictionary<string, (Task<string> Running, Task<string>? Waiting)> _reads = [];

    /// <summary>
    /// Returns the topic's id from a request that is sent after this call starts. Callers that arrive during a request
    /// share the next one, so each topic has at most one request in flight.
    /// </summary>
    public Task<string> ReadIdAsync(string topic)
    {
        lock (_sync)
        {
            if (
                !_reads.TryGetValue(topic, out var reads)
                || reads.Running.IsCompleted && (reads.Waiting is null || reads.Waiting.IsCompleted)
            )
                reads = (AskIdAsync(topic), null);
            else
                reads.Waiting ??= AfterAsync(reads.Running, topic);
            _reads[topic] = reads;
            return reads.Waiting ?? reads.Running;
        }
    }

    /// <summary>Measures the wait time separately for each consumer, although several may share the request.</summary>
    Task<string> ITopicLogs.ReadIdAsync(string topic) =>
        ServerWaits.TimeAsync(Dependencies.Kafka, () => ReadIdAsync(topic));

    async Task<string> AfterAsync(Task<string> running, string topic)
    {
        // Yield so that the rest never runs inside the caller's lock, even if the running request has completed.
        await Task.Yield();
        await running.ContinueWith(_ => { }, TaskScheduler.Default);
        Task<string> asked;
        lock (_sync)
        {
            asked = AskIdAsync(topic);
            _reads[topic] = (asked, null);
        }
        return await asked;
    }

    public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
        breaker.RunAsync(_ => AskExtentAsync(partition), CancellationToken.None);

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

    async Task<PartitionExtent> AskExtentAsync(TopicPartition partition)
    {
        try
        {
            var start = await AskOffsetAsync(partition, OffsetSpec.Earliest());
            var end = await AskOffsetAsync(partition, OffsetSpec.Latest());
            return new PartitionExtent(start, end);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException)
        {
            // The client caches each partition's leader, and keeps calling a former leader until its metadata is
            // refreshed.
            await Task.Run(() => RefreshLeaders(partition.Topic));
            throw new TopicUnavailableException($"{partition.Topic}[{partition.Partition.Value}]: {Reason(e)}", e);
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

    static string Reason(Exception e) =>
        e is ListOffsetsException { Result.ResultInfos: [var partition, ..] }
            ? partition.TopicPartitionOffsetError.Error.Reason
            : e.Message;

    async Task<long> AskOffsetAsync(TopicPartition partition, OffsetSpec spec)
    {
        var answer = await admin
            .Use(client =>
                client.ListOffsetsAsync(
                    [new TopicPartitionOffsetSpec { TopicPartition = partition, OffsetSpec = spec }],
                    new ListOffsetsOptions { RequestTimeout = Timeout, IsolationLevel = IsolationLevel.ReadUncommitted }
                )
            )
            .WaitAsync(Timeout * 2, clock);
        return answer.ResultInfos[0].TopicPartitionOffsetError.Offset;
    }

    Task<string> AskIdAsync(string topic) => breaker.RunAsync(_ => DescribeAsync(topic), CancellationToken.None);

    async Task<string> DescribeAsync(string topic)
    {
        try
        {
            return (await describer.ReadIdsAsync([topic], Timeout, CancellationToken.None))[topic];
        }
        // The client is disposed only during shutdown, so that must not be a fatal error.
        catch (Exception e) when (e is KafkaException or ObjectDisposedException)
        {
            throw new TopicUnavailableException($"{topic}: {e.Message}", e);
        }
    }
}
