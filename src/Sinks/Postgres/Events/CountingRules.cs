using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// What of an event's duration counts. Each log notes by which rules its events were counted, so that an erasure leaves
/// its neighbours what they were.
/// </summary>
/// <param name="DurationMsMax">A longer one is an outlier.</param>
/// <param name="TasksOccupyDuration">
/// Whether a task_status event occupies the slots of its duration, which is the whole session of some clients, or that
/// of its end alone.
/// </param>
readonly record struct CountingRules(double DurationMsMax, bool TasksOccupyDuration = false)
{
    public const int DurationMsDefault = 30 * 60 * 1000,
        DurationMsLeast = 60 * 1000,
        DurationMsGreatest = 8 * 60 * 60 * 1000;

    /// <summary>No event occupies a slot so long before it occurred.</summary>
    public const long ReachUs = (DurationMsGreatest * 1000L) + ActivityBuckets.BucketUs;

    /// <summary>Those of logs that had noted none.</summary>
    public static readonly CountingRules Before = new(DurationMsDefault, TasksOccupyDuration: true);

    /// <summary>Whole µs, rounded half up; false for a duration that is none or out of range.</summary>
    public bool TryDuration(double ms, out long us)
    {
        var counts = ms >= 0 && ms <= DurationMsMax;
        us = counts ? (long)Math.Floor((ms * 1000) + 0.5) : 0;
        return counts;
    }

    /// <summary>When the event began to occupy slots.</summary>
    public long BeginUs(EventRow row) =>
        (row.Type != EventType.TaskStatus || TasksOccupyDuration)
        && !row.IsWithoutIdle
        && TryDuration(row.DurationMs, out var us)
            ? row.OccurredAtUs - us
            : row.OccurredAtUs;
}
