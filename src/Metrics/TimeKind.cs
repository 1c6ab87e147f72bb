namespace Pipeline.Metrics;

/// <summary>Where an event's time comes from. The values are stored in <c>activity.time_kind</c>, 0 as NULL.</summary>
enum TimeKind : byte
{
    /// <summary>The event is paid by active time.</summary>
    Measured = 0,

    /// <summary>A table row stated the duration and a clock time.</summary>
    Stated = 1,

    /// <summary>A table row had only a date, so the importer chose the clock time.</summary>
    DateOnly = 2,
}
