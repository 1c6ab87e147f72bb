using Pipeline.Operations.Replays.Repairs;

namespace Pipeline.Operations.Replays.Diff;

/// <summary>How a replay differs from the live revision.</summary>
/// <param name="Tolerance">The relative difference up to which two values counted as equal.</param>
/// <param name="AtOneMoment">
/// Whether both were at the same offsets. If not, the replay was <see cref="Apart"/> offsets behind.
/// </param>
/// <param name="Compared">The 15-minute buckets, per user and project, that either revision has.</param>
/// <param name="OnlyLive">The buckets that the replay lacks.</param>
/// <param name="OnlyReplay">The buckets that the live revision lacks.</param>
/// <param name="Differing">The buckets that both have, with different values.</param>
/// <param name="Metrics">Each stored column that differs anywhere, the most frequent first.</param>
/// <param name="Largest">The largest differences of each column.</param>
sealed record RevisionDiff(
    string Replay,
    double Tolerance,
    bool AtOneMoment,
    long Apart,
    long Compared,
    long OnlyLive,
    long OnlyReplay,
    long Differing,
    IReadOnlyList<MetricDiff> Metrics,
    IReadOnlyList<RowDiff> Largest
)
{
    /// <summary>
    /// Earlier days keep the live values, because their events are no longer stored. Null if every day was recounted.
    /// </summary>
    public DateTime? RestatedFrom { get; init; }

    /// <summary>The differences under the statistics API's metric names. Empty for a partial replay.</summary>
    public IReadOnlyList<MetricChange> Changes { get; init; } = [];

    /// <summary>
    /// Annotation tasks with a different state, verdict or time. Their buckets count in <see cref="Differing"/>.
    /// </summary>
    public long DifferingTasks { get; init; }

    /// <summary>
    /// Annotation tasks that were not compared, fully or in part, because they are still being processed.
    /// </summary>
    public long PendingTasks { get; init; }

    /// <summary>What the replay's repair changes. Null without a repair, and once it has been promoted.</summary>
    public RepairDiff? Repair { get; init; }
}

/// <param name="Rows">The number of rows with a different value.</param>
/// <param name="Live">The column's total. Null for a column that is not a number, such as a histogram.</param>
sealed record MetricDiff(string Metric, long Rows, double? Live, double? Replay);

/// <param name="Live">Null for a column that is not a number.</param>
sealed record RowDiff(
    string Metric,
    string Tenant,
    string UserId,
    string ProjectId,
    DateTime Bucket,
    string EventType,
    string Tool,
    string AnnotationType,
    double? Live,
    double? Replay
);
