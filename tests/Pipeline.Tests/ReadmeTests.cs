using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests;

/// <summary>The commands in the README and the tutorial work exactly as they are written.</summary>
/// <remarks>The demo starts four servers and both hosts, and gives up if other tests leave them too little CPU.</remarks>
[Slow]
[Collection(nameof(ReadmeTests))]
[CollectionDefinition(nameof(ReadmeTests), DisableParallelization = true)]
public sealed class ReadmeTests
{
    const string Tutorial = "docs/tutorial.md";
    const string Simulate = "./dev simulate --users 20 --days 10";

    static readonly TimeSpan DemoDeadline = TimeSpan.FromMinutes(8);

    /// <summary>A page's shell blocks, each with the output that the page shows directly after it, if any.</summary>
    static List<(string Command, string Output)> Steps(string page) =>
        [
            .. Regex
                .Matches(
                    File.ReadAllText(Path.Combine(Repository.Root, page)),
                    @"(?ms)^```sh\n(.*?)\n```$(?:\n\n```text\n(.*?)\n```$)?"
                )
                .Select(match => (match.Groups[1].Value, match.Groups[2].Value)),
        ];

    static bool IsRequest(string command) => command.StartsWith("curl ", StringComparison.Ordinal);

    static async Task<bool> HasPythonAsync() =>
        (await Bash.RunAsync("REPO=$PWD; . tools/dev.d/python.sh; python_runs_algorithms", DemoDeadline)).ExitCode == 0;

    [Fact]
    public void Its_commands_are_those_that_are_tested_here() =>
        Assert.Equal(["./dev demo\n./dev test"], Steps("README.md").Select(step => step.Command));

    [Fact]
    public void Besides_its_requests_the_tutorial_only_starts_simulates_and_stops() =>
        Assert.Equal(
            ["./dev up\n. .dev/env", Simulate, "./dev down"],
            Steps(Tutorial).Select(step => step.Command).Where(command => !IsRequest(command))
        );

    /// <summary>With the servers that are here, and as on a machine that has none.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("PIPELINE_SERVERS=bare PIPELINE_PYTHON=/nonexistent ")]
    public async Task The_demo_ends_with_a_conservation_difference_of_zero_and_leaves_nothing_behind(string servers)
    {
        var (exitCode, output) = await Bash.RunAsync($"{servers}./dev demo", DemoDeadline);
        Assert.True(exitCode == 0, output);
        // What it means, and where to look next, stands behind it.
        Assert.Matches(@"(?m)^conservation difference: 0(,|$)", output);
        Assert.Matches(@" is late: .*\n.* is at risk: .*\n.* is on track: ", output);
        Assert.Matches(@"(?m)^  median \(C#\): .* [1-9]\d*\.\d ", output);
        if (servers.Length > 0)
            Assert.Matches(@"set up Python.*\./dev doctor", output);
        else if (TestServers.HasRabbitMq && await HasPythonAsync())
            Assert.Matches(
                @"linear_regression \(Python\).* [+-]\d+\.\d\d .*\n  crash_once .* attempt 2 completed",
                output
            );
        var result = output[output.IndexOf("\nsending ", StringComparison.Ordinal)..].TrimEnd().Split('\n');
        // Progress is reported only on a slow machine, and can quote a server's error.
        Assert.All(result.Where(line => !line.StartsWith("waiting: ", StringComparison.Ordinal)), line =>
            Assert.InRange(line.Length, 0, 80)
        );
        Assert.Matches(@"\./dev demo --keep .*/console$", result[^1]);
        Assert.False(Directory.Exists(Path.Combine(Repository.Root, ".dev", "demo", "data")));
    }

    [Fact]
    public async Task Each_request_of_the_tutorial_returns_the_output_that_it_shows()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,engine"),
            ("Pipeline__Analysis__Python", "off")
        );
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString()),
            ("Pipeline__Ingest__Operations", "true")
        );
        var address = $"INGEST_URL={ingest.Url.ToString().TrimEnd('/')}; ";
        var requests = Steps(Tutorial).Where(step => IsRequest(step.Command)).ToList();

        // The tutorial has the reader send the first batch twice.
        foreach (var (command, shown) in requests.Prepend(requests[0]))
        {
            var (exitCode, output) = await Bash.RunAsync(address + command, TimeSpan.FromSeconds(30));
            Assert.True(exitCode == 0, output);
            Assert.NotEmpty(shown);
            foreach (var part in shown.Split('…', '\n'))
                Assert.True(output.Contains(part, StringComparison.Ordinal), $"{command}\nlacks {part}:\n{output}");
            await pipeline.StoredToTheEndAsync();
        }
        Assert.Equal(new Outcomes(Stored: 2, Duplicate: 1, DeadLettered: 1), await pipeline.Database.OutcomesAsync());
    }

    [Fact]
    public async Task The_simulation_is_accepted_as_a_whole_and_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var (exitCode, output) = await Bash.RunAsync($"INGEST_URL={ingest.Url} {Simulate}", TimeSpan.FromMinutes(3));
        Assert.True(exitCode == 0, output);
        var sent = Regex.Match(output, @"(?m)^(\d+) sent, (\d+) accepted, 0 rejected");
        Assert.True(sent.Success, output);
        await pipeline.StoredToTheEndAsync();
        var stored = await pipeline.Database.OutcomesAsync();
        Assert.Equal(new Outcomes(Stored: long.Parse(sent.Groups[1].Value, CultureInfo.InvariantCulture)), stored);
        Assert.InRange(stored.Stored, 10_000, 1_000_000);
        Assert.Equal(
            7,
            await pipeline.Database.ValueAsync<long>("SELECT count(DISTINCT event_type) FROM rev_1.events")
        );
        await pipeline.Watch.AssertAlwaysZeroAsync();
    }
}
