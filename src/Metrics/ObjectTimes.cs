namespace Pipeline.Metrics;

/// <summary>
/// The durations of completions by their origin, in microseconds. Only the efficiency report reads them.
/// </summary>
sealed class ObjectTimes
{
    /// <summary>Leaves out table rows, whose time the importer divides evenly among their objects.</summary>
    public LogLinearHistogram Measured { get; } = new();

    public LogLinearHistogram Assisted { get; } = new();

    public LogLinearHistogram Manual { get; } = new();

    /// <summary>The objects of table rows that state no time.</summary>
    public long Untimed { get; set; }

    public void Add(ObjectTimes other)
    {
        Measured.Add(other.Measured);
        Assisted.Add(other.Assisted);
        Manual.Add(other.Manual);
        Untimed += other.Untimed;
    }
}
