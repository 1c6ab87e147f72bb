using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Efficiency;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.Plans;

/// <summary>The parameters that select the moment of a forecast.</summary>
sealed class ForecastQuery
{
    [FromQuery(Name = "to")]
    [Description(
        "Ignores later work, to show the forecast as it would have been: an RFC 3339 time that is a multiple of 15 "
            + "minutes, or a date (the whole day is included). Default: now."
    )]
    public string? To { get; init; }

    [
        FromQuery(Name = "tz"),
        Description("The IANA time zone for days, such as Asia/Kathmandu. Default: the team's, or UTC.")
    ]
    public string? Zone { get; init; }

    [FromServices]
    public required TimeProvider Clock { get; init; }

    /// <returns>Null if the parameters are valid.</returns>
    internal Problem? Read(out ForecastMoment moment)
    {
        moment = default;
        if (TimeParameters.ReadZone(Zone, out var zone) is { } invalidZone)
            return invalidZone;
        if (TimeParameters.Read(To == "now" ? null : To, "to", TimeLimits.End, out var to, zone) is { } invalidTime)
            return invalidTime;
        // Days that haven't happened yet would count as days without work.
        var now = Clock.GetUtcNow().UtcDateTime;
        var today = Periods.DateOf(to < now ? to : now, zone);
        moment = new ForecastMoment(to < now ? to : WindowTimes.Now(Clock), today, zone);
        return null;
    }
}

readonly record struct ForecastMoment(DateTime Until, DateOnly Today, TimeZoneInfo Zone)
{
    /// <summary>The start of each of the last whole days, and of today.</summary>
    public DateTime[] DayStarts(int wholeDays)
    {
        var (today, zone) = (Today, Zone);
        return [.. Enumerable.Range(-wholeDays, wholeDays + 1).Select(i => TimeBuckets.Begin(today.AddDays(i), zone))];
    }
}

/// <summary>The progress and expected finish date of one project, or of all.</summary>
static class ForecastEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapLazyGet("projects/{project_id}/forecast", GetOneAsync)
            .WithName("GetForecast")
            .AlsoAllows(Scope.Progress)
            .ConfinedBy("project_id")
            .WithSummary("Get a project's progress by day, and its expected finish date with a range")
            .AsReport<ProjectForecast>();
        api.MapLazyGet("stats/projects", GetAllAsync)
            .WithName("GetProjectOverview")
            .AlsoAllows(Scope.Progress)
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("project_id")
            .WithSummary("List all projects with their progress, plan and forecast, late ones first")
            .AsReport<ProjectOverview>();
    }

    static async Task<Results<JsonHttpResult<ProjectForecast>, Problem>> GetOneAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] ForecastQuery query,
        HttpContext http,
        ProgressReader progress,
        OutlookReader outlooks,
        MetricsReader metrics,
        PayableTimeReader payableTime,
        CompletenessCheck completeness
    )
    {
        if ((query.Read(out var moment) ?? IdRules.ReadProjectId(http, ref projectId)) is { } problem)
            return problem;
        var reasons = await completeness.RunAsync(
            CompletenessScope.AsOf(http, projectId, moment.Until),
            http.RequestAborted
        );
        var projects = await progress.ReadAsync(http.Tenant(), projectId, moment, http.RequestAborted);
        var outlook = new ProjectOutlook(projects.Single(), moment.Today);
        var (project, basis) = await outlooks.CorrectAsync(
            http.Tenant(),
            projectId,
            outlook,
            moment,
            http.RequestAborted
        );
        var tasks = await metrics.ReadTaskCompletenessAsync(http.RequestAborted);
        return TypedResults.Json(
            new ProjectForecast(
                moment.Today,
                await WithWorkAsync(project, moment, http, metrics, payableTime),
                outlook.History(),
                basis?.Projection() ?? [],
                tasks.From,
                tasks.To,
                reasons.Count == 0,
                reasons
            ),
            ApiJson.Options
        );
    }

    static async Task<Results<JsonHttpResult<ProjectOverview>, Problem>> GetAllAsync(
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] ForecastQuery query,
        HttpContext http,
        ProgressReader progress,
        OutlookReader outlooks,
        MetricsReader metrics,
        PayableTimeReader payableTime,
        CompletenessCheck completeness
    )
    {
        if ((query.Read(out var moment) ?? IdRules.Check(projectId)) is { } problem)
            return problem;
        var reasons = await completeness.RunAsync(
            CompletenessScope.AsOf(http, projectId, moment.Until),
            http.RequestAborted
        );
        var histories = await progress.ReadAsync(
            http.Tenant(),
            projectId is null ? null : IdText.Normal(projectId),
            moment,
            http.RequestAborted
        );
        var visible = histories
            .Where(history => http.Caller().SeesProject(history.Id))
            .Where(history =>
                projectId is not null
                || !http.Caller().SeesAllProjects
                || !http.Archive().ProjectIds.Contains(history.Id)
            )
            .ToList();
        var projects = (await outlooks.ProgressAsync(http.Tenant(), visible, moment, http.RequestAborted))
            .OrderBy(p => Array.IndexOf(ProjectOutlook.Statuses, p.Status))
            .ThenBy(p => p.Plan.DueDate ?? DateOnly.MaxValue)
            .ThenBy(p => p.ProjectName ?? p.ProjectId, StringComparer.OrdinalIgnoreCase)
            .ThenBy(p => p.ProjectId, StringComparer.Ordinal)
            .ToList();
        for (var i = 0; i < projects.Count; i++)
            projects[i] = await WithWorkAsync(projects[i], moment, http, metrics, payableTime);
        int Count(string status) => projects.Count(p => p.Status == status);
        var counts = new ProjectCounts(
            Count(ProjectOutlook.Late),
            Count(ProjectOutlook.AtRisk),
            Count(ProjectOutlook.Unknown),
            Count(ProjectOutlook.OnTrack),
            Count(ProjectOutlook.NoDeadline),
            Count(ProjectOutlook.Finished)
        );
        var tasks = await metrics.ReadTaskCompletenessAsync(http.RequestAborted);
        return TypedResults.Json(
            new ProjectOverview(moment.Today, counts, projects, tasks.From, tasks.To, reasons.Count == 0, reasons),
            ApiJson.Options
        );
    }

    /// <summary>This reads a project's whole history, so it is skipped if tasks already show the progress.</summary>
    static async Task<ProjectProgress> WithWorkAsync(
        ProjectProgress project,
        ForecastMoment moment,
        HttpContext http,
        MetricsReader metrics,
        PayableTimeReader payableTime
    )
    {
        if (project is { KnownTasks: > 0, Plan.TotalObjects: null })
            return project;
        var query = http.PersonQuery(userId: null, project.ProjectId) with
        {
            Edges = [TimeLimits.Beginning, moment.Until],
            IncludesSessions = false,
            Split = MetricsSplit.User,
        };
        var people = await metrics.ReadAsync(query, http.RequestAborted);
        var (values, pace) = (people.Values(), ObjectPace.PerHour(people.Parts.Select(id => people.Values(id))));
        if (!http.Caller().Scopes.HasFlag(Scope.Figures) || values.HasOnlyCounts())
            return project with
            {
                Work = new(values.AnnotationsCompleted, ActiveTimeS: null, AnnotationsPerHour: null),
            };
        var payable = await payableTime.ReadAsync(query, http.RequestAborted);
        var hours = PayableTime.Hours(people.Parts.Sum(id => payable.SecondsOf(id, 0, people.Values(id))));
        return project with { Work = new(values.AnnotationsCompleted, values.ActiveTimeS, pace, hours) };
    }
}
