using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

[Slow]
public sealed class FinishForecastTests
{
    const string Status = "Is the project on track?",
        Finish = "When will it be finished?";

    [Fact]
    public async Task The_project_dashboard_shows_the_stored_forecast_of_its_tenant()
    {
        await using var database = await TestDatabase.CreateAsync(
            $"t{Guid.NewGuid():N}",
            options: await MigratedTemplate.OptionsAsync()
        );
        await database.RowsAsync(
            """
            INSERT INTO control.finish_forecasts VALUES
                ('default', 'streets', now(), 'at_risk', 1200, 900, '2027-01-08', 24, 'ok', '2027-01-05', '2027-01-07', '2027-01-12', 0.62),
                ('default', 'barns', now() - interval '1 day', 'no_deadline', NULL, 5, NULL, NULL, 'no_total', NULL, NULL, NULL, NULL),
                ('acme', 'theirs', now(), 'late', 10, 0, '2020-01-01', NULL, 'no_progress', NULL, NULL, NULL, 0)
            """,
            _ => 0
        );
        var viewer = new Viewer(database.Uri);

        var all = await viewer.OpenAsync("pipeline-project", ("project", DashboardFiles.AllValue));
        Assert.Equal(
            new("streets · 900 of 1,200 done · due Jan 8, 2027 · 62% chance", "At risk", "orange", null),
            all[Status].Stat
        );
        Assert.Equal(
            new("streets · Likely Jan 5, 2027 to Jan 12, 2027 · 24.0 tasks per day", "Jan 7, 2027", "neutral", null),
            all[Finish].Stat
        );
        var barns = await viewer.OpenAsync("pipeline-project", ("project", "barns"));
        Assert.Equal(new("Outdated · 5 done", "No deadline", "neutral", null), barns[Status].Stat);
        Assert.Equal("Needs a plan", barns[Finish].Stat.Text);

        await database.RowsAsync("UPDATE control.finish_forecasts SET unit = 'objects'", _ => 0);
        var streets = await viewer.OpenAsync("pipeline-project", ("project", "streets"));
        Assert.Equal(
            new("900 of 1,200 objects done · due Jan 8, 2027 · 62% chance", "At risk", "orange", null),
            streets[Status].Stat
        );
        Assert.Equal(
            new("Likely Jan 5, 2027 to Jan 12, 2027 · 24.0 objects per day", "Jan 7, 2027", "neutral", null),
            streets[Finish].Stat
        );

        (string, string)[] chances =
        [
            ("0", "deadline passed"),
            ("0.1", "at most 10% chance"),
            ("0.9", "at least 90% chance"),
        ];
        foreach (var (chance, text) in chances)
        {
            await database.RowsAsync($"UPDATE control.finish_forecasts SET on_time_chance = {chance}", _ => 0);
            Assert.Equal(
                new($"900 of 1,200 objects done · due Jan 8, 2027 · {text}", "At risk", "orange", null),
                (await viewer.OpenAsync("pipeline-project", ("project", "streets")))[Status].Stat
            );
        }
    }
}
