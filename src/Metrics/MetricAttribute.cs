namespace Pipeline.Metrics;

/// <summary>The table of docs/reference/work-metrics.md that lists a metric.</summary>
enum MetricGroup
{
    Activity,
    Annotation,
    Experience,
    Verdicts,
    TaskTime,
    DataQuality,
}

static class MetricUnits
{
    public const string Count = "count",
        Ratio = "ratio",
        Milliseconds = "ms",
        Seconds = "s",
        PerHour = "1/h",
        Fps = "fps";
}

/// <summary>Declares a property as a metric. The property also needs a <c>[Description]</c>.</summary>
/// <param name="unit">One of <see cref="MetricUnits"/>.</param>
[AttributeUsage(AttributeTargets.Property)]
sealed class MetricAttribute(MetricGroup group, string unit) : Attribute
{
    /// <summary>The formula of every percentile: method 7 of Hyndman and Fan (1996).</summary>
    public const string R7 = "R-7";

    public MetricGroup Group => group;

    public string Unit => unit;

    /// <summary>The formula as users read it. Null if the description is enough.</summary>
    public string? Formula { get; set; }

    /// <summary>Whether the metric depends on active time, which is not recorded by tool or annotation type.</summary>
    public bool NeedsTime { get; set; }
}
