using System.Text.Json.Serialization;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>The fields that all insights share.</summary>
/// <param name="Known">Whether any event of the user was ever stored.</param>
/// <param name="ProjectId">Null for all of the user's projects together.</param>
/// <param name="Definitions">The meaning, formula and unit of each metric in the response.</param>
/// <param name="Link">The endpoint that defines all metrics and thresholds.</param>
record InsightResponse(
    string UserId,
    bool Known,
    string? ProjectId,
    ReportWindow Window,
    int GapS,
    IReadOnlyList<MetricDefinition> Definitions,
    string Link = MetricDefinitions.Path
);

/// <param name="TimeUnknownS">The part of the active time that is from table rows with only a date.</param>
sealed record HourOfDay(
    int Hour,
    double ActiveTimeS,
    long TotalAnnotations,
    long AnnotationsCompleted,
    double TimeUnknownS
);

sealed record DayOfWeekWork(string Weekday, double ActiveTimeS, long TotalAnnotations, long AnnotationsCompleted);

/// <param name="ImprovementRate">
/// The change of <c>annotations_per_hour</c> over the window, relative to its median: 0.1 is 10% more. Omitted if fewer
/// than two days have a value.
/// </param>
sealed record EfficiencyTrend(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? ImprovementRate
);

/// <summary>When a user works, in the local time of <see cref="Tz"/>.</summary>
/// <param name="BasicStats">
/// The response of <c>events/stats/{user_id}</c>. Clients of Xtreme1's efficiency service read this field and the next.
/// </param>
sealed record UserBehavior(
    [property: JsonIgnore] InsightResponse About,
    string Tz,
    double ActiveTimeS,
    double SessionTimeS,
    double? IdleRatio,
    long Sessions,
    double? MeanSessionS,
    int ActiveDays,
    IReadOnlyList<HourOfDay> ByHour,
    IReadOnlyList<DayOfWeekWork> ByWeekday,
    UserStatistics BasicStats,
    EfficiencyTrend EfficiencyTrend
) : InsightResponse(About);

/// <param name="Name">Null for events without a tool.</param>
sealed record OperationPattern(
    string? Name,
    long Events,
    long AnnotationsCompleted,
    double? TimePerObjectP50Ms,
    double? TimePerObjectMeanMs,
    double? SuccessRate,
    double? SaveSuccessRate,
    double? UndoRate
);

/// <summary>A user's work by tool and by annotation type.</summary>
sealed record OperationPatterns(
    [property: JsonIgnore] InsightResponse About,
    IReadOnlyList<OperationPattern> ByTool,
    IReadOnlyList<OperationPattern> ByAnnotationType
) : InsightResponse(About);

/// <param name="Slope">The change of the metric per bucket; null with fewer than two values.</param>
/// <param name="Buckets">The number of buckets with a value.</param>
sealed record Trend(string Metric, string Unit, double? Slope, int Buckets);

sealed record TrendPoint(
    DateTime Start,
    DateTime End,
    double? AnnotationsPerHour,
    double? TimePerObjectP50Ms,
    double? SuccessRate,
    double? ReworkRate
);

/// <summary>How a user's metrics change over time.</summary>
sealed record EfficiencyTrends(
    [property: JsonIgnore] InsightResponse About,
    string Bucket,
    string Tz,
    string SlopeFormula,
    IReadOnlyList<Trend> Trends,
    IReadOnlyList<TrendPoint> Series
) : InsightResponse(About);

/// <param name="Value">The user's value in this project.</param>
/// <param name="Compared">The number of members with a value, including the user.</param>
/// <param name="PercentileRank">0 to 100; null if the user has no value.</param>
sealed record ComparedMetric(
    string Metric,
    string Unit,
    double? Value,
    int Compared,
    double? Q1,
    double? Median,
    double? Q3,
    double? PercentileRank
);

/// <param name="Members">The number of members who were active in the window, including the user.</param>
sealed record ProjectComparison(string ProjectId, int Members, IReadOnlyList<ComparedMetric> Metrics);

/// <summary>A user compared with the members of the user's projects.</summary>
/// <param name="MoreProjects">
/// Whether the user has more projects than one response compares. Request the others with <c>project_id</c>.
/// </param>
sealed record UserComparison(
    [property: JsonIgnore] InsightResponse About,
    string QuartileFormula,
    string PercentileRankFormula,
    IReadOnlyList<ProjectComparison> Projects,
    bool MoreProjects
) : InsightResponse(About);

/// <summary>The recommendation rules that fire and those that don't.</summary>
sealed record Recommendations(
    [property: JsonIgnore] InsightResponse About,
    IReadOnlyList<AppliedRule> Fired,
    IReadOnlyList<AppliedRule> NotFired
) : InsightResponse(About);
