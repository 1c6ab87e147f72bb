using Pipeline.Support;

namespace Pipeline.Console.Tests;

/// <summary>Runs each Playwright spec of src/Console/tests in Chromium, one at a time, against one real pipeline.</summary>
[Slow]
public sealed class BrowserTests(ConsolePipeline pipeline) : IClassFixture<ConsolePipeline>
{
    public static IEnumerable<TheoryDataRow<string>> Specs =>
        from path in Directory
            .EnumerateFiles(Path.Combine(TestServers.Repository, "src", "Console", "tests"), "*.spec.js")
            .Order(StringComparer.Ordinal)
        select new TheoryDataRow<string>(Path.GetFileName(path));

    [Theory]
    [MemberData(nameof(Specs))]
    public async Task The_console_passes_its_spec(string spec)
    {
        await Npm.RequireAsync();
        Chromium.Require();
        var variables = await pipeline.StartOnceAsync();

        await Npm.RunAsync($"test -- tests/{spec}", $"{variables} PIPELINE_CHROMIUM={Chromium.Executable}");
    }
}
