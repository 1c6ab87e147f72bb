namespace Pipeline.Features.Statistics.Performance;

/// <summary>
/// Selects the performance events of one project at or after <paramref name="From"/> and before <paramref name="To"/>.
/// </summary>
/// <param name="Step">The interval of one mean, in whole seconds. Steps are aligned to the Unix epoch.</param>
sealed record PerformanceQuery(string ProjectId, DateTime From, DateTime To, TimeSpan Step)
{
    public string Tenant { get; init; } = Topics.DefaultTenant;

    public string? UserId { get; init; }

    /// <summary>The pseudonym under which the user's points may also be stored.</summary>
    public string? UserPseudonym { get; init; }

    /// <summary>Matches the tool of an event or of its batch.</summary>
    public string? Tool { get; init; }

    internal long FromNanoseconds => Nanoseconds(From);

    internal long ToNanoseconds => Nanoseconds(To);

    internal long StepSeconds => (long)Step.TotalSeconds;

    static long Nanoseconds(DateTime time) => (time - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}

/// <summary>The mean of the values within one step.</summary>
/// <param name="Time">The start of the step.</param>
/// <param name="Value">Null if the sum of the values overflows.</param>
sealed record PerformancePoint(DateTime Time, double? Value);

/// <summary>Each series is sorted by time. Steps without a value are omitted.</summary>
sealed record PerformanceSeries(
    IReadOnlyList<PerformancePoint> Fps,
    IReadOnlyList<PerformancePoint> MemoryUsage,
    IReadOnlyList<PerformancePoint> CpuUsage,
    IReadOnlyList<PerformancePoint> RenderTime,
    IReadOnlyList<PerformancePoint> NetworkLatency,
    IReadOnlyList<PerformancePoint> LoadTime
)
{
    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsEmpty =>
        Fps.Count + MemoryUsage.Count + CpuUsage.Count + RenderTime.Count + NetworkLatency.Count + LoadTime.Count == 0;
}

/// <summary>Collects points in any order.</summary>
sealed class PerformanceSeriesBuilder(TimeSpan step)
{
    public static readonly DataField[] Fields =
    [
        DataField.Fps,
        DataField.MemoryUsage,
        DataField.CpuUsage,
        DataField.RenderTime,
        DataField.NetworkLatency,
        DataField.LoadTime,
    ];

    readonly List<PerformancePoint>[] _points = [.. Fields.Select(_ => new List<PerformancePoint>())];

    public void Add(DataField field, DateTime time, double value) =>
        _points[Array.IndexOf(Fields, field)]
            .Add(
                new PerformancePoint(
                    time.AddTicks(-(time - DateTime.UnixEpoch).Ticks % step.Ticks),
                    double.IsFinite(value) ? value : null
                )
            );

    public PerformanceSeries ToSeries()
    {
        foreach (var points in _points)
            points.Sort((a, b) => a.Time.CompareTo(b.Time));
        return new PerformanceSeries(_points[0], _points[1], _points[2], _points[3], _points[4], _points[5]);
    }
}
