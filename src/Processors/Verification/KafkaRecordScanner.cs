using Confluent.Kafka;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Verification;

/// <summary>
/// Uses a new client, which can't remember a leader from before a restore. It joins no group and commits nothing.
/// </summary>
sealed class KafkaRecordScanner : IRecordScanner
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    readonly TopicPartition _partition;
    readonly IConsumer<byte[], byte[]> _consumer;

    public KafkaRecordScanner(KafkaOptions kafka, TopicPartition partition)
    {
        // The client needs a group name, and the broker's ACLs allow this one.
        var config = kafka.Consumer(Roles.EventsPostgres, TimeSpan.Zero);
        config.EnableAutoCommit = false;
        config.StatisticsIntervalMs = 0;
        _partition = partition;
        _consumer = new ConsumerBuilder<byte[], byte[]>(config)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
    }

    public Task<long> ReadStableEndAsync() =>
        OnOwnThreadAsync(() => _consumer.QueryWatermarkOffsets(_partition, Timeout).High.Value);

    public Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken) =>
        OnOwnThreadAsync(() => Read(from, next, cancellationToken));

    List<ScannedRecord> Read(long from, long next, CancellationToken cancellationToken)
    {
        var records = new List<ScannedRecord>();
        _consumer.Assign(new TopicPartitionOffset(_partition, from));
        while (records.Count == 0 || records[^1].Offset + 1 < next)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var record = _consumer.Consume(Timeout);
            if (record?.Offset.Value >= next)
                break;
            if (record is null or { IsPartitionEOF: true })
                throw new TopicUnavailableException(
                    $"{_partition} can't be read up to offset {next}. The broker is slow, or a transaction is open."
                );
            records.Add(ScannedRecord.Of(record.Offset, record.Message));
        }
        return records;
    }

    /// <summary>After a restore, all partitions are scanned at once, which would block the thread pool.</summary>
    static Task<T> OnOwnThreadAsync<T>(Func<T> call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose() => _consumer.Dispose();
}
