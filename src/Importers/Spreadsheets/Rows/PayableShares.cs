namespace Pipeline.Importers.Spreadsheets.Rows;

/// <summary>Divides a row's payable time among its events, in whole microseconds that add up exactly.</summary>
sealed class PayableShares
{
    const long TicksPerUs = TimeSpan.TicksPerMicrosecond;

    readonly List<(long Begin, long End)> _paid = [];
    readonly long _totalTicks;
    long _takenUs;

    public PayableShares(ReadRow row)
    {
        if (row.Time.End - row.Time.Begin > WorkTimeline.DurationMax)
            return;
        var (next, end) = (row.Time.Begin.UtcTicks, row.Time.End.UtcTicks);
        foreach (var unpaid in row.Unpaid.OrderBy(u => u.Begin))
        {
            _paid.Add((next, Math.Min(unpaid.Begin.UtcTicks, end)));
            next = Math.Max(next, unpaid.End.UtcTicks);
        }
        _paid.Add((next, end));
        _paid.RemoveAll(part => part.End <= part.Begin);
        _totalTicks = TicksUntil(end);
    }

    /// <summary>Rounded, because decimal hours such as 4.1 are a tick short in floating point.</summary>
    public long TotalUs => (_totalTicks + (TicksPerUs / 2)) / TicksPerUs;

    /// <returns>The payable milliseconds between the previous call's time and <paramref name="time"/>.</returns>
    public double TakeUntil(DateTimeOffset time)
    {
        var (ticks, before) = (TicksUntil(time.UtcTicks), _takenUs);
        _takenUs = ticks == _totalTicks ? TotalUs : ticks / TicksPerUs;
        return (_takenUs - before) / 1000.0;
    }

    long TicksUntil(long time) => _paid.Sum(part => Math.Clamp(time, part.Begin, part.End) - part.Begin);
}
