namespace Pipeline.Features.Statistics.Efficiency;

/// <summary>
/// A sheet's row that has a count but no hours still adds one slot of active time, which would give hundreds of objects
/// per hour. The rollups don't say which objects came from such rows, so this class infers it.
/// </summary>
static class ObjectPace
{
    /// <summary>The objects per hour of a team, without the people who have mostly counts.</summary>
    public static double? PerHour(IEnumerable<MetricValues> people)
    {
        var timed = people.Where(person => !HasMostlyCounts(person)).ToList();
        var seconds = timed.Sum(person => person.ActiveTimeS);
        return seconds >= MetricValues.HourlyActiveSecondsMin
            ? timed.Sum(person => person.AnnotationsCompleted) / (seconds / 3600.0)
            : null;
    }

    /// <summary>Whether the objects came without any time.</summary>
    public static bool HasOnlyCounts(this MetricValues values) =>
        values.TimedCompletions == 0 && HasMostlyCounts(values);

    static bool HasMostlyCounts(MetricValues values)
    {
        var untimed = values.AnnotationsCompleted - values.TimedCompletions;
        var otherSeconds = values.ActiveTimeS - (values.TimedCompletions * (values.TimePerObjectMeanMs ?? 0) / 1000);
        return untimed > values.TimedCompletions && otherSeconds <= untimed * ActiveTime.SlotSeconds;
    }
}
