using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Readme;

/// <summary>
/// Runs every code block of the README and the tutorial in order, and compares the output that they show.
/// </summary>
[Slow]
public sealed partial class ExampleTests
{
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>These start their own installation. <see cref="ReadmeTests"/> runs the demo and the simulation.</summary>
    static readonly string[] NotRunHere =
    [
        "./dev demo\n./dev test",
        "./dev up\n. .dev/env",
        ReadmeTests.Simulate,
        "./dev down",
    ];

    /// <summary>The README's repair moves this work to another project.</summary>
    const string SendAnnotation = """
        echo '{"event_type":"annotation","timestamp":"'"$(date -u +%FT%TZ)"'","user_id":"ben","project_id":"streets",' \
          '"data":{"type":"create","annotationType":"mask","duration":27000,"success":true}}' |
          kcat -P -b "$KAFKA" -t efficiency.events -k ben
        """;

    [Fact]
    public async Task The_examples_of_the_README_work_when_the_repair_changes_the_statistics()
    {
        var (output, outcomes) = await FollowAsync("README.md", setup: SendAnnotation);

        Assert.Matches("\"request_id\":\"job-1\".*\"value\":520", output);
        Assert.Matches(@"project_id\s+default\s+streets\s+city\s+3", output);
        Assert.Matches(@"fix\s+rev_2\s+live", output);
        Assert.Contains("The original events are gone after 7 days", output, StringComparison.Ordinal);
        Assert.Contains("\"max\":840", output, StringComparison.Ordinal);
        Assert.Contains("\"slow-frames\"", output, StringComparison.Ordinal);
        Assert.Matches(@"Days: \d written \(3 events", output);
        Assert.Equal(new Outcomes(Stored: 3), outcomes);
    }

    [Fact]
    public async Task Each_step_of_the_tutorial_returns_the_output_that_it_shows()
    {
        var (output, outcomes) = await FollowAsync("docs/start/tutorial.md");

        Assert.Contains("The page shows 840.", output, StringComparison.Ordinal);
        Assert.Equal(new Outcomes(Stored: 4, Duplicate: 1, DeadLettered: 1), outcomes);
    }

    static async Task<(string Output, Outcomes Outcomes)> FollowAsync(string page, string? setup = null)
    {
        Assert.SkipUnless((await Bash.RunAsync("command -v kcat", Deadline)).ExitCode == 0, "apt-get install kcat");
        Chromium.Require();
        await NodeJs.RequirePackagesAsync("src/Tracker");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(2)).WithAnalysisAsync(1);
        using var algorithms = new Transforms.TransformFolder();
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,engine,analysis,results-postgres,failures"),
            page == "README.md" ? algorithms.Setting : ("Pipeline__Analysis__Python", "off")
        );
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString()),
            ("Pipeline__Ingest__Operations", "true")
        );
        var url = ingest.Url.ToString().TrimEnd('/');

        var output = setup is null ? "" : await RunAsync(pipeline, url, setup, shown: "");
        foreach (Match block in Block().Matches(File.ReadAllText(Repository.PathOf(page))))
        {
            var code = block
                .Groups["code"]
                .Value.Replace("python/algorithms", algorithms.Path, StringComparison.Ordinal)
                .Replace(".dev/mirror", $"{algorithms.Path}/mirror", StringComparison.Ordinal);
            // The tutorial has the reader send its batch twice.
            if (code.StartsWith("batch=", StringComparison.Ordinal))
                code += code[code.LastIndexOf('\n')..];
            if (block.Groups["chart"].Success)
                output += await OpenChartAsync(url + block.Groups["chart"].Value);
            else if (block.Groups["language"].Value == "html")
                await OpenPageAsync(code.Replace("http://127.0.0.1:8080", url, StringComparison.Ordinal));
            else if (block.Groups["language"].Value == "sql")
                await AssertPanelHasRowsAsync(pipeline, code);
            else if (!NotRunHere.Contains(code))
                output += await RunAsync(pipeline, url, code, block.Groups["shown"].Value);
            await pipeline.WaitUntilStoredAsync();
        }
        return (output, await pipeline.Database.OutcomesAsync());
    }

    static async Task<string> RunAsync(PipelineUnderTest pipeline, string url, string command, string shown)
    {
        var script =
            $"set -e -o pipefail; export INGEST_URL={url} KAFKA={pipeline.Topic.Servers}; exec 2>&1\n"
            + command
                .Replace("./dev pipeline", $"dotnet {HostBuild.Program("Cli")}", StringComparison.Ordinal)
                .Replace("efficiency.events", pipeline.Topic.Name, StringComparison.Ordinal)
                .Replace("analysis.requests", pipeline.Requests.Name, StringComparison.Ordinal)
                .Replace("analysis.results", pipeline.Results.Name, StringComparison.Ordinal);
        bool HasShownOutput(string output) =>
            shown.Split('…', '\n').All(part => output.Contains(part, StringComparison.Ordinal));
        async Task<string> OnceAsync()
        {
            var (exitCode, output) = await Bash.RunAsync(script, Deadline);
            Assert.True(exitCode == 0, $"{command}\n{output}");
            return output;
        }

        // A reader takes longer to type the next request than a job or a promotion takes.
        var output =
            command.StartsWith("curl ", StringComparison.Ordinal)
            && !command.Contains("events/batch", StringComparison.Ordinal)
                ? await Until.DoneAsync($"{command} returns {shown}", OnceAsync, HasShownOutput)
                : await OnceAsync();
        Assert.True(HasShownOutput(output), $"{command}\nshould return {shown}:\n{output}");
        return output;
    }

    static async Task OpenPageAsync(string html)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"""
            page=$(mktemp); trap 'rm "$page"' EXIT
            cat >"$page" <<'HTML'
            {html}
            HTML
            node tests/Tracker.Tests/Browser/openPage.js {Chromium.HeadlessShell} "$page"
            """,
            Deadline
        );
        Assert.True(exitCode == 0, output);
    }

    /// <summary>Waits until the page shows the duration of the tutorial's first event.</summary>
    static async Task<string> OpenChartAsync(string url)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"node tests/Tracker.Tests/Browser/waitForText.js {Chromium.HeadlessShell} '{url}' 840",
            Deadline
        );
        Assert.True(exitCode == 0, output);
        return output;
    }

    /// <summary>
    /// Grafana's macros are replaced as for the range "Last 6 hours". The README sends 840 and 310 ms.
    /// </summary>
    static async Task AssertPanelHasRowsAsync(PipelineUnderTest pipeline, string query)
    {
        var sql = query
            .Replace("$__timeFrom()", "now() - interval '6 hours'", StringComparison.Ordinal)
            .Replace("$__timeTo()", "now()", StringComparison.Ordinal)
            .Replace("${__timezone}", "UTC", StringComparison.Ordinal);
        var values = await pipeline.Database.RowsAsync(sql, row => row.GetDouble(1));
        Assert.InRange(values.Max(), 800, 840);
    }

    /// <summary>A code block with the output that follows it, or the address of a chart in the console.</summary>
    [GeneratedRegex(
        @"(?ms)^```(?<language>sh|html|sql)\n(?<code>.*?)\n```$(\n\n```text\n(?<shown>.*?)\n```$)?"
            + @"|<http://\S+:8080(?<chart>/console/events\?[^>]+)>"
    )]
    private static partial Regex Block();
}
