using Pipeline.Support;

namespace Pipeline.Console.Tests;

/// <summary>Runs each Playwright spec of src/Console/tests in Chromium, one at a time, against a real pipeline.</summary>
[Slow]
public sealed class BrowserTests(ConsolePipeline pipeline) : IClassFixture<ConsolePipeline>
{
    const string SmallTeam = "--users 3 --projects 1 --days 7 --rate 10",
        DefaultsSpec = "defaults.spec.js",
        PerformanceSpec = "performance.spec.js";

    public static IEnumerable<TheoryDataRow<string>> Specs =>
        from path in Directory
            .EnumerateFiles(Path.Combine(TestServers.Repository, "src", "Console", "tests"), "*.spec.js")
            .Order(StringComparer.Ordinal)
        where Path.GetFileName(path) is not (DefaultsSpec or PerformanceSpec)
        select new TheoryDataRow<string>(Path.GetFileName(path));

    [Theory]
    [MemberData(nameof(Specs))]
    public async Task The_console_passes_its_spec(string spec)
    {
        await Npm.RequireAsync();
        Chromium.Require();
        // A replay reads all events again, and its promotion changes all tenants.
        await using var own = spec == "replays.spec.js" ? new ConsolePipeline { Team = SmallTeam } : null;
        var variables = await (own ?? pipeline).StartOnceAsync();

        await Npm.RunAsync($"test -- tests/{spec}", $"{variables} PIPELINE_CHROMIUM={Chromium.Executable}");
    }

    [Fact]
    public async Task The_performance_page_shows_the_advice_for_the_stored_snapshots()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        TestServers.NeedsPostgresClient();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        var ingest = await own.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Advisor__Snapshots", "false")
        );

        await Npm.RunAsync(
            $"test -- tests/{PerformanceSpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} DATABASE_URL='{own.Database.Uri}' "
                + $"PIPELINE_CHROMIUM={Chromium.Executable}"
        );
    }

    [Fact]
    public async Task The_console_works_without_keys_and_without_the_operations_API()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        await own.StartProcessorsAsync();
        var ingest = await own.StartIngestAsync(("Pipeline__Ingest__Operations", "false"));

        await Npm.RunAsync(
            $"test -- tests/{DefaultsSpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} PIPELINE_CHROMIUM={Chromium.Executable}"
        );
    }
}
