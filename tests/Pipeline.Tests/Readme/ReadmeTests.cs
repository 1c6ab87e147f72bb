using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Readme;

/// <summary>The demo and the simulation work as the README and the tutorial show them.</summary>
/// <remarks>The demo starts four servers and both hosts, and gives up if other tests leave them too little CPU.</remarks>
[Slow]
[Collection(nameof(ReadmeTests))]
[CollectionDefinition(nameof(ReadmeTests), DisableParallelization = true)]
public sealed class ReadmeTests
{
    public const string Simulate = "./dev simulate --users 20 --days 10";

    static readonly TimeSpan DemoDeadline = TimeSpan.FromMinutes(8);

    static async Task<bool> HasPythonAsync() =>
        (await Bash.RunAsync("REPO=$PWD; . tools/dev.d/python.sh; python_runs_algorithms", DemoDeadline)).ExitCode == 0;

    [Fact]
    public void The_README_starts_with_the_two_commands_that_are_tested() =>
        Assert.Equal("./dev demo\n./dev test\n", Documentation.Commands("README.md", "Pipeline"));

    [Fact]
    public Task The_demo_ends_with_a_conservation_difference_of_zero_and_leaves_nothing_behind() => RunDemoAsync("");

    [Fact]
    [Release]
    public Task The_demo_also_works_on_a_machine_without_servers_and_Python() =>
        RunDemoAsync("PIPELINE_SERVERS=bare PIPELINE_PYTHON=/nonexistent ");

    [Fact]
    [Release]
    public async Task The_kept_demo_has_data_for_every_page_and_leaves_no_process_behind()
    {
        var start = new ProcessStartInfo("bash", ["-c", "exec ./dev demo --keep 2>&1"])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
        };
        using var demo = TestCosts.StartProcess(start);
        using var deadline = new CancellationTokenSource(2 * DemoDeadline);
        var output = "";
        try
        {
            while (!output.Contains("Press Ctrl-C", StringComparison.Ordinal))
                output +=
                    (await demo.StandardOutput.ReadLineAsync(deadline.Token) ?? throw new IOException(output)) + "\n";
            await RunningDemo.AssertEveryPageHasDataAsync(new Uri(Regex.Match(output, @"http://\S+/console").Value));
        }
        finally
        {
            await Bash.RunAsync($"kill {demo.Id}", DemoDeadline);
            CurrentTest.Log(output + await demo.StandardOutput.ReadToEndAsync(deadline.Token));
            await demo.WaitForExitAsync(deadline.Token);
        }

        Assert.Equal(0, demo.ExitCode);
        var left = await Bash.RunAsync("STATE=$(pwd -P)/.dev/demo; . tools/dev.d/process.sh; strays", DemoDeadline);
        Assert.Equal((0, ""), left);
    }

    static async Task RunDemoAsync(string servers)
    {
        var (exitCode, output) = await Bash.RunAsync($"{servers}./dev demo", DemoDeadline);
        CurrentTest.Log(output);
        Assert.True(exitCode == 0, output);
        // An explanation and the next steps follow this value.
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
    [Release]
    public async Task All_simulated_events_are_accepted_and_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var (exitCode, output) = await Bash.RunAsync($"INGEST_URL={ingest.Url} {Simulate}", TimeSpan.FromMinutes(3));
        Assert.True(exitCode == 0, output);
        var sent = Regex.Match(output, @"(?m)^(\d+) sent, (\d+) accepted, 0 rejected");
        Assert.True(sent.Success, output);
        await pipeline.WaitUntilStoredAsync();
        var stored = await pipeline.Database.OutcomesAsync();
        Assert.Equal(new Outcomes(Stored: long.Parse(sent.Groups[1].Value, CultureInfo.InvariantCulture)), stored);
        Assert.InRange(stored.Stored, 10_000, 1_000_000);
        Assert.Equal(
            7,
            await pipeline.Database.ValueAsync<long>("SELECT count(DISTINCT event_type) FROM rev_1.events")
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }
}
