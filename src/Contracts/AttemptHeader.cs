using System.Buffers.Text;

namespace Pipeline.Contracts;

/// <summary>
/// An optional Kafka header with the send time of the event's HTTP request, in Unix milliseconds on the sender's clock.
/// Each header costs the Kafka client up to 1 µs per event, so this header is omitted if
/// <see cref="IngestHeader.SentAtMs"/> gives the same clock skew.
/// </summary>
static class AttemptHeader
{
    /// <summary>Returns the header's value, or null if the header wouldn't change the clock skew.</summary>
    public static byte[]? Of(long? batchSentAtMs, long attemptSentAtMs, long receivedAtMs) =>
        OccurredAt.SkewUs(batchSentAtMs * 1000, attemptSentAtMs * 1000, receivedAtMs * 1000)
        != OccurredAt.SkewUs(batchSentAtMs * 1000, null, receivedAtMs * 1000)
            ? Encode(attemptSentAtMs)
            : null;

    public static byte[] Encode(long sentAtMs) =>
        Encoding.ASCII.GetBytes(sentAtMs.ToString(CultureInfo.InvariantCulture));

    /// <summary>Parses the header's value. A record with an invalid value is dead-lettered.</summary>
    public static bool TryParse(ReadOnlySpan<byte> value, out long sentAtMs) =>
        Utf8Parser.TryParse(value, out sentAtMs, out var bytesConsumed)
        && bytesConsumed == value.Length
        && value[0] != '+'
        && sentAtMs is >= -IngestHeader.MaxSentAtMs and <= IngestHeader.MaxSentAtMs;
}
