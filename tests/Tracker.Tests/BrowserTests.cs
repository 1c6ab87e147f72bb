namespace Pipeline.Tracker.Tests;

/// <summary>The failures that every page meets. The other scenarios are in the release tier.</summary>
[Slow]
public sealed class MainScenarioTests(TrackerFixture fixture)
{
    internal static readonly string[] Names =
    [
        "Pages/closedTab",
        "Pages/offline",
        "Pages/twoTabs",
        "Rejections/rejected",
        "Rejections/unavailable",
    ];

    public static IEnumerable<TheoryDataRow<string, int>> Scenarios => Scenario.Rows(Names);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task Every_event_in_browser_storage_reaches_PostgreSQL_or_is_counted_as_dropped(string scenario, int run) =>
        fixture.RunAndVerifyAsync(scenario, run);
}

/// <summary>Pages that close, crash, go offline, run side by side or record many events.</summary>
[Release]
public sealed class PageTests(TrackerFixture fixture)
{
    public static IEnumerable<TheoryDataRow<string, int>> Scenarios =>
        Scenario.Rows(Scenario.In("Pages").Except(MainScenarioTests.Names));

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task Every_event_in_browser_storage_reaches_PostgreSQL_or_is_counted_as_dropped(string scenario, int run) =>
        fixture.RunAndVerifyAsync(scenario, run);
}

/// <summary>Events are rejected by the server, by a proxy in front of it, or by the browser's own storage.</summary>
[Release]
public sealed class RejectionTests(TrackerFixture fixture)
{
    const string RepeatedDrops = "Rejections/repeatedDrops";

    public static IEnumerable<TheoryDataRow<string, int>> Scenarios =>
        Scenario.Rows(Scenario.In("Rejections").Except([.. MainScenarioTests.Names, RepeatedDrops]));

    public static IEnumerable<TheoryDataRow<string, int>> Drops => Scenario.Rows([RepeatedDrops]);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task Every_event_in_browser_storage_reaches_PostgreSQL_or_is_counted_as_dropped(string scenario, int run) =>
        fixture.RunAndVerifyAsync(scenario, run);

    /// <summary>Uses its own pipeline, because drop counts are not kept per project.</summary>
    [Theory]
    [MemberData(nameof(Drops))]
    public async Task Dropped_events_are_counted_once_even_if_the_page_reports_them_repeatedly(string scenario, int run)
    {
        await using var own = new TrackerFixture();
        var result = await own.RunAndVerifyAsync(scenario, run);
        Assert.Equal((5, 5), (result.Dropped, await own.ReportedDropsAsync()));
    }
}
