using System.Text.Json;

namespace Pipeline.Oracle;

/// <summary>
/// The exact value of every metric for one query and window. Each property is a JSON name from
/// docs/reference/work-metrics.md in Pascal case, and its default is the value for no events. Null means that there is
/// no data, or that the metric is unavailable with a filter by tool or annotation type.
/// </summary>
public sealed record ExpectedMetrics
{
    public long? ActiveTimeS { get; init; } = 0;
    public long? SessionTimeS { get; init; } = 0;
    public long? Sessions { get; init; } = 0;
    public long? IdleTimeS { get; init; } = 0;
    public decimal? IdleRatio { get; init; }
    public long? ActiveUsers { get; init; } = 0;

    public long TotalAnnotations { get; init; }
    public decimal TotalTime { get; init; }
    public decimal? AvgAnnotationTime { get; init; }
    public long AnnotationsCompleted { get; init; }
    public long NetAnnotations { get; init; }
    public decimal? AnnotationsPerHour { get; init; }
    public decimal? TimePerObjectP50Ms { get; init; }
    public decimal? TimePerObjectP90Ms { get; init; }
    public decimal? TimePerObjectMeanMs { get; init; }
    public decimal? SuccessRate { get; init; }
    public decimal? SaveSuccessRate { get; init; }
    public decimal? UndoRate { get; init; }
    public decimal? ReworkRate { get; init; }
    public decimal? AssistRate { get; init; }
    public decimal? AssistEditRate { get; init; }
    public decimal? FirstPassRate { get; init; }
    public long Items { get; init; }
    public decimal? ItemsPerHour { get; init; }
    public decimal? TimePerItemS { get; init; }

    public decimal? LoadP50Ms { get; init; }
    public decimal? LoadP95Ms { get; init; }
    public decimal? FrameSwitchP50Ms { get; init; }
    public decimal? FrameSwitchP95Ms { get; init; }
    public decimal? SaveP50Ms { get; init; }
    public decimal? SaveP95Ms { get; init; }
    public decimal? FpsP5 { get; init; }
    public decimal? FpsP50 { get; init; }
    public long Errors { get; init; }
    public decimal? ErrorsPerHour { get; init; }
    public long DurationOutliers { get; init; }
    public long Events { get; init; }

    public long TasksSubmitted { get; init; }
    public long TasksJudged { get; init; }
    public long TasksAccepted { get; init; }
    public long TasksFixed { get; init; }
    public long TasksReturned { get; init; }
    public decimal? AcceptanceRate { get; init; }
    public long TasksSkipped { get; init; }
    public long TasksReviewed { get; init; }
    public long ReviewsAccepted { get; init; }
    public long ReviewsFixed { get; init; }
    public long ReviewsReturned { get; init; }
    public long? TasksTimed { get; init; } = 0;
    public decimal? TaskTimeP50S { get; init; }
    public decimal? TaskTimeP90S { get; init; }
    public decimal? TaskTimeMeanS { get; init; }
    public long? ReviewsTimed { get; init; } = 0;
    public decimal? ReviewTimeP50S { get; init; }
    public decimal? ReviewTimeP90S { get; init; }
    public decimal? ReviewTimeMeanS { get; init; }

    /// <summary>
    /// The values as <c>events/stats</c> returns them. For older clients, it returns 0 instead of null for two metrics
    /// when there is no data.
    /// </summary>
    public ExpectedMetrics ForOlderClients() =>
        this with
        {
            AvgAnnotationTime = AvgAnnotationTime ?? 0,
            IdleRatio = SessionTimeS is null ? null : IdleRatio ?? 0,
        };

    public IReadOnlyDictionary<string, decimal?> ByJsonName() => JsonNames.Of(this);

    /// <summary>
    /// Returns a line for each metric that is missing or different in the product's response. See <see
    /// cref="JsonNames"/>.
    /// </summary>
    public IEnumerable<string> DifferencesFrom(JsonElement response) => JsonNames.Differences(ByJsonName(), response);
}
