using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>Tracks a consumer's fetches from one partition. One thread updates it, and the watchdog reads it.</summary>
sealed class FetchProgress
{
    volatile bool _isFetching;
    long _position,
        _receivedCount;
    long? _reachedEndAtMs;

    /// <summary>The offset that the client returns next.</summary>
    public long Position => _position;

    /// <summary>Whether the partition has been read to its end, and a whole fetch has found nothing since.</summary>
    public bool IsQuiet => Environment.TickCount64 - _reachedEndAtMs > KafkaOptions.FetchWaitMs;

    public void Start(long offset) => (_position, _isFetching, _reachedEndAtMs) = (offset, true, null);

    public void Stop() => _isFetching = false;

    public void Receive(ConsumeResult<byte[], byte[]> record)
    {
        _position = record.Offset.Value + (record.IsPartitionEOF ? 0 : 1);
        _receivedCount++;
        _reachedEndAtMs = record.IsPartitionEOF ? Environment.TickCount64 : null;
    }

    public ClientWait? GetPendingFetch(TopicPartition partition) =>
        _isFetching ? ClientWait.ForRecords(partition, _position, _receivedCount) : null;
}
