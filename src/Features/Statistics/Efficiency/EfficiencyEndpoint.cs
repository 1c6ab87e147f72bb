using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Efficiency;

/// <summary>How fast people and their tools work, beside the previous period and over time.</summary>
static class EfficiencyEndpoint
{
    const int GroupsMax = 100;

    public sealed class EfficiencyQuery : FilteredQuery
    {
        internal override int? DefaultDays => 30;
    }

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/efficiency", GetAsync)
            .WithName("GetEfficiency")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Get efficiency and tool performance, with the previous period and over time")
            .AsReport<EfficiencyReport>();

    static async Task<Results<JsonHttpResult<EfficiencyReport>, Problem>> GetAsync(
        [AsParameters] EfficiencyQuery parameters,
        [FromQuery(Name = "user_id"), Description("Include only this user.")] string? userId,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AllowedValues("day", "week", "month"), Description("Adds a series by day, week (from Monday) or month.")]
            string? bucket,
        [FromQuery(Name = "group_by"), AllowedValues("tool", "annotation_type")]
        [Description("tool or annotation_type. Adds the values of the 100 groups with the most events.")]
            string? groupBy,
        EfficiencyReader reader,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        if (parameters.SplitIntoBuckets(bucket, ref query) is { } invalidBuckets)
            return invalidBuckets;
        var before = Periods.PreviousQuery(query, parameters.Period, parameters.TimeZone);

        var split = groupBy switch
        {
            null => MetricsSplit.None,
            "tool" => MetricsSplit.Tool,
            _ => MetricsSplit.AnnotationType,
        };
        MetricsQuery[] periods = before is null ? [query] : [query, before];
        var sums = await Task.WhenAll(periods.Select(period => reader.ReadAsync(period, split, cancellationToken)));
        var (current, previous) = (sums[0], sums.ElementAtOrDefault(1));
        var (groups, omitted) = groupBy is null ? ([], 0) : LargestGroups(current.Groups, previous?.Groups, split);
        var starts = query.Edges.Take(bucket is null ? 0 : query.Edges.Count - 1).ToList();
        return TypedResults.Json(
            new EfficiencyReport(
                ReportWindow.Of(query),
                before is null ? null : ReportWindow.Of(before),
                current.Total(),
                previous?.Total(),
                [.. starts.Select(start => Periods.DateOf(start, parameters.TimeZone))],
                current.Series(starts.Count),
                groups,
                omitted,
                await reader.ReadEarlierWorkAsync(query, cancellationToken)
            ),
            ApiJson.Options
        );
    }

    static (List<EfficiencyGroup> Groups, int Omitted) LargestGroups(
        MetricsResult current,
        MetricsResult? previous,
        MetricsSplit split
    )
    {
        var all = current
            .Work.Keys.Select(key => key.Part)
            .Distinct()
            .Select(name => (Name: name, Work: current.SumByPart(name)))
            .Where(group => split == MetricsSplit.Tool || group.Work.Annotations > 0)
            .ToList();
        var groups = all.OrderByDescending(group => group.Work.Events)
            .ThenBy(group => group.Name, StringComparer.Ordinal)
            .Take(GroupsMax)
            .Select(group => new EfficiencyGroup(
                group.Name,
                EfficiencyValues.Of(group.Work),
                previous is null ? null : EfficiencyValues.Of(previous.SumByPart(group.Name))
            ))
            .ToList();
        return (groups, all.Count - groups.Count);
    }
}
