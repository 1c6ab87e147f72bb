using System.Text.Json.Serialization;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Efficiency;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Workloads;

/// <summary>The main metrics of a person or a team in one window.</summary>
sealed record Workload(
    long ActiveUsers,
    long ActiveTimeS,
    long TasksSubmitted,
    long TasksJudged,
    long TasksReturned,
    long TasksReviewed,
    long AnnotationsCompleted,
    double? AnnotationsPerHour
)
{
    internal static Workload Of(IEnumerable<PersonWorkload> people)
    {
        var values = people.Select(p => p.Values).ToList();
        return new(
            values.Count(v => v.ActiveTimeS > 0),
            values.Sum(v => (long)v.ActiveTimeS!.Value),
            values.Sum(v => v.TasksSubmitted),
            values.Sum(v => v.TasksJudged),
            values.Sum(v => v.TasksReturned),
            values.Sum(v => v.TasksReviewed),
            values.Sum(v => v.AnnotationsCompleted),
            ObjectPace.PerHour(values)
        );
    }
}

/// <param name="Previous">Null without compare.</param>
/// <param name="ActiveTimeByDateS">The active time for each entry of dates.</param>
sealed record PersonComparison(
    string UserId,
    string? UserName,
    Workload Current,
    Workload? Previous,
    IReadOnlyList<long> ActiveTimeByDateS
)
{
    /// <summary>Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Archived { get; init; }
}

/// <param name="PreviousWindow">Null without compare.</param>
/// <param name="Dates">The first day of each bucket. Empty without bucket.</param>
/// <param name="People">Everyone who worked in either window, with the most active time first.</param>
sealed record PeopleSummary(
    string? ProjectId,
    ReportWindow Window,
    ReportWindow? PreviousWindow,
    IReadOnlyList<DateOnly> Dates,
    Workload Total,
    Workload? PreviousTotal,
    IReadOnlyList<PersonComparison> People,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo,
    string Definitions = MetricDefinitions.Path
);

/// <summary>Everyone's hours and tasks, beside the previous period and day by day.</summary>
static class PeopleSummaryEndpoint
{
    public sealed class SummaryWindow : WindowQuery
    {
        internal override int? DefaultDays => 30;
    }

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/people/summary", GetAsync)
            .WithName("GetPeopleSummary")
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("project_id")
            .WithSummary("List everyone's hours, submissions and reviews, with the previous period and hours by day")
            .AsReport<PeopleSummary>();

    static async Task<Results<JsonHttpResult<PeopleSummary>, Problem>> GetAsync(
        [AsParameters] SummaryWindow parameters,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] TeamFilter team,
        [AllowedValues("previous"), Description("previous adds the same metrics for the period before the window.")]
            string? compare,
        [AllowedValues("day", "week", "month")]
        [Description("day, week (from Monday) or month. Adds each person's active time by bucket.")]
            string? bucket,
        WorkloadReader workloads,
        MetricsReader metrics,
        CancellationToken cancellationToken
    )
    {
        if ((parameters.Read(null, projectId, out var query) ?? team.Check(query)) is { } problem)
            return problem;
        query = await team.ApplyAsync(query);
        if (parameters.SplitIntoBuckets(bucket, ref query) is { } invalidBuckets)
            return invalidBuckets;
        MetricsQuery? previousQuery = null;
        if (compare is not null)
        {
            if ((query.Edges[^1] - query.Edges[0]).TotalDays > TimeParameters.MaxDays)
                return Problem.InvalidParameter(
                    "compare",
                    $"requires a window of at most {TimeParameters.MaxDays} days."
                );
            var before = Periods.Previous((query.Edges[0], query.Edges[^1]), parameters.Period, parameters.TimeZone);
            previousQuery = query with { Edges = [before.From, before.To] };
        }

        var current = await workloads.ReadAsync(query, cancellationToken);
        var previous = previousQuery is null ? null : await workloads.ReadAsync(previousQuery, cancellationToken);
        var tasks = await metrics.ReadTaskCompletenessAsync(cancellationToken);
        var starts = query.Edges.Take(bucket is null ? 0 : query.Edges.Count - 1).ToList();
        return TypedResults.Json(
            new PeopleSummary(
                projectId,
                ReportWindow.Of(query),
                previousQuery is null ? null : ReportWindow.Of(previousQuery),
                [.. starts.Select(start => Periods.DateOf(start, parameters.TimeZone))],
                Workload.Of(current),
                previous is null ? null : Workload.Of(previous),
                Compare(current, previous, starts.Count, parameters.Http.Archive()),
                tasks.From,
                tasks.To
            ),
            ApiJson.Options
        );
    }

    static List<PersonComparison> Compare(
        List<PersonWorkload> current,
        List<PersonWorkload>? previous,
        int buckets,
        Archive archive
    )
    {
        var (now, before) = (current.ToLookup(p => p.UserId), previous?.ToLookup(p => p.UserId));
        return
        [
            .. current
                .UnionBy(previous ?? [], p => p.UserId)
                .Select(p => new PersonComparison(
                    p.UserId,
                    p.UserName,
                    Workload.Of(now[p.UserId]),
                    before is null ? null : Workload.Of(before[p.UserId]),
                    now.Contains(p.UserId) ? p.ActiveSeconds[..buckets] : new long[buckets]
                )
                {
                    Archived = archive.UserIds.Contains(p.UserId),
                })
                .OrderByDescending(p => p.Current.ActiveTimeS),
        ];
    }
}
