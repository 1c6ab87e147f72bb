using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>
/// Insights about one user, derived only from the metrics. Each response defines its values and includes the formula of
/// every score.
/// </summary>
static class InsightEndpoints
{
    static readonly MetricDefinition MeanSession =
            new("mean_session_s", "The mean length of a session.", "session_time_s / sessions", "s", null, true),
        ActiveDays = new("active_days", "The number of local days with active time.", null, "count", 0, true);

    static readonly IReadOnlyList<MetricDefinition> BehaviorMetrics =

        [
            .. MetricCatalog.Named(
                "active_time_s",
                "session_time_s",
                "idle_ratio",
                "sessions",
                "total_annotations",
                "annotations_completed"
            ),
            MeanSession,
            ActiveDays,
        ],
        PatternMetrics = MetricCatalog.Named(
            "events",
            "annotations_completed",
            "time_per_object_p50_ms",
            "time_per_object_mean_ms",
            "success_rate",
            "save_success_rate",
            "undo_rate"
        ),
        TrendMetrics = MetricCatalog.Named(
            "annotations_per_hour",
            "time_per_object_p50_ms",
            "success_rate",
            "rework_rate"
        ),
        RuleMetrics = MetricCatalog.Named(RecommendationRule.All.Select(r => r.Metric).Distinct());

    static readonly string[] Weekdays = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

    public static void MapInsights(this IEndpointRouteBuilder api)
    {
        var group = api.MapGroup("events/analysis").AddEndpointFilter<StoreFilter>().ReadsFromReplica();
        RouteHandlerBuilder Map<TResponse>(string path, Delegate handler, string name, string summary) =>
            group
                .MapLazyGet(path, handler)
                .WithName(name)
                .WithSummary(summary)
                .Produces<TResponse>()
                .ProducesProblems(400, 503);

        Map<UserBehavior>(
                "user-behavior/{user_id}",
                BehaviorAsync,
                "AnalyzeUserBehavior",
                "Get when a user works: hours of the day, weekdays and sessions"
            )
            .ConfinedBy("user_id", "project_id");
        Map<OperationPatterns>(
                "operation-patterns/{user_id}",
                PatternsAsync,
                "AnalyzeOperationPatterns",
                "Get a user's metrics by tool and by annotation type"
            )
            .ConfinedBy("user_id", "project_id");
        Map<EfficiencyTrends>(
                "efficiency-trends/{user_id}",
                TrendsAsync,
                "AnalyzeEfficiencyTrends",
                "Get the trends of a user's metrics by day or week"
            )
            .ConfinedBy("user_id", "project_id");
        Map<UserComparison>(
                "comparison/{user_id}",
                ComparisonAsync,
                "CompareUser",
                "Compare a user with the other members of their projects"
            )
            .ConfinedBy("project_id");
        Map<Recommendations>(
                "recommendations/{user_id}",
                RecommendationsAsync,
                "RecommendToUser",
                "Get recommendations based on a user's metrics, with the rules behind them"
            )
            .ConfinedBy("user_id", "project_id");
    }

    static async Task<Results<JsonHttpResult<UserBehavior>, Problem>> BehaviorAsync(
        [AsParameters] InsightQuery parameters,
        HttpContext http,
        MetricsReader metrics,
        WorkPatternReader patterns,
        NameStore names
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var result = await metrics.ReadAsync(query with { Split = MetricsSplit.Project }, http.RequestAborted);
        var pattern = await patterns.ReadAsync(query, parameters.TimeZone, http.RequestAborted);
        var values = result.Values();
        return Json(
            new UserBehavior(
                About(query, result.Known, BehaviorMetrics),
                parameters.Zone ?? "UTC",
                values.ActiveTimeS!.Value,
                values.SessionTimeS!.Value,
                values.IdleRatio,
                values.Sessions!.Value,
                values.Sessions > 0 ? values.SessionTimeS / values.Sessions : null,
                pattern.ActiveDays,
                [
                    .. pattern.Hours.Select(
                        (h, i) =>
                            new HourOfDay(
                                i,
                                h.ActiveSlots * ActiveTime.SlotSeconds,
                                h.Annotations,
                                h.Completed,
                                h.UnknownSlots * ActiveTime.SlotSeconds
                            )
                    ),
                ],
                [
                    .. pattern.Weekdays.Select(
                        (d, i) =>
                            new DayOfWeekWork(
                                Weekdays[i],
                                d.ActiveSlots * ActiveTime.SlotSeconds,
                                d.Annotations,
                                d.Completed
                            )
                    ),
                ],
                await UserStatistics.OfAsync(
                    query.RawUserId ?? query.UserId!,
                    query,
                    result,
                    names,
                    http.RequestAborted
                ),
                new EfficiencyTrend(await ImprovementAsync(parameters, query, metrics, http.RequestAborted))
            )
        );
    }

    /// <summary>
    /// Uses daily buckets, like <c>efficiency-trends</c>. Null if the window is open or has too many days.
    /// </summary>
    static async Task<double?> ImprovementAsync(
        InsightQuery parameters,
        MetricsQuery query,
        MetricsReader metrics,
        CancellationToken cancellationToken
    )
    {
        if (parameters.SplitIntoBuckets("day", ref query) is not null)
            return null;
        var result = await metrics.ReadAsync(query, cancellationToken);
        var days = Enumerable
            .Range(0, query.Edges.Count - 1)
            .SkipLast(parameters.EndsWithUnfinishedBucket ? 1 : 0)
            .Select(i => result.ValuesAt("", i).AnnotationsPerHour)
            .ToList();
        var median = RobustTrend.Percentile([.. days.OfType<double>().Order()], 0.5);
        return median > 0 ? RobustTrend.Slope(days) * (days.Count - 1) / median : null;
    }

    static async Task<Results<JsonHttpResult<OperationPatterns>, Problem>> PatternsAsync(
        [AsParameters] InsightQuery parameters,
        HttpContext http,
        MetricsReader metrics
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var tools = await metrics.ReadAsync(query with { Split = MetricsSplit.Tool }, http.RequestAborted);
        var types = await metrics.ReadAsync(query with { Split = MetricsSplit.AnnotationType }, http.RequestAborted);
        // Only annotation events have an annotation type.
        return Json(
            new OperationPatterns(
                About(query, tools.Known, PatternMetrics),
                PatternsOf(tools, _ => true),
                PatternsOf(types, name => name.Length > 0)
            )
        );
    }

    static async Task<Results<JsonHttpResult<EfficiencyTrends>, Problem>> TrendsAsync(
        [AsParameters] TrendQuery parameters,
        HttpContext http,
        MetricsReader metrics
    )
    {
        if (
            (parameters.Read(out var query) ?? parameters.SplitIntoBuckets(parameters.Bucket ?? "day", ref query)) is
            { } problem
        )
            return problem;
        var result = await metrics.ReadAsync(query, http.RequestAborted);
        var buckets = Enumerable.Range(0, query.Edges.Count - 1).Select(i => result.ValuesAt("", i)).ToList();
        var finished = parameters.EndsWithUnfinishedBucket ? buckets[..^1] : buckets;
        return Json(
            new EfficiencyTrends(
                About(query, result.Known, TrendMetrics),
                parameters.Bucket ?? "day",
                parameters.Zone ?? "UTC",
                "Theil–Sen (Theil 1950, Sen 1968): the median of (value_j − value_i) / (j − i) over all i < j, which is the change per bucket. Buckets without a value are skipped.",
                [.. TrendMetrics.Select(metric => TrendOf(metric, finished))],
                [
                    .. buckets.Select(
                        (f, i) =>
                            new TrendPoint(
                                query.Edges[i],
                                query.Edges[i + 1],
                                f.AnnotationsPerHour,
                                f.TimePerObjectP50Ms,
                                f.SuccessRate,
                                f.ReworkRate
                            )
                    ),
                ]
            )
        );
    }

    static async Task<Results<JsonHttpResult<UserComparison>, Problem>> ComparisonAsync(
        [AsParameters] InsightQuery parameters,
        HttpContext http,
        MemberReader members,
        MemberMetricsReader memberMetrics
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        query = await members.ResolveSpellingAsync(query, http.RequestAborted);
        var visible = query with { ProjectId = query.BoundProjectId };
        var memberships = await members.ReadAsync(visible, null, PeerComparison.ProjectsMax + 1, http.RequestAborted);
        var userProjects = memberships.Select(m => m.ProjectId).ToList();
        var projects = query.ProjectId is null
            ? [.. userProjects.Take(PeerComparison.ProjectsMax)]
            : (List<string>)[query.ProjectId];
        var compared = new List<ProjectComparison>();
        foreach (var project in projects)
        {
            var comparison = new PeerComparison(query.UserId!);
            var others = query with { UserId = null, UserPseudonym = null, ProjectId = project };
            await foreach (var page in memberMetrics.PagesAsync(others, http.RequestAborted))
            foreach (var row in page.Where(r => query.UserPseudonym is null || !query.UserIds.Contains(r.UserId)))
                comparison.Add(row);
            if (query.UserPseudonym is not null)
                await foreach (
                    var page in memberMetrics.PagesAsync(query with { ProjectId = project }, http.RequestAborted)
                )
                foreach (var row in page)
                    comparison.Add(row);
            compared.Add(comparison.ToResult(project));
        }
        return Json(
            new UserComparison(
                About(query, userProjects.Count > 0, MetricCatalog.All),
                "R-7 (Hyndman and Fan 1996) of the members' values",
                "100 × (members with a lower value + half of the members with an equal value, including the user) / members compared",
                compared,
                query.ProjectId is null && userProjects.Count > PeerComparison.ProjectsMax
            )
        );
    }

    static async Task<Results<JsonHttpResult<Recommendations>, Problem>> RecommendationsAsync(
        [AsParameters] InsightQuery parameters,
        HttpContext http,
        MetricsReader metrics
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var result = await metrics.ReadAsync(query, http.RequestAborted);
        var values = result.Values();
        var rules = RecommendationRule.All.Select(r => r.Apply(values)).ToLookup(r => r.Fires);
        return Json(new Recommendations(About(query, result.Known, RuleMetrics), [.. rules[true]], [.. rules[false]]));
    }

    static List<OperationPattern> PatternsOf(MetricsResult result, Func<string, bool> include) =>
        [
            .. from part in result.Parts.Where(include).Order(StringComparer.Ordinal)
            let f = result.ValuesAt(part, 0)
            where f.Events > 0
            select new OperationPattern(
                part.Length == 0 ? null : part,
                f.Events,
                f.AnnotationsCompleted,
                f.TimePerObjectP50Ms,
                f.TimePerObjectMeanMs,
                f.SuccessRate,
                f.SaveSuccessRate,
                f.UndoRate
            ),
        ];

    static Trend TrendOf(MetricDefinition metric, List<MetricValues> buckets)
    {
        var values = buckets.ConvertAll(metric.Of);
        return new Trend(
            metric.Name,
            $"{metric.Unit} for each bucket",
            RobustTrend.Slope(values),
            values.Count(v => v is not null)
        );
    }

    static InsightResponse About(MetricsQuery query, bool known, IReadOnlyList<MetricDefinition> definitions) =>
        new(
            query.RawUserId ?? query.UserId!,
            known,
            query.RawProjectId ?? query.ProjectId,
            ReportWindow.Of(query),
            query.GapSeconds,
            definitions
        );

    static JsonHttpResult<T> Json<T>(T result) => TypedResults.Json(result, ApiJson.Options);
}
