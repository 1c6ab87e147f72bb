using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>What other websites can do with an Ingest without keys, in a real browser.</summary>
[Slow]
public sealed class ForeignPageTests
{
    [Fact]
    public async Task A_foreign_page_reads_and_adds_nothing_and_the_released_tracker_delivers_once_it_is_listed()
    {
        await Scenario.RequireBrowserAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var byDefault = await pipeline.StartIngestAsync();
        var listing = await pipeline.StartIngestAsync(
            ("Pipeline__Ingest__AllowedOrigins__0", "http://tool.test"),
            ("Pipeline__Auth__HostNames", "pipeline.test")
        );

        var (exitCode, output) = await Bash.RunAsync(
            $"node tests/Tracker.Tests/Browser/foreignPage.js {Chromium.HeadlessShell} {byDefault.Url.Port} {listing.Url.Port}",
            WaitLimits.Default.Total
        );

        Assert.True(exitCode == 0, output);
        await pipeline.WaitUntilStoredAsync();
        var projects = await pipeline.Database.RowsAsync("SELECT project_id FROM pipeline.events", r => r.GetString(0));
        Assert.Equal(
            ["kept_for_name", "kept_for_origin", "kept_for_own_name", "loopback_json", "loopback_tracker", "own_page"],
            projects.Order(StringComparer.Ordinal)
        );
    }
}
