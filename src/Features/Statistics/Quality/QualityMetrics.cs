using static Pipeline.Metrics.MetricGroup;
using static Pipeline.Metrics.MetricUnits;

namespace Pipeline.Features.Statistics.Quality;

/// <summary>How events arrived in one range of receipt times. Declared like <see cref="MetricValues"/>.</summary>
/// <param name="Scope">Counts that are not recorded per project or per user are null for such a query.</param>
record QualityMetrics(QualitySums Sums, (bool IsOneProject, bool IsOneUser) Scope)
{
    public static IReadOnlyList<MetricDefinition> Catalog { get; } =
        MetricCatalog.Describe(new QualityMetrics(new QualitySums(), default));

    [Description("Events stored.")]
    [Metric(DataQuality, Count)]
    public long Received { get; } = Sums.Received;

    [Description("Share of events that were received more than late_s (5 minutes) after they occurred.")]
    [Metric(DataQuality, Ratio, Formula = "late / received")]
    public double? LateShare { get; } = Share(Sums.Late, Sums.Received);

    [Description("Events whose time was corrected because the sender's clock was wrong.")]
    [Metric(DataQuality, Count)]
    public long Skewed { get; } = Sums.Skewed;

    [Description(
        "95th percentile of the absolute difference between received_at and sent_at, for events with a sent_at."
    )]
    [Metric(DataQuality, Milliseconds, Formula = MetricAttribute.R7)]
    public double? DeliveryP95Ms { get; } = Sums.Deliveries.Percentile(0.95) / 1000;

    [Description("Events whose duration is out of range.")]
    [Metric(DataQuality, Count)]
    public long Outliers { get; } = Sums.Outliers;

    [Description("Events that were already stored. Not available by user.")]
    [Metric(DataQuality, Count)]
    public long? Duplicates { get; } = Scope.IsOneUser ? null : Sums.Duplicates;

    [Description(
        "Records that could not be stored, by reason. Not available by project, because an unreadable record has"
            + " none."
    )]
    [Metric(DataQuality, Count)]
    public IReadOnlyDictionary<string, long>? DeadLetters { get; } = Scope.IsOneProject ? null : Sums.DeadLetters;

    [Description("Sessions that start in the window.")]
    public long Sessions { get; } = Sums.Sessions;

    [Description("Sessions that start in the window and have a performance event.")]
    public long SessionsWithPerformance { get; } = Sums.SessionsWithPerformance;

    [Description(
        "Share of sessions with a performance event. A session counts if it starts in the window, even if it "
            + "ends later."
    )]
    [Metric(DataQuality, Ratio, Formula = "sessions with a performance event / sessions", NeedsTime = true)]
    public double? Coverage { get; } = Share(Sums.SessionsWithPerformance, Sums.Sessions);

    [Description("Events that Ingest rejected, by reason. Not available by project or user.")]
    [Metric(DataQuality, Count)]
    public IReadOnlyDictionary<string, long>? Rejected { get; } = Scope is (false, false) ? Sums.Rejected : null;

    [Description("Whole requests that Ingest rejected, by error code. Not available by project or user.")]
    [Metric(DataQuality, Count)]
    public IReadOnlyDictionary<string, long>? RefusedBatches { get; } =
        Scope is (false, false) ? Sums.RefusedBatches : null;

    [Description("Events that clients report as dropped in metadata.dropped. Not available by project or user.")]
    [Metric(DataQuality, Count)]
    public long? ClientDropped { get; } = Scope is (false, false) ? Sums.ClientDropped : null;

    [Description("Values that were reinterpreted or ignored when events were parsed, by code.")]
    public IReadOnlyDictionary<string, long> ReadOtherwise { get; } = Sums.ReadOtherwise;

    // These replace the properties that the record would generate, which are not part of the response.
    QualitySums Sums => throw new NotSupportedException();
    (bool IsOneProject, bool IsOneUser) Scope => throw new NotSupportedException();

    static double? Share(long part, long whole) => whole == 0 ? null : part / (double)whole;
}
