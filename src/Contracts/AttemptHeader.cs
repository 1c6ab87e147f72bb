using System.Buffers.Text;

namespace Pipeline.Contracts;

/// <summary>
/// An optional Kafka header with the time at which the event's HTTP request was sent, in Unix milliseconds by the
/// sender's clock. Each header costs the Kafka client up to 1 µs per event, so this one is written only if it gives a
/// different clock skew than <see cref="IngestHeader.SentAtMs"/>.
/// </summary>
public static class AttemptHeader
{
    /// <summary>Returns the header's value, or null if the header wouldn't change the clock skew.</summary>
    public static byte[]? Of(long? batchSentAtMs, long attemptSentAtMs, long receivedAtMs) =>
        OccurredAt.SkewUs(batchSentAtMs * 1000, attemptSentAtMs * 1000, receivedAtMs * 1000)
        != OccurredAt.SkewUs(batchSentAtMs * 1000, null, receivedAtMs * 1000)
            ? Encode(attemptSentAtMs)
            : null;

    public static byte[] Encode(long sentAtMs) =>
        Encoding.ASCII.GetBytes(sentAtMs.ToString(CultureInfo.InvariantCulture));

    /// <summary>
    /// Parses a value written by <see cref="Encode"/>. A record with an invalid value is dead-lettered.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> value, out long sentAtMs) =>
        Utf8Parser.TryParse(value, out sentAtMs, out var bytesConsumed)
        && bytesConsumed == value.Length
        && value[0] != '+'
        && sentAtMs is >= -IngestHeader.MaxSentAtMs and <= IngestHeader.MaxSentAtMs;
}
