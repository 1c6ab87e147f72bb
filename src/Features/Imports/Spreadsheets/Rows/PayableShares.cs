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
        // Hours that were rounded up reach back into the previous row, where they would be paid only once.
        _nextUs = Math.Clamp(Us(row.WrittenStart ?? row.Time.Begin), beginUs, _endUs);
        _extraUs = _nextUs - beginUs;
    }

    /// <returns>
    /// The time since the previous interval. The first interval also gets the time before the written start.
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
