namespace Pipeline.Features.Statistics.Insights;

/// <summary>The work in one hour of the day or on one day of the week.</summary>
sealed class WorkPatternSums
{
    public long ActiveSlots { get; set; }
    public long Annotations { get; set; }
    public long Completed { get; set; }

    /// <summary>The active slots whose clock time an importer chose. Set only for hours.</summary>
    public long UnknownSlots { get; set; }
}

/// <summary>
/// Sums work and active time by local hour and weekday. Every current time zone is offset by a multiple of 15 minutes,
/// so each 15-minute bucket belongs to one local hour.
/// </summary>
/// <param name="from">The first slot of the window.</param>
/// <param name="to">The first slot after the window.</param>
sealed class WorkPattern(TimeZoneInfo zone, long from, long to)
{
    const int SlotsPerBucket = 15 * 60 / ActiveTime.SlotSeconds;

    readonly HashSet<DateOnly> _days = [];

    /// <summary>By local hour, 0 to 23.</summary>
    public IReadOnlyList<WorkPatternSums> Hours { get; } =
    [.. Enumerable.Range(0, 24).Select(_ => new WorkPatternSums())];

    /// <summary>Starts with Monday.</summary>
    public IReadOnlyList<WorkPatternSums> Weekdays { get; } =
    [.. Enumerable.Range(0, 7).Select(_ => new WorkPatternSums())];

    /// <summary>The number of local dates with active time.</summary>
    public int ActiveDays => _days.Count;

    /// <param name="bucket">UTC, a multiple of 15 minutes.</param>
    public void AddWork(DateTime bucket, long annotations, long completed)
    {
        var local = TimeZoneInfo.ConvertTimeFromUtc(bucket, zone);
        foreach (var sums in Of(local))
        {
            sums.Annotations += annotations;
            sums.Completed += completed;
        }
    }

    /// <summary>
    /// Adds a run of active slots, including both ends. Slots outside the window are ignored.
    /// </summary>
    public void AddActive(long first, long last)
    {
        first = Math.Max(first, from);
        last = Math.Min(last, to - 1);
        while (first <= last)
        {
            var bucket = first - (first % SlotsPerBucket);
            var end = Math.Min(last, bucket + SlotsPerBucket - 1);
            var local = TimeZoneInfo.ConvertTimeFromUtc(
                DateTime.UnixEpoch.AddSeconds(bucket * ActiveTime.SlotSeconds),
                zone
            );
            foreach (var sums in Of(local))
                sums.ActiveSlots += end - first + 1;
            _days.Add(DateOnly.FromDateTime(local));
            first = end + 1;
        }
    }

    WorkPatternSums[] Of(DateTime local) => [Hours[local.Hour], Weekdays[((int)local.DayOfWeek + 6) % 7]];
}
