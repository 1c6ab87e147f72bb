using Confluent.Kafka;

namespace Pipeline.Ingest.Events;

/// <summary>
/// A reference to one event of a batch. It is used as both the key and the value of a Kafka message, so that the
/// delivery report identifies the event.
/// </summary>
readonly record struct OutgoingEvent(BatchDelivery Delivery, int Index);

/// <summary>
/// Serializes an event's key or value without allocating. The Kafka client accepts only whole arrays, but copies them
/// before <c>Produce</c> returns, so each thread can reuse one array per length.
/// </summary>
sealed class OutgoingEventSerializer : ISerializer<OutgoingEvent>
{
    [ThreadStatic]
    static ExactSizeArrayCache? _keys;

    [ThreadStatic]
    static ExactSizeArrayCache? _values;

    public byte[] Serialize(OutgoingEvent data, SerializationContext context)
    {
        var batch = data.Delivery.Batch;
        if (context.Component == MessageComponentType.Value)
            return (_values ??= new ExactSizeArrayCache()).Copy(batch.GetRecordValue(data.Index));
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return (_keys ??= new ExactSizeArrayCache()).Copy(batch.GetRecordKey(data.Index, scratch));
    }
}

sealed class ExactSizeArrayCache
{
    /// <summary>
    /// Reusable arrays by length, at most 2 MiB per cache. Each thread has its own caches. Longer events are rare and
    /// not cached.
    /// </summary>
    readonly byte[]?[] _arrays = new byte[]?[2048];

    public byte[] Copy(ReadOnlySpan<byte> bytes)
    {
        var array =
            bytes.Length < _arrays.Length ? _arrays[bytes.Length] ??= new byte[bytes.Length] : new byte[bytes.Length];
        bytes.CopyTo(array);
        return array;
    }
}
