using Confluent.Kafka;
using Pipeline.Analysis.Transforms;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Mapping;

/// <summary>
/// Produces mapped events to the events topic. If that topic has a size limit, a mapped backlog could push out events
/// that aren't stored yet. So the events then go in small parts, each when every partition is at most half full.
/// </summary>
sealed class MappedEventProducer(
    TopicProducer producer,
    TopicConfigReader configs,
    IConfiguredTopics topics,
    ITopicCatalog catalog,
    NpgsqlDataSource database,
    TimeProvider clock
) : IDisposable
{
    /// <summary>The least size that an unstored record is assumed to have.</summary>
    const int RecordBytesMin = 1024;

    static readonly TimeSpan RoomTimeout = TimeSpan.FromSeconds(5);

    readonly SemaphoreSlim _turn = new(1);
    bool? _isEmbedded;

    public async Task ProduceAsync(string topic, List<MappedEvent> events, CancellationToken cancellationToken)
    {
        if (events.Count == 0)
            return;
        var limit =
            (_isEmbedded ??= await topics.IsEmbeddedBrokerAsync(cancellationToken))
                ? MockCluster.PartitionBytesMax
                : (await configs.ReadCachedAsync(topic, cancellationToken)).GetLimit("retention.bytes");
        if (limit is not { } bytesMax)
        {
            await producer.ProduceAsync(topic, ToMessages(events), cancellationToken);
            return;
        }
        var recordBytes = Math.Max(
            RecordBytesMin,
            (long)events.Average(e => e.Value.Length + e.Key.Length + e.Header.Length)
        );
        await _turn.WaitAsync(cancellationToken);
        try
        {
            foreach (var part in events.Chunk((int)Math.Clamp(bytesMax / 4 / recordBytes, 1, events.Count)))
            {
                await WaitForRoomAsync(topic, bytesMax / 2 / recordBytes, cancellationToken);
                await producer.ProduceAsync(topic, ToMessages(part), cancellationToken);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    async Task WaitForRoomAsync(string topic, long unstoredMax, CancellationToken cancellationToken)
    {
        var (topicId, partitions) = (await catalog.ReadIdAsync(topic), await catalog.CountPartitionsAsync(topic));
        for (
            var started = clock.GetTimestamp();
            ;
            await Task.Delay(TimeSpan.FromMilliseconds(100), clock, cancellationToken)
        )
        {
            var stored = await new StoredOffsetReader(database).ReadAsync(topicId, cancellationToken);
            var extents = await Task.WhenAll(
                Enumerable.Range(0, partitions).Select(p => catalog.ReadExtentAsync(topic, p))
            );
            if (
                extents
                    .Index()
                    .All(e => e.Item.End - Math.Max(e.Item.Start, stored.GetValueOrDefault(e.Index)) <= unstoredMax)
            )
                return;
            if (clock.GetElapsedTime(started) > RoomTimeout)
                throw new TransformUnavailableException(
                    $"{topic} has a size limit, and more events could push out those that events-postgres hasn't stored yet."
                );
        }
    }

    /// <summary>Consecutive events with the same header share its four objects, which the client only reads.</summary>
    static List<Message<byte[], byte[]>> ToMessages(IReadOnlyCollection<MappedEvent> events)
    {
        var messages = new List<Message<byte[], byte[]>>(events.Count);
        Headers? headers = null;
        foreach (var e in events)
        {
            if (headers is null || headers[0].GetValueBytes() != e.Header)
                headers = new() { { Topics.IngestHeaderName, e.Header } };
            messages.Add(
                new()
                {
                    Key = e.Key,
                    Value = e.Value,
                    Headers = headers,
                }
            );
        }
        return messages;
    }

    public void Dispose() => _turn.Dispose();
}
