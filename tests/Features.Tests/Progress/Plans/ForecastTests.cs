using System.Globalization;
using System.Text.Json;
using Pipeline.Features.Progress.Plans;
using Pipeline.Metrics;
using Pipeline.Support.Http;
using static Pipeline.Metrics.TaskPhase;

namespace Pipeline.Features.Tests.Progress.Plans;

/// <summary>Most projects finish ten tasks on each weekday from Monday, 3 March 2025, to Friday, 14 March.</summary>
public sealed class ForecastTests
{
    const string AsOfSunday = "to=2025-03-16";

    static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    static readonly int[] Weekdays = [3, 4, 5, 6, 7, 10, 11, 12, 13, 14];

    /// <summary>Even a steady team can change, so only a deadline that has passed is certain.</summary>
    [Theory]
    [InlineData("2025-03-25", "on_track", 0.9, 10)]
    [InlineData("2025-03-21", "late", 0.1, 14)]
    [InlineData("2025-03-16", "late", 0.0, null)]
    [InlineData(null, "no_deadline", null, null)]
    public async Task A_steady_teams_finish_date_follows_from_its_pace_on_working_days(
        string? due,
        string status,
        double? chance,
        int? needed
    )
    {
        var id = $"steady/{due}";
        await WorkAsync(id, null, Submitted, Accepted);
        await MoveAsync(id, "2025-03-14T15:00Z", 3, null, Submitted);
        await MoveAsync(id, "2025-03-17T00:00Z", 50, null, Accepted);
        await PlanAsync(id, 170, due);

        var (today, project, history, projection, _, _, _, _) = await GetAsync(id, AsOfSunday);
        Assert.Equal((March(17), status, "accepted"), (today, project.Status, project.DoneWhen));
        Assert.Equal((170, 100, 70, 3), (project.Total, project.Done, project.Left, project.WaitingForReview));
        Assert.Equal((10, needed, 10), (project.Pace!.PerDay, project.Pace.NeededPerDay, project.Pace.WorkingDays));
        Assert.Equal(["monday", "tuesday", "wednesday", "thursday", "friday"], project.Pace.Weekdays);
        Assert.Equal(new Forecast("ok", March(25), March(25), March(25), chance), project.Forecast);
        Assert.Equal((new PastDay(March(2), 0), new PastDay(March(17), 100)), (history[0], history[^1]));
        Assert.Equal([110, 120, 130, 140, 150, 150, 150, 160, 170], projection.Select(day => day.DoneP50));
    }

    [Fact]
    public async Task Todays_work_counts_as_done_but_is_not_part_of_the_pace()
    {
        await WorkAsync("today", null, Accepted);
        await MoveAsync("today", "2025-03-17T08:00Z", 4, null, Accepted);
        await PlanAsync("today", 121, null);
        var project = (await GetAsync("today", "to=2025-03-17T09:00:00Z")).Project;
        // Six more on Monday and ten on Tuesday leave one task for Wednesday.
        Assert.Equal((104, 10, March(19)), (project.Done, project.Pace!.PerDay, project.Forecast.FinishP50));
    }

    [Fact]
    public async Task Without_reviews_submitted_tasks_are_done_and_imports_and_deletions_do_not_change_the_pace()
    {
        await WorkAsync("unreviewed", null, InWork, Submitted);
        await MoveAsync("unreviewed", "2025-03-05T09:00Z", 500, null, Submitted, "label-studio:nobody");
        await MoveAsync("unreviewed", "2025-03-12T09:00Z", 8, Submitted, Deleted);
        var project = (await GetAsync("unreviewed", AsOfSunday)).Project;
        Assert.Equal(("submitted", 592, 592), (project.DoneWhen, project.Done, project.KnownTasks));
        Assert.Equal((10, null), (project.Pace!.PerDay, project.WaitingForReview));
        Assert.Equal((null, null, new Forecast("no_total")), (project.Total, project.Left, project.Forecast));
    }

    [Theory]
    [InlineData(null, 1, 99)]
    [InlineData("submitted", 100, null)]
    public async Task A_plan_can_count_submitted_tasks_although_some_are_reviewed(string? rule, int done, int? waiting)
    {
        var id = $"sampled {rule}".Trim();
        await WorkAsync(id, null, Submitted);
        await MoveAsync(id, "2025-03-14T15:00Z", 1, Submitted, Accepted);
        await PlanTests.SendAsync(HttpMethod.Put, id, JsonSerializer.Serialize(new Plan(100, null, rule), Json));
        var project = (await GetAsync(id, AsOfSunday)).Project;
        Assert.Equal((rule ?? "accepted", done, waiting), (project.DoneWhen, project.Done, project.WaitingForReview));
    }

    [Theory]
    [InlineData("2025-03-05", "2025-03-25")]
    [InlineData("2025-03-17", "2025-03-26")]
    public async Task Imported_tasks_count_as_done_but_do_not_change_the_pace(string day, string finish)
    {
        var id = $"import {day}";
        await WorkAsync(id, null, Accepted);
        await MoveAsync(id, $"{day}T08:00Z", 2000, null, Accepted);
        await PlanAsync(id, 2170, finish);
        var project = (await GetAsync(id, "to=2025-03-17T09:00:00Z")).Project;
        Assert.Equal((2100, 10, 10), (project.Done, project.Pace!.PerDay, project.Pace.NeededPerDay));
        Assert.Equal(project.Plan.DueDate, project.Forecast.FinishP50);
    }

    [Theory]
    [InlineData(new[] { 1, 2, 8, 9, 15, 16 }, 29, "saturday sunday")]
    [InlineData(new[] { 3, 10, 17, 24 }, 45, "monday")]
    public async Task A_team_can_work_on_weekends_or_once_a_week(int[] days, int finish, string weekdays)
    {
        foreach (var day in days)
            await MoveAsync(weekdays, $"2025-03-{day:00}T12:00Z", 10, null, Accepted);
        await PlanAsync(weekdays, (10 * days.Length) + 30, null);
        var project = (await GetAsync(weekdays, $"to=2025-03-{days[^1] + 1}")).Project;
        Assert.Equal(
            (weekdays, March(1).AddDays(finish - 1)),
            (string.Join(' ', project.Pace!.Weekdays), project.Forecast.FinishP50)
        );
    }

    [Fact]
    public async Task Without_a_plan_the_total_is_the_created_tasks_and_a_reopened_task_counts_as_remaining()
    {
        await MoveAsync("created", "2025-03-01T09:00Z", 130, null, ToDo);
        await WorkAsync("created", ToDo, Skipped);
        await MoveAsync("created", "2025-03-15T09:00Z", 2, Skipped, ToDo);
        await SqlAsync(
            """
            INSERT INTO rev_1.task_steps (tenant, project_id, task_id, occurred_at, event_id, action, tool)
            VALUES ('default', 'created', '1', '2025-03-01T09:00Z', gen_random_uuid(), 1, '')
            """
        );
        var project = (await GetAsync("created", AsOfSunday)).Project;
        Assert.Equal((130, 98, 32), (project.Total, project.Done, project.Left));
        Assert.Equal(March(20), project.Forecast.FinishP50);
    }

    [Theory]
    [InlineData(200, "2025-03-01", "too_little_history", "unknown")]
    [InlineData(200, "2025-03-08", "too_little_history", "unknown")]
    [InlineData(200, "2025-03-09", "ok", "on_track")]
    [InlineData(200, "2025-03-27", "ok", "on_track")]
    [InlineData(200, "2025-03-28", "no_progress", "at_risk")]
    [InlineData(200, "2025-12-31", "no_progress", "late")]
    [InlineData(90, "2025-12-31", "nothing_left", "finished")]
    public async Task The_forecast_code_explains_a_missing_finish_date(int total, string to, string code, string status)
    {
        var id = $"code {total} {to}";
        await WorkAsync(id, null, Accepted);
        await PlanAsync(id, total, "2025-12-31");
        var project = (await GetAsync(id, $"to={to}")).Project;
        Assert.Equal((code, status), (project.Forecast.Code, project.Status));
        Assert.Equal(code == "ok", project.Forecast.FinishP50 is not null);
    }

    [Theory]
    [InlineData("UTC", 3, 3)]
    [InlineData("Asia/Kathmandu", 0, 3)]
    [InlineData("America/New_York", 3, 3)]
    [InlineData("Europe/Berlin", 1, 3)]
    public async Task Days_follow_the_requested_time_zone(string zone, int bySunday, int byMonday)
    {
        // In Berlin, Sunday has 23 hours and ends at 22:00 UTC. In Kathmandu it ends at 18:15 UTC.
        await MoveAsync(zone, "2025-03-01T12:00Z", 3, null, InWork);
        await MoveAsync(zone, "2025-03-30T18:15Z", 1, InWork, Accepted);
        await MoveAsync(zone, "2025-03-30T22:00Z", 2, InWork, Accepted);
        var done = (await GetAsync(zone, $"to=2025-03-31&tz={zone}")).History.ToDictionary(d => d.Date, d => d.Done);
        Assert.Equal((0, bySunday, byMonday), (done[March(29)], done[March(30)], done[March(31)]));
    }

    [Fact]
    public async Task The_overview_lists_late_projects_first_with_the_same_numbers_as_each_forecast()
    {
        string[] ids = ["listed z", "listed y", "listed x"];
        foreach (var (id, due) in ids.Zip(["2025-03-20", "2025-06-30"]))
        {
            foreach (var day in Weekdays)
                await MoveAsync(id, $"2025-03-{day:00}T12:00Z", day, null, Accepted);
            await PlanAsync(id, 300, due);
        }
        await PlanAsync("listed x", 10, null);

        var host = await StatisticsHost.GetAsync();
        var overview = (await host.GetAsync($"/api/v1/stats/projects?{AsOfSunday}")).Json.Deserialize<ProjectOverview>(
            Json
        )!;
        var listed = overview.Projects.Where(p => ids.Contains(p.ProjectId)).ToList();
        Assert.Equal(ids, listed.Select(p => p.ProjectId));
        Assert.Equal(["late", "on_track", "no_deadline"], listed.Select(p => p.Status));
        Assert.Equal(overview.Projects.Count(p => p.Status == "late"), overview.Counts.Late);
        foreach (var project in listed)
            Assert.Equivalent(project, (await GetAsync(project.ProjectId, AsOfSunday)).Project, strict: true);

        var (_, late, _, projection, _, _, _, _) = await GetAsync("listed z", AsOfSunday);
        Assert.True(late.Forecast.FinishP10 < late.Forecast.FinishP90);
        Assert.Equal(late.Forecast.FinishP50, projection.First(day => day.DoneP50 == 300).Date);
        Assert.Equal(late.Forecast.FinishP90, projection[^1].Date);
        Assert.True(projection[7].DoneP10 < projection[7].DoneP50 && projection[7].DoneP50 < projection[7].DoneP90);
    }

    [Fact]
    public async Task A_goal_that_would_take_centuries_is_late_and_a_future_end_time_means_now()
    {
        await WorkAsync("endless", null, Accepted);
        await PlanAsync("endless", 1_000_000_000, "2030-01-01");
        var (_, project, _, projection, _, _, _, _) = await GetAsync("endless", AsOfSunday);
        Assert.Equal(("late", 2125, 182), (project.Status, project.Forecast.FinishP50!.Value.Year, projection.Count));

        var today = (await GetAsync("endless", "to=9999-12-31")).Today;
        Assert.InRange(DateOnly.FromDateTime(DateTime.UtcNow).DayNumber - today.DayNumber, 0, 1);
        Assert.Empty((await GetAsync("endless", "to=0001-01-01&tz=America/New_York")).History);
    }

    static DateOnly March(int day) => new(2025, 3, day);

    static async Task<ProjectForecast> GetAsync(string project, string query)
    {
        var host = await StatisticsHost.GetAsync();
        var response = await host.GetAsync($"/api/v1/projects/{Uri.EscapeDataString(project)}/forecast?{query}");
        Assert.True(response.Status == 200, response.Text);
        return response.Json.Deserialize<ProjectForecast>(Json)!;
    }

    static async Task PlanAsync(string project, int total, string? due)
    {
        var plan = new Plan(total, due is null ? null : DateOnly.Parse(due, CultureInfo.InvariantCulture));
        Assert.Equal(
            200,
            (await PlanTests.SendAsync(HttpMethod.Put, project, JsonSerializer.Serialize(plan, Json))).Status
        );
    }

    /// <summary>On each weekday, ten tasks go through these states.</summary>
    static async Task WorkAsync(string project, params TaskPhase?[] states)
    {
        foreach (var day in Weekdays)
        foreach (var (before, after) in states.Zip(states.Skip(1)))
            await MoveAsync(project, $"2025-03-{day:00}T12:00Z", 10, before, after!.Value);
    }

    /// <summary>Stores rows like those that Processors writes.</summary>
    static Task MoveAsync(string project, string at, int tasks, TaskPhase? from, TaskPhase to, string user = "ann") =>
        SqlAsync(
            """
            WITH old_states AS (
                DELETE FROM rev_1.task_states WHERE project_id = $1 AND task_id IN (
                    SELECT task_id FROM rev_1.task_states WHERE project_id = $1 AND state = $3 LIMIT $6)
            ), new_states AS (
                INSERT INTO rev_1.task_states (tenant, project_id, task_id, since, state, annotated_s, reviewed_s)
                SELECT 'default', $1, gen_random_uuid(), $2::text::timestamptz, $4, 0, 0 FROM generate_series(1, $6)
            )
            INSERT INTO rev_1.task_moves (tenant, project_id, task_id, n, at, before, state, user_id)
            SELECT 'default', $1, gen_random_uuid(), 0, $2::text::timestamptz, nullif($3, 0), $4, $5
            FROM generate_series(1, $6)
            """,
            project,
            at,
            (int?)from ?? 0,
            (int)to,
            user,
            tasks
        );

    static async Task SqlAsync(string sql, params object[] values) =>
        await (await StatisticsHost.GetAsync()).Database!.RowsAsync(sql, _ => 0, values);
}
