using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Verification;

/// <summary>The fields that identify a record. Its value isn't parsed, because that could crash the process.</summary>
sealed record ScannedRecord(long Offset, int Checksum, Timestamp Timestamp, byte[]? IngestHeader)
{
    public DateTime Time => RecordTime.FromUnixMs(Timestamp.UnixTimestampMs);

    public static ScannedRecord From(long offset, Message<byte[], byte[]> message) =>
        new(
            offset,
            RecordChecksum.Compute(message),
            message.Timestamp,
            message.Headers?.LastOrDefault(header => header.Key == Topics.IngestHeaderName)?.GetValueBytes()
        );
}

/// <summary>Reads ranges of one partition in any order, from Kafka or from the simulator.</summary>
interface IRecordScanner : IDisposable
{
    /// <summary>Returns the last stable offset: the end, or the start of the first open transaction.</summary>
    Task<long> ReadStableEndAsync();

    /// <returns>Every record of the range, in order.</returns>
    /// <exception cref="TopicUnavailableException">Some of the range can't be read now.</exception>
    Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken);
}

/// <summary>Creates a scanner. It may wait until another scanner is disposed, so a caller must not hold two.</summary>
delegate Task<IRecordScanner> RecordScannerFactory(TopicPartition partition, CancellationToken cancellationToken);
