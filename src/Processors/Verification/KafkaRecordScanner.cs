using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Processors.Consuming.Polling;

namespace Pipeline.Processors.Verification;

/// <summary>Scans a partition with a new client, so that no leader from before a restore is cached.</summary>
sealed class KafkaRecordScanner(IConsumer<byte[], byte[]> consumer, TopicPartition partition, SemaphoreSlim permits)
    : IRecordScanner
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Limits the number of threads. After a restore, every partition needs a scan, and each client has a thread per
    /// broker.
    /// </summary>
    const int MaxClients = 3;

    public static RecordScannerFactory CreateFactory(KafkaOptions kafka)
    {
        var permits = new SemaphoreSlim(MaxClients);
        return async (partition, cancellationToken) =>
        {
            await permits.WaitAsync(cancellationToken);
            try
            {
                // The client needs a group name, and the broker's ACLs allow this one.
                return new KafkaRecordScanner(
                    StandaloneConsumer.Create(kafka, Roles.EventsPostgres),
                    partition,
                    permits
                );
            }
            catch
            {
                permits.Release();
                throw;
            }
        };
    }

    public Task<long> ReadStableEndAsync() =>
        DedicatedThread.RunAsync(() => consumer.QueryWatermarkOffsets(partition, Timeout).High.Value);

    public Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken) =>
        DedicatedThread.RunAsync(() => Read(from, next, cancellationToken));

    List<ScannedRecord> Read(long from, long next, CancellationToken cancellationToken)
    {
        var records = new List<ScannedRecord>();
        consumer.Assign(new TopicPartitionOffset(partition, from));
        while (records.Count == 0 || records[^1].Offset + 1 < next)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var record = consumer.Consume(Timeout);
            if (record?.Offset.Value >= next)
                break;
            if (record is null or { IsPartitionEOF: true })
                throw new TopicUnavailableException(
                    $"{partition} can't be read up to offset {next}. The broker is slow, or a transaction is open."
                );
            records.Add(ScannedRecord.From(record.Offset, record.Message));
        }
        return records;
    }

    public void Dispose()
    {
        consumer.Dispose();
        permits.Release();
    }
}
