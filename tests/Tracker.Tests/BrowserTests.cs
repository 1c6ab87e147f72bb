namespace Pipeline.Tracker.Tests;

/// <summary>What happens to pages: they close, die, go offline, are several or many events.</summary>
[Slow]
public sealed class PageTests(Stage stage)
{
    public static IEnumerable<TheoryDataRow<string, int>> Scenarios => Scenario.In("Pages");

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task What_reached_the_page_s_storage_is_in_PostgreSQL_or_counted_as_dropped(string scenario, int run) =>
        stage.ConservesAsync(scenario, run);
}

/// <summary>Who does not take events: a server, somebody before it, or the browser's own storage.</summary>
[Slow]
public sealed class RefusalTests(Stage stage)
{
    const string RepeatedDrops = "Refusals/repeatedDrops";

    public static IEnumerable<TheoryDataRow<string, int>> Scenarios =>
        Scenario.In("Refusals").Where(row => row.Data.Item1 != RepeatedDrops);

    public static IEnumerable<TheoryDataRow<string, int>> Drops =>
        Scenario.In("Refusals").Where(row => row.Data.Item1 == RepeatedDrops);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task What_reached_the_page_s_storage_is_in_PostgreSQL_or_counted_as_dropped(string scenario, int run) =>
        stage.ConservesAsync(scenario, run);

    /// <summary>In a pipeline of its own, because these counts know no project.</summary>
    [Theory]
    [MemberData(nameof(Drops))]
    public async Task What_a_page_dropped_counts_once_however_often_it_is_told(string scenario, int run)
    {
        await using var own = new Stage();
        var seen = await own.ConservesAsync(scenario, run);
        Assert.Equal((5, 5), (seen.Dropped, await own.ToldDropsAsync()));
    }
}
