using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Imports.Accounting;

/// <summary>
/// Estimates the payable time of one file with <see cref="PersonTime"/>, as if no other events were stored. It also
/// finds the rows that overlap.
/// </summary>
sealed class PayableTimeEstimate
{
    const long SlotTicks = ActiveTime.SlotSeconds * TimeSpan.TicksPerSecond;

    /// <summary>
    /// Short pauses are merged into their periods as events arrive, so that continuous work of any length takes one
    /// entry.
    /// </summary>
    static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(PersonTime.PauseMsMax);

    PersonPeriods _slots = new(PauseMax),
        _durations = new(),
        _stated = new(),
        _dateOnly = new();
    double _earlierMs;

    /// <summary>Whether the file was so large that its parts were measured separately.</summary>
    public bool IsSplit { get; private set; }

    /// <summary>The active time, excluding the time of rows that specify their own hours.</summary>
    public double ActiveMs => _earlierMs + _slots.UserIds.Sum(ActiveMsOf);

    /// <param name="ms">The event's duration, or 0 for an outlier.</param>
    /// <returns>How much of the duration overlaps earlier events of the same person.</returns>
    public double Add(ImportedEvent e, double ms)
    {
        if (!TakesTime(e))
            return 0;
        MakeRoom();
        var (begin, end) = PeriodOf(e, ms);
        var overlap = _durations.TicksWithin(e.UserId, begin, end);
        _durations.Add(e.UserId, begin, end);
        _slots.Add(e.UserId, begin - (begin % SlotTicks), end - (end % SlotTicks) + SlotTicks);
        return Math.Min(ms, ToMs(overlap));
    }

    /// <returns>How much of the stated time overlaps earlier rows of the same person.</returns>
    public double AddStated(ImportedEvent e, double ms)
    {
        MakeRoom();
        var (begin, end) = PeriodOf(e, ms);
        // The times of rows with only a date are placeholders, so they are compared only with each other. They can
        // overlap if, for example, two rows have the same id.
        var periods = e.Data.ContainsKey(DataField.TimeUnknown.Name()) ? _dateOnly : _stated;
        var overlap = periods.TicksWithin(e.UserId, begin, end);
        periods.Add(e.UserId, begin, end);
        // Ignore the few microseconds of overlap that DayEnd causes by moving an event to just before midnight.
        return overlap < 2 * DayEnd.Margin.Ticks ? 0 : ToMs(overlap);
    }

    double ActiveMsOf(string userId)
    {
        var time = new PersonTime();
        foreach (var (begin, end) in _slots.Of(userId).Concat(_stated.Of(userId)))
            time.AddPeriod(PersonTime.UnixMs(begin), PersonTime.UnixMs(end));
        var payableMs = time.Seconds([DateTime.MinValue, DateTime.MaxValue])[0] * 1000;
        return (double)payableMs - ToMs(_stated.Of(userId).Sum(p => p.End - p.Begin));
    }

    static bool TakesTime(ImportedEvent e) =>
        e.Type == EventType.TaskStatus
            ? (string?)e.Data["type"] is not ("create" or "assign" or "prefill" or "reopen" or "delete")
            : e.Type is EventType.Annotation or EventType.ToolEfficiency or EventType.UserInteraction;

    /// <summary>Times are stored in whole microseconds.</summary>
    static (long Begin, long End) PeriodOf(ImportedEvent e, double ms)
    {
        var end = e.At.UtcTicks - (e.At.UtcTicks % TimeSpan.TicksPerMicrosecond);
        return (end - ((long)Math.Round(ms * 1000) * TimeSpan.TicksPerMicrosecond), end);
    }

    static double ToMs(long ticks) => (double)ticks / TimeSpan.TicksPerMillisecond;

    void MakeRoom()
    {
        // The durations are only used to report overlaps, so dropping them doesn't change the payable time.
        if (_durations.IsFull)
            _durations = new();
        if (_dateOnly.IsFull)
            (_dateOnly, IsSplit) = (new(), true);
        if (_slots.IsFull || _stated.IsFull)
            (_earlierMs, _slots, _stated, IsSplit) = (ActiveMs, new(PauseMax), new(), true);
    }
}
