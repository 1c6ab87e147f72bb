using System.Text.Json.Serialization;
using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Exports;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Workloads;

/// <summary>One user's metrics over all selected projects. Overlapping time is counted once.</summary>
sealed record Person(string UserId, string? UserName, [property: JsonIgnore] MetricValues Values)
    : MetricValues(Values);

/// <param name="Sort">The sort column: a metric, user_id or user_name.</param>
/// <param name="Count">The number of users with activity in the window.</param>
/// <param name="Total">The total of all users, including those on other pages.</param>
/// <param name="TasksCompleteFrom">Null if the task metrics are complete.</param>
sealed record PeopleTable(
    string? ProjectId,
    string? ProjectName,
    ReportWindow Window,
    string Sort,
    string Order,
    int Count,
    MetricValues Total,
    IReadOnlyList<Person> People,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo,
    string Definitions = MetricDefinitions.Path
);

/// <summary>A table of all users with their metrics, for one project or for all.</summary>
static class PeopleEndpoints
{
    const int PageDefault = 100,
        PageMax = 1000,
        OffsetMax = 1_000_000;

    const string UserId = "user_id",
        UserName = "user_name";

    /// <summary>The default columns of a file: what a team lead looks at first.</summary>
    static readonly string[] DefaultColumns =
    [
        "active_time_s",
        "tasks_submitted",
        "tasks_skipped",
        "tasks_accepted",
        "tasks_fixed",
        "tasks_returned",
        "acceptance_rate",
        "tasks_judged",
        "task_time_p50_s",
        "annotations_completed",
        "annotations_per_hour",
    ];

    public static void MapWorkloads(this IEndpointRouteBuilder api)
    {
        api.MapLazyGet("stats/people", GetAsync)
            .WithName("GetPeople")
            .ConfinedBy("project_id")
            .WithSummary("List all users with their hours, tasks, reviews and times, sorted by any column")
            .AsReport<PeopleTable>("text/csv");
        PeopleSummaryEndpoint.Map(api);
        TimesheetEndpoint.Map(api);
        TimesheetSummaryEndpoint.Map(api);
        DirectoryEndpoints.Map(api);
    }

    static async Task<Results<JsonHttpResult<PeopleTable>, TableStream, Problem>> GetAsync(
        [AsParameters] FilteredQuery parameters,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] TeamFilter team,
        [Description("The sort column: any metric, user_id or user_name. Default active_time_s.")] string? sort,
        [AllowedValues("desc", "asc")]
        [Description("desc or asc. Default: desc for metrics, asc for ids and names. Null values come last.")]
            string? order,
        [Range(1, PageMax), Description("The page size, 1 to 1000. Default 100. CSV and XLSX files contain all users.")]
            int? limit,
        [Range(0, OffsetMax), Description("The number of users to skip. Default 0.")] int? offset,
        [Description("The metrics in a CSV or XLSX file, separated by commas. Default: hours, tasks and reviews.")]
            string? columns,
        [AsParameters] TableFormat format,
        HttpContext http,
        PeopleMetricsReader people,
        NameStore names
    )
    {
        if ((parameters.Read(null, projectId, out var query) ?? team.Check(query)) is { } problem)
            return problem;
        query = await team.ApplyAsync(query);
        sort ??= query.IncludesTime ? "active_time_s" : "annotations_completed";
        if (ReadSort(query, sort, out var sortMetric) is { } invalidSort)
            return invalidSort;
        order ??= sortMetric is null ? "asc" : "desc";
        if (ReadMetrics("columns", columns ?? string.Join(',', DefaultColumns), out var chosen) is { } invalidColumns)
            return invalidColumns;
        IReadOnlyList<TableColumn> table = [new(UserId), new(UserName), .. chosen.Select(c => c.ToColumn())];
        var (rows, total, tasks) = await ReadAsync(people, query, http.RequestAborted);
        var sorted = Sort(rows, sort, sortMetric, order == "desc");
        if (!format.IsJson)
            return await format.StreamAsync(
                "people",
                table,
                new[]
                {
                    sorted.Select(r =>
                        (IReadOnlyList<object?>)[r.UserId, r.UserName, .. chosen.Select(c => c.ValueOf(r.Values))]
                    ),
                }.ToAsyncEnumerable()
            );
        return TypedResults.Json(
            new PeopleTable(
                projectId,
                query.ProjectId is null
                    ? null
                    : await names.ReadAsync(query.Tenant, NamedKind.Project, query.ProjectId, http.RequestAborted),
                ReportWindow.Of(query),
                sort,
                order,
                rows.Count,
                total,
                [
                    .. sorted
                        .Skip(offset ?? 0)
                        .Take(limit ?? PageDefault)
                        .Select(r => new Person(r.UserId, r.UserName, r.Values)),
                ],
                tasks.From,
                tasks.To
            ),
            ApiJson.Options
        );
    }

    /// <param name="metric">Null if the sort column is the id or the name.</param>
    static Problem? ReadSort(MetricsQuery query, string sort, out MetricDefinition? metric)
    {
        metric = null;
        if (sort is UserId or UserName)
            return null;
        if (ReadMetrics("sort", sort, out var metrics) is { } unknown)
            return unknown;
        if (metrics.Count != 1)
            return Problem.InvalidParameter("sort", "must name exactly one column.");
        metric = metrics[0];
        return metric.NeedsTime && !query.IncludesTime
            ? Problem.InvalidParameter(
                "sort",
                $"can't be {metric.Name}: time-based metrics aren't available with tool or annotation_type."
            )
            : null;
    }

    static async Task<(List<PersonRow> Rows, MetricValues Total, TaskCompleteness Tasks)> ReadAsync(
        PeopleMetricsReader people,
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        var rows = new List<PersonRow>();
        var work = new WorkSums();
        TimeSums? time = query.IncludesTime ? default(TimeSums) : null;
        var tasks = new TaskCompleteness(null, null);
        await foreach (var page in people.PagesAsync(query, cancellationToken))
        {
            rows.AddRange(page.Rows.Where(r => r.Values.Events > 0 || r.Values.SessionTimeS > 0));
            work.Add(page.Work);
            time += page.Time;
            tasks = page.Tasks;
        }
        return (rows, new MetricValues(work, time), tasks);
    }

    static IEnumerable<PersonRow> Sort(List<PersonRow> rows, string by, MetricDefinition? metric, bool isDescending)
    {
        if (metric is null)
        {
            // Ignores case, and sorts a user without a name by id.
            var sorted = rows.OrderBy(
                r => by == UserName ? r.UserName ?? r.UserId : r.UserId,
                StringComparer.OrdinalIgnoreCase
            );
            return isDescending ? sorted.Reverse() : sorted;
        }
        var nullsLast = rows.OrderBy(r => metric.Of(r.Values) is null);
        return isDescending
            ? nullsLast.ThenByDescending(r => metric.Of(r.Values))
            : nullsLast.ThenBy(r => metric.Of(r.Values));
    }

    static Problem? ReadMetrics(string parameter, string names, out List<MetricDefinition> columns)
    {
        columns = [];
        foreach (var name in names.Split(',', StringSplitOptions.TrimEntries))
        {
            if (MetricCatalog.Find(name) is not { } column)
                return Problem.InvalidParameter(
                    parameter,
                    $"contains the unknown metric {NearNames.Shown(name)}. Did you mean {string.Join(", ", MetricCatalog.Nearest(name))}? {MetricDefinitions.Path} lists all metrics."
                );
            columns.Add(column);
        }
        return null;
    }
}
