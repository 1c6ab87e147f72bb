using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Keeps a producer's <c>batch.size</c> within its topics' size limits, because the broker rejects an oversized batch
/// as a whole and librdkafka doesn't split it. The limits apply after compression, so only the broker can tell whether
/// a record is too large.
/// </summary>
sealed class ProducerBatchSize(ProducerConfig config, TimeProvider clock)
{
    /// <summary>
    /// The lower bound for shrinking batches. A topic with a lower limit is misconfigured, so records below this size
    /// are retried instead of rejected.
    /// </summary>
    public const int MinBytes = 1024;

    const int LibraryDefaultBytes = 1_000_000;

    /// <summary>How long a reduced size applies. It expires because the topic's limit may be raised.</summary>
    static readonly TimeSpan ShrinkDuration = TimeSpan.FromHours(1);

    readonly Lock _sync = new();
    readonly int _configuredBytes = config.BatchSize ?? LibraryDefaultBytes;
    volatile int _currentBytes = config.BatchSize ?? LibraryDefaultBytes;
    int _shrunkBytes = int.MaxValue;
    long _shrunkAt;

    /// <summary>The settings for the next client.</summary>
    public ProducerConfig Config => new(config.ToDictionary()) { BatchSize = _currentBytes };

    public static bool IsSizeError(Error? error) =>
        error?.Code is ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge;

    /// <summary>Returns whether the record filled a batch, and so was the only cause of its rejection.</summary>
    public static bool WasSentAlone(int recordBytes, int batchBytes) => recordBytes >= Math.Max(batchBytes, MinBytes);

    public static int SizeOf(Message<byte[], byte[]> message) =>
        (message.Key?.Length ?? 0)
        + (message.Value?.Length ?? 0)
        + (message.Headers?.Sum(h => h.Key.Length + (h.GetValueBytes()?.Length ?? 0)) ?? 0);

    /// <summary>Describes the topic's size limit for an error message.</summary>
    public static string DescribeLimit(string topic, long? bytes) =>
        $"the size limit of the Kafka topic {topic} ({(bytes is null ? "" : $"{bytes} bytes after compression; ")}see its max.message.bytes and segment.bytes)";

    /// <summary>Rents the client. If the batch size has to change, the client is replaced first.</summary>
    /// <param name="topicLimit">The topic's size limit. If null, batches shrink only after a rejection.</param>
    public RentedProducer<TKey, TValue> Rent<TKey, TValue>(
        LastingProducer<TKey, TValue> producer,
        long? topicLimit = null
    )
    {
        lock (_sync)
        {
            if (clock.GetElapsedTime(_shrunkAt) > ShrinkDuration)
                _shrunkBytes = int.MaxValue;
            var limit = (int)Math.Min(_shrunkBytes, topicLimit ?? int.MaxValue);
            var targetBytes = Math.Min(_configuredBytes, Math.Max(MinBytes, limit));
            if (targetBytes != _currentBytes)
            {
                _currentBytes = targetBytes;
                producer.Reconfigure();
            }
            return new(producer.Rent(), targetBytes);
        }
    }

    /// <summary>Reduces the batch size after the broker rejected a batch that was built with this size.</summary>
    /// <returns>False if batches can't get any smaller.</returns>
    public bool TryShrink(int batchBytes)
    {
        lock (_sync)
            (_shrunkBytes, _shrunkAt) = (Math.Min(_shrunkBytes, batchBytes / 4), clock.GetTimestamp());
        return batchBytes > MinBytes;
    }
}

sealed class RentedProducer<TKey, TValue>(SharedClient<IProducer<TKey, TValue>>.Rental rental, int batchBytes)
    : IDisposable
{
    public IProducer<TKey, TValue> Client => rental.Client;

    public int BatchBytes => batchBytes;

    public void Dispose() => rental.Dispose();
}
