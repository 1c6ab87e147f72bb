namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Divides a row's time into adjoining intervals, each of which ends at one of its events.</summary>
sealed class PayableShares
{
    readonly long _endUs;
    long _nextUs,
        _extraUs;

    public PayableShares(ReadRow row)
    {
        _endUs = Us(row.Time.End);
        var beginUs = row.Time.End - row.Time.Begin > WorkTimeline.DurationMax ? _endUs : Us(row.Time.Begin);
        // If the hours were rounded up, the row begins before its written start and overlaps the previous row.
        // Overlapping time is paid only once, so that part is reported separately as extra time.
        _nextUs = Math.Clamp(Us(row.WrittenStart ?? row.Time.Begin), beginUs, _endUs);
        _extraUs = _nextUs - beginUs;
    }

    /// <returns>
    /// The time since the end of the previous interval. For the first interval, <c>ExtraMs</c> is the time before the
    /// written start.
    /// </returns>
    public (double Ms, double ExtraMs) TakeUntil(DateTimeOffset time)
    {
        if (Us(time) < _nextUs)
            return default;
        var untilUs = Math.Min(Us(time), _endUs);
        var share = ((untilUs - _nextUs) / 1000.0, _extraUs / 1000.0);
        (_nextUs, _extraUs) = (untilUs, 0);
        return share;
    }

    /// <summary>Truncated, as an event's timestamp is.</summary>
    static long Us(DateTimeOffset time) => time.UtcTicks / TimeSpan.TicksPerMicrosecond;
}
