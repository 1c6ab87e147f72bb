namespace Pipeline.Reporting.Efficiency;

static class ObjectPace
{
    /// <summary>The objects per hour of a team, without the people who have only counts.</summary>
    public static double? PerHour(IEnumerable<MetricValues> people)
    {
        var timed = people.Where(person => !person.HasOnlyCounts()).ToList();
        var seconds = timed.Sum(person => person.ActiveTimeS);
        return seconds >= MetricValues.HourlyActiveSecondsMin
            ? timed.Sum(person => person.AnnotationsCompleted) / (seconds / 3600.0)
            : null;
    }

    /// <summary>
    /// Whether the objects came without any time, as from a sheet that has only counts. Each of its rows still adds
    /// one slot of active time, which would give hundreds of objects per hour.
    /// </summary>
    public static bool HasOnlyCounts(this MetricValues values) =>
        values is { AnnotationsCompleted: > 0, TimePerObjectMeanMs: null }
        && values.ActiveTimeS <= values.AnnotationsCompleted * ActiveTime.SlotSeconds;
}
