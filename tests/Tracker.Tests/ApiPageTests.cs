using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>The API reference at <c>/docs</c>, in a real browser.</summary>
[Release]
public sealed class ApiPageTests
{
    [Fact]
    public async Task The_page_behind_a_path_prefix_sends_the_key_downloads_exports_and_contacts_no_other_host()
    {
        await Scenario.RequireBrowserAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Auth__Mode", "Keys"));
        var (_, created) = await pipeline.CommandAsync("Cli", ["keys", "init"]);
        var key = Assert.Single(Regex.Matches(created, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}")).Value;

        var (exitCode, output) = await Bash.RunAsync(
            $"node tests/Tracker.Tests/Browser/apiPage.js {Chromium.HeadlessShell} {ingest.Url} {key}",
            WaitLimits.Default.Total
        );

        Assert.True(exitCode == 0, output);
    }
}
