using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Processors.Consuming;

/// <summary>Tracks a consumer's fetches from one partition. One thread updates it, and the watchdog reads it.</summary>
sealed class FetchProgress
{
    volatile bool _isFetching;
    long _position,
        _receivedCount;

    /// <summary>The offset that the client returns next.</summary>
    public long Position => _position;

    /// <summary>Whether the last fetch reached the end of the partition.</summary>
    public bool IsAtEnd { get; private set; }

    public void Start(long offset) => (_position, _isFetching, IsAtEnd) = (offset, true, false);

    public void Stop() => _isFetching = false;

    public void Receive(ConsumeResult<byte[], byte[]> record)
    {
        _position = record.Offset.Value + (record.IsPartitionEOF ? 0 : 1);
        _receivedCount++;
        IsAtEnd = record.IsPartitionEOF;
    }

    public ClientWait? GetPendingFetch(TopicPartition partition) =>
        _isFetching ? ClientWait.ForRecords(partition, _position, _receivedCount) : null;
}
