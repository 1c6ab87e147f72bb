using Pipeline.Operations.Advisor;
using Pipeline.Operations.Advisor.Alerts;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Advisor.Alerts;

public sealed class AlertSelectionTests
{
    [Fact]
    public async Task Only_recent_anomalies_of_the_newest_run_are_alerts()
    {
        await using var store = await Store.MigratedAsync();
        var database = store.Database;
        await database.AddRunAsync("yesterday", [0, 8, 9]);
        await database.AddRunAsync("friday-on-monday", [7]);
        await database.AddRunAsync("last-week", [9], bucketDays: 7);
        await database.AddRunAsync("native", [9], algorithm: "anomalies");
        await database.AddRunAsync("old-bucket", [0, 6]);
        await database.AddRunAsync("old-week", [8], bucketDays: 7);
        await database.AddRunAsync("old-run", [9], hoursAgo: 66);
        await database.AddRunAsync("other-algorithm", [9], algorithm: "kmeans");
        await database.AddRunAsync("corrected", [9], hoursAgo: 24);
        await database.AddRunAsync("corrected", []);

        Assert.Equal(
            ["friday-on-monday", "last-week", "native", "other-algorithm", "yesterday"],
            (await ReadAsync(store)).Select(a => Label(a, "project_id")).Order()
        );
    }

    [Fact]
    public async Task Anomalies_of_people_are_alerts_only_on_request()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddRunAsync("streets", [9], user: "ada");
        await store.Database.AddRunAsync("streets", [1], users: ["ada", "grace"]);

        Assert.Empty(await ReadAsync(store));
        Assert.Equal(
            ["ada", "grace"],
            (await ReadAsync(store, onUsers: true)).Select(a => Label(a, "user_id")).Order()
        );
    }

    [Fact]
    public async Task Too_many_anomalies_are_limited_to_the_newest_and_counted()
    {
        await using var store = await Store.MigratedAsync();
        await store.Database.AddRunAsync("older", [8]);
        for (var i = 0; i < AnomalyAlerts.AlertsMax; i++)
            await store.Database.AddRunAsync($"p{i}", [9]);

        var alerts = await ReadAsync(store);
        Assert.Equal(AnomalyAlerts.AlertsMax, alerts.Count);
        Assert.DoesNotContain(alerts, a => Label(a, "project_id") == "older");
        Assert.Contains($"of {AnomalyAlerts.AlertsMax + 1} ", alerts[0].Description, StringComparison.Ordinal);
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
        new AnomalyAlerts(store.Pool, new AdvisorOptions { AlertOnUsers = onUsers }).ReadAsync(default);

    static string? Label(Alert alert, string name) => alert.Labels.Single(l => l.Name == name).Value;
}
