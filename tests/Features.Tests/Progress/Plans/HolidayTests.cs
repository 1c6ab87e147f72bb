using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Features.People.Calendar;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Tests.Progress.Attention;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using static Pipeline.Features.Tests.Progress.Attention.SteadyTeam;

namespace Pipeline.Features.Tests.Progress.Plans;

[Slow]
public sealed class HolidayTests(AttentionStore store) : IClassFixture<AttentionStore>
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_Christmas_break_makes_a_project_late_and_is_not_reported_as_a_silent_source()
    {
        var now = new DateTime(2026, 12, 28, 6, 0, 0, DateTimeKind.Utc);
        var team = await store.AddTeamAsync(
            from day in Enumerable.Range(1, 23)
            let at = now.AddDays(day - 28)
            where at.DayOfWeek is not (DayOfWeek.Saturday or DayOfWeek.Sunday)
            from n in Enumerable.Range(0, 24)
            select Status(at, $"user-{n % 3}", "submit", $"{day}-{n}")
        );
        await store.PlanAsync(team, "streets", new((17 * 24) + 88, new(2027, 1, 4)));
        // Without the calendar, two days without work lower the last week's pace and widen the range.
        Assert.Equal("at_risk", (await ForecastAsync(team, now)).Status);
        Assert.Equal(["silent_source"], await KindsAsync(team, now));

        await SetAsync(team, new SpecialDays(new(2026, 12, 24), new(2027, 1, 3)));
        var project = await ForecastAsync(team, now);
        Assert.Equal(("late", new DateOnly(2027, 1, 7)), (project.Status, project.Forecast.FinishP50));
        Assert.Equal((24, 88), (project.Pace!.PerDay, project.Pace.NeededPerDay));
        for (var day = -4; day <= 7; day++)
            Assert.Empty(await KindsAsync(team, now.AddDays(day)));
        Assert.Equal(["silent_source"], await KindsAsync(team, now.AddDays(8)));
    }

    [Fact]
    public async Task A_day_off_is_not_reported_as_unusually_quiet()
    {
        var team = await store.AddTeamAsync(Work().Where(e => e.Timestamp.Day != 25));
        Assert.Equal(["unusual_day"], await KindsAsync(team, March(27)));

        await SetAsync(team, Days(25, 25));
        Assert.Empty(await KindsAsync(team, March(27)));
        await CalendarTable.WriteAsync(store.Database, team, new(null, ["monday", "wednesday"], []), Cancellation);
        Assert.Empty(await KindsAsync(team, March(27)));
    }

    [Fact]
    public async Task Silence_on_an_extra_working_day_is_reported()
    {
        var team = await store.AddTeamAsync(Work(lastDay: 14));
        Assert.Empty(await KindsAsync(team, March(16)));

        await SetAsync(team, Days(15, 15) with { IsWorking = true });
        Assert.Equal(["silent_source"], await KindsAsync(team, March(16)));
    }

    [Fact]
    public async Task Tasks_do_not_age_on_days_off()
    {
        var team = await store.AddTeamAsync([
            .. Work(lastDay: 14),
            .. Repeat(40, n => Status(March(14, 12), "ann", "submit", $"waits-{n}")),
            .. Repeat(3, n => Status(March(14, 12), "ann", "start", $"open-{n}")),
        ]);
        Assert.Equal(["silent_source", "review_backlog", "stuck_tasks"], await KindsAsync(team, March(23)));

        await SetAsync(team, Days(15, 18), Days(19, 23));
        Assert.Empty(await KindsAsync(team, March(23)));
        Assert.DoesNotContain("review_backlog", await KindsAsync(team, March(26, 11)));
        Assert.Contains("review_backlog", await KindsAsync(team, March(26, 13)));
    }

    [Fact]
    public async Task The_worker_stores_the_same_forecast_as_the_API_in_the_teams_time_zone()
    {
        const string zone = "Pacific/Honolulu";
        var team = await store.AddTeamAsync(Work(lastDay: 19));
        await CalendarTable.WriteAsync(store.Database, team, new(zone, null, [Days(20, 40)]), Cancellation);
        await store.PlanAsync(team, "streets", new(1500, new(2025, 5, 14)));
        await store.PlanAsync(team, "typo", new(1));
        var clock = new FakeTimeProvider(March(38));
        var forecasts = new StoredForecasts(store.Database, clock);
        var query = $"FROM pipeline.panel_finish_forecasts WHERE tenant = '{team}'";
        Task<long> CountAsync() => store.Database.Command($"SELECT count(*) {query}").SingleAsync<long>(Cancellation);

        using var worker = new ForecastWorker(
            forecasts,
            SchemaReady.Completed,
            clock,
            NullLogger<ForecastWorker>.Instance
        );
        await worker.StartAsync(Cancellation);
        await Until.TrueAsync("both forecasts are stored", TimeSpan.FromSeconds(60), async () =>
            await CountAsync() == 2
        );
        await worker.StopAsync(Cancellation);
        Assert.DoesNotContain(team, await forecasts.FindOutdatedAsync(TimeSpan.FromMinutes(1), Cancellation));
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains(team, await forecasts.FindOutdatedAsync(TimeSpan.FromMinutes(1), Cancellation));

        await new PlanStore(store.Database).RemoveAsync(team, "typo", Cancellation);
        await Task.WhenAll(forecasts.RefreshAsync(team, Cancellation), forecasts.RefreshAsync(team, Cancellation));
        var expected = await ForecastAsync(team, March(38), zone);
        Assert.Equal("ok", expected.Forecast.Code);
        Assert.Equal(
            expected.Forecast,
            await store
                .Database.Command($"SELECT code, finish_p10, finish_p50, finish_p90, on_time_chance {query}")
                .SingleAsync<Forecast>(Cancellation)
        );
        Assert.Equal(
            (expected.Status, expected.Done, 1500, expected.Pace!.PerDay, "2025-05-14"),
            await store
                .Database.Command($"SELECT status, done, total, per_day, due_date::text {query}")
                .SingleAsync<(string, long, long, double, string)>(Cancellation)
        );
    }

    static SpecialDays Days(int from, int to) =>
        new(DateOnly.FromDateTime(March(from)), DateOnly.FromDateTime(March(to)));

    Task SetAsync(string team, params SpecialDays[] days) =>
        CalendarTable.WriteAsync(store.Database, team, new(null, null, days), Cancellation);

    async Task<List<string>> KindsAsync(string team, DateTime now) =>
        [.. (await store.FindAsync(team, now)).Items.Select(item => item.Kind)];

    async Task<ProjectProgress> ForecastAsync(string team, DateTime now, string? zone = null)
    {
        Assert.Null(new ForecastQuery { Zone = zone, Clock = new FakeTimeProvider(now) }.Read(out var moment));
        var histories = await new ProgressReader(store.Database).ReadAsync(team, "streets", moment, Cancellation);
        return new ProjectOutlook(histories.Single(), moment.Today).Progress();
    }
}
