namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>The operator's overview while processes die.</summary>
public sealed class OutageTests(RecordedOutage outage) : IClassFixture<RecordedOutage>
{
    const string Alerts = "Which alerts are firing?",
        Servers = "Are all servers available?",
        Budgets = "How much of each error budget is left?";

    [Fact]
    public async Task A_healthy_pipeline_is_green_and_shows_its_lag_budget_and_restart()
    {
        var page = await OverviewAsync(RecordedOutage.ProcessorsDie - 1);
        Assert.All(page.Panels.SelectMany(p => p.Rows).SelectMany(row => row), cell =>
            Assert.Equal("green", cell.Color)
        );
        Assert.Equal("None", page[Alerts].Stat.Text);
        Assert.Equal("12 records", page["How large is the consumer lag?"].Stat.Text);
        Assert.Equal("75%", page[Budgets].Stat.Text);
        Assert.Equal("60%", page["How much disk space is free?"].Stat.Text);
        var restart = Viewer.Milliseconds(RecordedOutage.Minute(RecordedOutage.IngestRestarts));
        Assert.InRange(Assert.Single(page.Marks), restart, restart + 60_000);
    }

    [Fact]
    public async Task Dead_processors_are_red_and_the_server_that_only_they_use_is_unknown()
    {
        var page = await OverviewAsync(RecordedOutage.IngestDies - 1);
        foreach (
            var title in (string[])
                ["Is any event unaccounted for?", "How large is the consumer lag?", "How many are stored within 10 s?"]
        )
            Assert.Equal(("No data from processors", "red"), (page[title].Stat.Text, page[title].Stat.Color));
        Assert.Equal(["postgres up green", "rabbitmq unknown orange"], Shown(page[Servers]));
        Assert.Equal(["EventsNotStored page red", "HostDown ticket orange"], Shown(page[Alerts]));
        Assert.Equal(["ingest a up green", "processors b down red"], Shown(page["Are all processes running?"]));
        Assert.Equal("green", page["Can clients send?"].Stat.Color);
    }

    [Fact]
    public async Task Without_both_hosts_only_the_disk_and_the_monthly_budget_are_green()
    {
        var page = await OverviewAsync(RecordedOutage.Ends);
        Assert.Equal(
            ["How much disk space is free?", Budgets],
            page.Panels.Where(p => p.Rows.SelectMany(row => row).Any(c => c.Color == "green")).Select(p => p.Title)
        );
        foreach (var title in (string[])["How old is the oldest unstored event?", "Can clients send?"])
            Assert.Equal(("No data from Ingest", "red"), (page[title].Stat.Text, page[title].Stat.Color));
    }

    [Fact]
    public async Task A_time_without_traffic_is_not_red()
    {
        var viewer = outage.Viewer with
        {
            From = RecordedOutage.Minute(1),
            To = RecordedOutage.Minute(RecordedOutage.TrafficStarts - 1),
        };
        var cell = (await viewer.OpenAsync("pipeline-overview"))["Can clients send?"].Stat;
        Assert.Equal(("No batches were sent", "neutral"), (cell.Text, cell.Color));
    }

    [Fact]
    public async Task Prometheus_runs_every_query_and_nothing_is_green_without_metrics()
    {
        foreach (var uid in DashboardFiles.In("pipeline"))
        {
            var page = await outage.Viewer.Between("2026-01-01T00:00Z", "2026-01-01T06:00Z").OpenAsync(uid);
            Assert.DoesNotContain(page.Panels.SelectMany(p => p.Rows).SelectMany(row => row), c => c.Color == "green");
        }
    }

    Task<Page> OverviewAsync(int minute) =>
        (outage.Viewer with { From = RecordedOutage.Minute(2), To = RecordedOutage.Minute(minute) }).OpenAsync(
            "pipeline-overview"
        );

    static IEnumerable<string> Shown(Panel panel) =>
        panel.Rows[0].Select(c => $"{c.Name} {c.Text} {c.Color}").Order(StringComparer.Ordinal);
}
