using Pipeline.Features.Statistics.Insights;
using Pipeline.Features.Statistics.Quality;

namespace Pipeline.Features.Statistics.Reports;

/// <param name="Quality">The metrics of data quality, which count by the time of receipt.</param>
/// <param name="Thresholds">The limits in force, by the name of their parameter or recommendation rule.</param>
sealed record MetricDefinitions(
    IReadOnlyList<MetricDefinition> Metrics,
    IReadOnlyList<MetricDefinition> Quality,
    IReadOnlyDictionary<string, double> Thresholds
)
{
    public const string Path = "/api/v1/metrics/definitions";
}

static class DefinitionsEndpoint
{
    static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(1);

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("metrics/definitions", GetAsync)
            .WithName("GetMetricDefinitions")
            .Produces<MetricDefinitions>()
            .Needs(Scope.None)
            .WithSummary("List every metric with its meaning, formula and unit, and the current thresholds");

    static async Task<JsonHttpResult<MetricDefinitions>> GetAsync(
        MaxDurationStore longest,
        CancellationToken cancellationToken
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(DatabaseTimeout);
        try
        {
            await longest.ReadAsync(timeout.Token);
        }
        catch (Exception e) when (StoreErrors.TryLog(e) || !cancellationToken.IsCancellationRequested)
        {
            // Only this threshold is stored in PostgreSQL. While that is unavailable, report the last known value.
        }
        var thresholds = new Dictionary<string, double>
        {
            ["gap_s"] = TimeLimits.GapSecondsDefault,
            ["gap_s_min"] = TimeLimits.GapSecondsMin,
            ["gap_s_max"] = TimeLimits.GapSecondsMax,
            ["session_gap_s"] = TimeLimits.SessionGapSeconds,
            ["slot_s"] = ActiveTime.SlotSeconds,
            ["duration_ms_max"] = longest.LastValue.TotalMilliseconds,
            ["late_s"] = 300,
            ["clock_skew_tolerated_s"] = 5,
            ["percentile_relative_error_max"] = 0.01,
            ["active_s_min_for_rates_per_hour"] = MetricValues.HourlyActiveSecondsMin,
        };
        foreach (var rule in RecommendationRule.All)
            thresholds.Add(rule.Name, rule.Threshold);
        return TypedResults.Json(
            new MetricDefinitions(MetricCatalog.All, QualityMetrics.Catalog, thresholds),
            ApiJson.Options
        );
    }
}
