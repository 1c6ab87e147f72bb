namespace Pipeline.Reporting.Efficiency;

static class ObjectPace
{
    /// <summary>
    /// Whether the objects came without any time, as from a sheet that has only counts. Each of its rows still adds
    /// one slot of active time, which would give hundreds of objects per hour.
    /// </summary>
    public static bool HasOnlyCounts(this MetricValues values) =>
        values is { AnnotationsCompleted: > 0, TimePerObjectMeanMs: null }
        && values.ActiveTimeS <= values.AnnotationsCompleted * ActiveTime.SlotSeconds;
}
