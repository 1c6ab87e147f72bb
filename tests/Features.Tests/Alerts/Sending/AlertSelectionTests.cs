using Pipeline.Features.Alerts.Sending;
using Pipeline.Operations.Advisor;
using Pipeline.Sinks.Schedules;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Alerts.Sending;

public sealed class AlertSelectionTests
{
    static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    [Fact]
    public async Task An_alert_links_to_its_chart()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddFiringAsync("a&b");

        Assert.Equal(
            "http://127.0.0.1/grafana/d/pipeline-schedules?var-schedule=unusual&var-project=a%26b&from=1774479600000&to=now",
            Assert.Single(await ReadAsync(store)).DashboardUrl
        );
    }

    [Fact]
    public async Task Anomalies_of_people_are_alerts_only_on_request()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddFiringAsync("streets", user: "ada");

        Assert.Empty(await ReadAsync(store));
        Assert.Equal("ada", Label(Assert.Single(await ReadAsync(store, onUsers: true)), "user_id"));
    }

    [Fact]
    public async Task The_limit_applies_to_each_schedule_keeps_the_oldest_alerts_and_counts_the_rest()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddFiringAsync("z-oldest");
        for (var i = 0; i <= ScheduleAlerts.AlertsMax; i++)
            await store.Database.AddFiringAsync($"p{i}");
        await store.Database.AddFiringAsync("other-tenant", tenant: "zeta");
        await store.Database.AddFiringAsync("other-schedule", schedule: "z");

        var alerts = await ReadAsync(store);

        Assert.Equal(ScheduleAlerts.AlertsMax + 3, alerts.Count);
        Assert.Subset(
            alerts.Select(a => Label(a, "project_id")).ToHashSet(),
            new HashSet<string?> { "z-oldest", "other-tenant", "other-schedule" }
        );
        Assert.EndsWith(": 2", Assert.Single(alerts, a => Label(a, "overflow") == "true").Summary);
    }

    [Fact]
    public async Task Alerts_are_held_for_some_hours_while_an_erasure_has_deleted_their_groups()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddFiringAsync("streets");
        var alerts = new ScheduleAlerts(new ScheduleStates(store.Pool), new AdvisorOptions());
        Assert.Single(await alerts.ReadAsync(Now, default));

        await store.ExecuteAsync("DELETE FROM control.schedule_groups; UPDATE control.schedules SET is_erased = true");

        Assert.Single(await alerts.ReadAsync(Now.AddHours(3), default));
        Assert.Empty(await alerts.ReadAsync(Now.AddHours(5), default));
    }

    [Theory]
    [InlineData(-0.6, 0)]
    [InlineData(0.49, 0)]
    [InlineData(0.5, 1)]
    public void Only_a_clearly_higher_cost_is_an_alert(double change, int count)
    {
        var trend = new CostTrend("baseline", "ingest", "cpu_per_event", "µs", 10, 10 + 10 * change, change, "More.");
        var advice = new Advice(default, "ok", "", null, null, null, [], null, [trend], [], []);
        Assert.Equal(Enumerable.Repeat("CostIncreased", count), AdviceAlerts.Of(advice, false).Select(a => a.Name));
    }

    static Task<List<Alert>> ReadAsync(Store store, bool onUsers = false) =>
        new ScheduleAlerts(
            new ScheduleStates(store.Pool),
            new AdvisorOptions { AlertOnUsers = onUsers, GrafanaUrl = "http://127.0.0.1/grafana/" }
        ).ReadAsync(Now, default);

    static string? Label(Alert alert, string name) => alert.Labels.Single(l => l.Name == name).Value;
}
