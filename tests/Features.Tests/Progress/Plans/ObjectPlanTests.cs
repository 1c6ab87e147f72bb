using Microsoft.Extensions.Time.Testing;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Tests.Progress.Attention;
using Pipeline.Sinks.Postgres;
using static Pipeline.Features.Tests.Progress.Attention.SteadyTeam;

namespace Pipeline.Features.Tests.Progress.Plans;

/// <summary>Four people complete 40 objects on each weekday from 3 to 14 March 2025, and report no tasks.</summary>
[Slow]
public sealed class ObjectPlanTests(AttentionStore store) : IClassFixture<AttentionStore>
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static IEnumerable<PlainEvent> Boxes => Work(14).Where(e => e.Is("submit")).Select(e => Box(e.Timestamp, e.UserId));

    [Theory]
    [InlineData("UTC", 45)]
    [InlineData("Pacific/Kiritimati", 21)]
    public async Task All_objects_that_people_completed_count_as_done_and_the_recent_ones_set_the_pace(
        string zone,
        int doneByMonday
    )
    {
        var team = await store.AddTeamAsync([
            .. Boxes,
            .. Repeat(5, _ => Box(March(-200), "ann")),
            .. Repeat(30, _ => Box(March(12, 9), "cvat:nobody")),
            Box(March(12, 9), "ann") with
            {
                ProjectId = "fields",
            },
            Box(March(18), "ann"),
        ]);
        Assert.True((await OutlookAsync(team, zone)).Progress() is { Unit: "tasks", Done: 0, Pace: null });

        await store.PlanAsync(team, "streets", new(TotalObjects: 600));
        var outlook = await OutlookAsync(team, zone);
        var project = outlook.Progress();
        Assert.Equal(("objects", 600, 405, 195), (project.Unit, project.Total, project.Done, project.Left));
        Assert.Equal(400, project.Pace!.PerDay * project.Pace.WorkingDays, 1e-9);
        Assert.Contains(new PastDay(new(2025, 3, 3), doneByMonday), outlook.History());
    }

    [Fact]
    public async Task Grafana_gets_the_same_forecast_with_its_unit()
    {
        var team = await store.AddTeamAsync(Boxes);
        await store.PlanAsync(team, "streets", new(DueDate: new(2025, 3, 21), TotalObjects: 640));
        await new StoredForecasts(store.Database, new FakeTimeProvider(March(17))).RefreshAsync(team, Cancellation);

        Assert.Equal(
            [440, 480, 520, 560, 600, 600, 600, 640],
            (await OutlookAsync(team)).Projection().Select(day => day.DoneP50)
        );
        const string Sql =
            "SELECT unit, status, done, per_day, finish_p50::text FROM pipeline.panel_finish_forecasts WHERE tenant = $1";
        Assert.Equal(
            ("objects", "late", 400, 40, "2025-03-24"),
            await store.Database.Command(Sql, team).SingleAsync<(string, string, long, double, string)>(Cancellation)
        );
    }

    [Fact]
    public async Task A_project_is_a_silent_source_until_it_reaches_its_object_total_even_if_no_task_is_left()
    {
        var team = await store.AddTeamAsync([
            .. Boxes,
            Status(March(3, 9), "ann", "create", "only"),
            Status(March(3, 10), "ann", "submit", "only"),
        ]);

        await store.PlanAsync(team, "streets", new(TotalObjects: 401));
        Assert.Equal("silent_source", Assert.Single((await store.FindAsync(team, March(19))).Items).Kind);
        await store.PlanAsync(team, "streets", new(TotalObjects: 400));
        Assert.Empty((await store.FindAsync(team, March(19))).Items);
        Assert.Equal("finished", (await OutlookAsync(team)).Progress().Status);
    }

    static PlainEvent Box(DateTime at, string user) =>
        new(
            "annotation",
            at,
            user,
            "streets",
            "editor",
            new()
            {
                ["type"] = "create",
                ["annotationType"] = "box",
                ["duration"] = 1000,
                ["success"] = true,
            }
        );

    async Task<ProjectOutlook> OutlookAsync(string team, string? zone = null)
    {
        Assert.Null(new ForecastQuery { Zone = zone, Clock = new FakeTimeProvider(March(17)) }.Read(out var moment));
        var reader = new ProgressReader(store.Database);
        var histories = await reader.ReadAsync(team, "streets", moment, Cancellation);
        return new ProjectOutlook(histories.Single(), moment.Today);
    }
}
