using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// The rules for counting event durations. Each partition records which rules applied to which offsets, so that an
/// erasure can recount the remaining events with the same result.
/// </summary>
/// <param name="MaxDurationMs">A longer duration is an outlier and isn't counted.</param>
/// <param name="TasksOccupyDuration">
/// Whether a task_status event occupies the time slots of its whole duration, or only the slot in which it ends. Some
/// clients send the length of the whole session as the duration.
/// </param>
readonly record struct CountingRules(double MaxDurationMs, bool TasksOccupyDuration = false)
{
    public const int DefaultLimitMs = 30 * 60 * 1000,
        MinLimitMs = 60 * 1000,
        MaxLimitMs = 8 * 60 * 60 * 1000;

    /// <summary>An upper bound on how long before its timestamp an event can occupy a time slot.</summary>
    public const long MaxLookbackUs = (MaxLimitMs * 1000L) + ActivityBuckets.BucketUs;

    /// <summary>
    /// The rules for offsets without recorded ones. Their sums can't be recounted once the events have expired, so an
    /// erasure must subtract what was added.
    /// </summary>
    public static readonly CountingRules Legacy = new(DefaultLimitMs, TasksOccupyDuration: true);

    /// <summary>Converts to microseconds, rounding half up. Returns false for NaN or an outlier.</summary>
    public bool TryConvertDuration(double ms, out long us)
    {
        var isInRange = ms >= 0 && ms <= MaxDurationMs;
        us = isInRange ? (long)Math.Floor((ms * 1000) + 0.5) : 0;
        return isInRange;
    }

    /// <summary>Returns the start of the time that the event occupies.</summary>
    public long GetStartUs(EventRow row) =>
        (row.Type != EventType.TaskStatus || TasksOccupyDuration)
        && !row.ExcludesIdleTime
        && TryConvertDuration(row.DurationMs, out var us)
            ? row.OccurredAtUs - us
            : row.OccurredAtUs;
}
