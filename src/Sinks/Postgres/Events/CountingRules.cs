using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// The rules for counting event durations. Each partition records which rules applied to which offsets, so that an
/// erasure can recount the remaining events with the same result.
/// </summary>
/// <param name="DurationMsMax">A longer duration is an outlier and isn't counted.</param>
/// <param name="TasksOccupyDuration">
/// Whether a task_status event occupies the time slots of its whole duration, or only the slot in which it ends. Some
/// clients send the length of the whole session as the duration.
/// </param>
readonly record struct CountingRules(double DurationMsMax, bool TasksOccupyDuration = false)
{
    public const int DurationMsDefault = 30 * 60 * 1000,
        DurationMsLeast = 60 * 1000,
        DurationMsGreatest = 8 * 60 * 60 * 1000;

    /// <summary>An upper bound on how long before its timestamp an event can occupy a time slot.</summary>
    public const long ReachUs = (DurationMsGreatest * 1000L) + ActivityBuckets.BucketUs;

    /// <summary>The rules that apply to offsets for which no rules were recorded.</summary>
    public static readonly CountingRules Before = new(DurationMsDefault, TasksOccupyDuration: true);

    /// <summary>
    /// Converts a duration to microseconds, rounding half up. Returns false if it is NaN or out of range.
    /// </summary>
    public bool TryDuration(double ms, out long us)
    {
        var counts = ms >= 0 && ms <= DurationMsMax;
        us = counts ? (long)Math.Floor((ms * 1000) + 0.5) : 0;
        return counts;
    }

    /// <summary>Returns the start of the time that the event occupies.</summary>
    public long BeginUs(EventRow row) =>
        (row.Type != EventType.TaskStatus || TasksOccupyDuration)
        && !row.IsWithoutIdle
        && TryDuration(row.DurationMs, out var us)
            ? row.OccurredAtUs - us
            : row.OccurredAtUs;
}
