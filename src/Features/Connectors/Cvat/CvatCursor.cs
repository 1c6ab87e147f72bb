namespace Pipeline.Features.Connectors.Cvat;

/// <summary>
/// How far CVAT's events have been read, by CVAT's clock. An event has the time when it happened, but a browser sends
/// it up to 90 seconds later, or much later if the computer was offline. So each poll reads the last minutes again,
/// and an occasional sweep reads the last day again.
/// </summary>
/// <param name="Start">The start of the history.</param>
/// <param name="ReadUntil">Everything before this time has been read at least once.</param>
/// <param name="SettledUntil">Everything before this time was read when it was at least a day old.</param>
sealed record CvatCursor(DateTimeOffset Start, DateTimeOffset ReadUntil, DateTimeOffset SettledUntil)
{
    static readonly TimeSpan PollOverlap = TimeSpan.FromMinutes(15),
        SweepOverlap = TimeSpan.FromDays(1),
        SweepInterval = TimeSpan.FromHours(3);

    /// <summary>Starts at midnight UTC before the time.</summary>
    public static CvatCursor StartingAt(DateTimeOffset time)
    {
        var day = new DateTimeOffset(time.UtcDateTime.Date, TimeSpan.Zero);
        return new(day, day, day);
    }

    /// <summary>Also true while the history is imported.</summary>
    public bool IsSweepDue(DateTimeOffset now) => now - SettledUntil > SweepOverlap + SweepInterval;

    public DateTimeOffset NextFrom(DateTimeOffset now, bool isSweep) =>
        Min(isSweep || ReadUntil == Start ? SettledUntil : ReadUntil - PollOverlap, now - PollOverlap);

    public CvatCursor After(DateTimeOffset to, DateTimeOffset now, bool isSweep) =>
        this with
        {
            ReadUntil = Min(Max(ReadUntil, to), now),
            SettledUntil = isSweep ? Max(SettledUntil, Min(to, now - SweepOverlap)) : SettledUntil,
        };

    static DateTimeOffset Min(DateTimeOffset a, DateTimeOffset b) => a < b ? a : b;

    static DateTimeOffset Max(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}
