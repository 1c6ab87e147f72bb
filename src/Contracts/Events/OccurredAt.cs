namespace Pipeline.Contracts.Events;

/// <summary>Corrects an event's timestamp for the sender's clock skew. All times are Unix microseconds.</summary>
static class OccurredAt
{
    /// <summary>Small, because an accurate clock never reports a send time after the arrival time.</summary>
    const long ClockAheadToleranceUs = 5 * Rfc3339.MicrosecondsPerSecond;

    /// <summary>Large, because a proxy that buffers a slow upload makes the sender's clock seem behind.</summary>
    const long ClockBehindToleranceUs = 5 * 60 * Rfc3339.MicrosecondsPerSecond;

    const long MaxFutureUs = 24 * 3600 * Rfc3339.MicrosecondsPerSecond;
    const long Year2000Us = 946_684_800 * Rfc3339.MicrosecondsPerSecond;

    /// <summary>
    /// Returns the sender's clock skew, which is positive if the clock is ahead. Returns 0 if the skew is unknown or
    /// within the tolerance.
    /// </summary>
    /// <param name="sentAtUs">
    /// The batch's send time. An old value doesn't mean that the clock is behind, because a batch may be resent hours
    /// later or read from an archive.
    /// </param>
    /// <param name="attemptSentAtUs">The HTTP request's send time, which overrides the batch's send time.</param>
    /// <param name="receivedAtUs">The arrival time of the request's first byte.</param>
    public static long SkewUs(long? sentAtUs, long? attemptSentAtUs, long receivedAtUs)
    {
        if ((attemptSentAtUs ?? sentAtUs) is not { } sendTimeUs)
            return 0;
        var skewUs = sendTimeUs - receivedAtUs;
        return skewUs > ClockAheadToleranceUs || (attemptSentAtUs is not null && skewUs < -ClockBehindToleranceUs)
            ? skewUs
            : 0;
    }

    /// <summary>
    /// Subtracts the clock skew from the timestamp. If that would move a valid timestamp out of range, the send time is
    /// assumed to be wrong and the timestamp is left unchanged.
    /// </summary>
    /// <returns>False if the result is before the year 2000 or more than 24 hours after the arrival.</returns>
    public static bool TryCorrect(
        long timestampUs,
        long skewUs,
        long receivedAtUs,
        out long occurredAtUs,
        out bool corrected
    )
    {
        corrected =
            skewUs != 0 && (IsInRange(timestampUs - skewUs, receivedAtUs) || !IsInRange(timestampUs, receivedAtUs));
        occurredAtUs = corrected ? timestampUs - skewUs : timestampUs;
        return IsInRange(occurredAtUs, receivedAtUs);
    }

    /// <summary>Corrects the timestamp using only the batch's send time.</summary>
    /// <inheritdoc cref="TryCorrect"/>
    public static bool TryResolve(
        long timestampUs,
        long? sentAtUs,
        long receivedAtUs,
        out long occurredAtUs,
        out bool corrected
    ) => TryCorrect(timestampUs, SkewUs(sentAtUs, null, receivedAtUs), receivedAtUs, out occurredAtUs, out corrected);

    static bool IsInRange(long us, long receivedAtUs) => us >= Year2000Us && us <= receivedAtUs + MaxFutureUs;
}
