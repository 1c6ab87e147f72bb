using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>The command-line options of the two hosts.</summary>
[Slow]
public sealed class HostCommandTests
{
    [Theory]
    [InlineData("Ingest", "pipeline-ingest ")]
    [InlineData("Processors", "pipeline-processors ")]
    [ChildProcess]
    public async Task Version_needs_no_settings(string host, string prefix)
    {
        await using var process = new HostProcess(host, [], "--version");
        Assert.Equal(0, await process.WaitForExitAsync(TimeSpan.FromSeconds(30)));
        Assert.Matches(prefix + @"\d+\.\d+\.\d+", process.Output);
    }

    [Theory]
    [InlineData("Ingest", "--help")]
    [InlineData("Processors", "--help")]
    [InlineData("Processors", "help")]
    [ChildProcess]
    public async Task Help_needs_no_settings_and_lists_the_commands_and_where_settings_come_from(
        string host,
        string argument
    )
    {
        await using var process = new HostProcess(host, [], argument);
        Assert.Equal(0, await process.WaitForExitAsync(TimeSpan.FromSeconds(30)));
        string[] own =
            host == "Processors"
                ? ["--accept new_log|loss TOPIC [PARTITION]", "Pipeline:RabbitMq"]
                : ["Pipeline:Ingest"];
        foreach (
            var text in (string[])
                [
                    "usage: ",
                    "--validate",
                    "--migrate",
                    "--version",
                    "appsettings.json",
                    "Pipeline__Kafka__BootstrapServers",
                    .. own,
                ]
        )
            Assert.Contains(text, process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("configuration:", process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Ingest", "unknown command --migrat. Did you mean --migrate?", "--migrat")]
    [InlineData("Processors", "unknown command start", "start")]
    [InlineData("Processors", "unknown command --acept. Did you mean --accept?", "--acept", "--validate")]
    [ChildProcess]
    public async Task An_unknown_command_exits_with_2_without_starting_the_host(
        string host,
        string message,
        params string[] arguments
    )
    {
        await using var process = new HostProcess(host, [], arguments);
        Assert.Equal(2, await process.WaitForExitAsync(TimeSpan.FromSeconds(30)));
        Assert.Contains(message, process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("configuration:", process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Migrate_creates_the_schema_and_then_reports_it_as_up_to_date()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var (exitCode, output) = await pipeline.CommandAsync("Cli", ["migrate"]);
        Assert.True(exitCode == 0 && output.Contains("schema: applied ", StringComparison.Ordinal), output);
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"));
        (exitCode, output) = await pipeline.CommandAsync("Cli", ["migrate"]);
        Assert.True(exitCode == 0 && output.Contains("schema: up to date", StringComparison.Ordinal), output);
    }

    [Theory]
    [InlineData("Ingest")]
    [InlineData("Processors")]
    public async Task Validate_accepts_valid_settings_and_reports_all_errors_at_once(string host)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var (exitCode, output) = await pipeline.CommandAsync(host, ["--validate"]);
        Assert.Equal(0, exitCode);
        Assert.Contains("configuration: valid", output, StringComparison.Ordinal);
        Assert.False(await pipeline.Database.HasSchemaAsync(), "--validate changes nothing");

        (exitCode, output) = await pipeline.CommandAsync(
            host,
            ["--validate"],
            ("Pipeline__Kafka__BootstrapServers", ""),
            ("Pipeline__Postgres__ConnectionString", ""),
            ("Pipeline__Nonsense__Key", "1"),
            host == "Ingest"
                ? ("Pipeline__Ingest__BodyBytesMax", "5")
                : ("Pipeline__Processors__Roles", "events-postgres,cook")
        );
        Assert.Equal(1, exitCode);
        foreach (
            var named in (string[])
                [
                    "BootstrapServers",
                    "ConnectionString",
                    "Pipeline:Nonsense",
                    host == "Ingest" ? "BodyBytesMax" : "cook",
                ]
        )
            Assert.Contains(named, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Ingest", "Pipeline__Ingest__Nonsense")]
    [InlineData("Processors", "Pipeline__Kafka__Nonsense")]
    public async Task A_host_with_bad_settings_does_not_start_and_says_why(string host, string unknown)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (exitCode, output) = await pipeline.CommandAsync(host, [], (unknown, "1"));
        Assert.Equal(1, exitCode);
        Assert.Contains("Nonsense", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Ingest")]
    [InlineData("Processors")]
    public async Task Concurrent_migrate_commands_apply_the_schema_only_once(string host)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var both = await Task.WhenAll(
            pipeline.CommandAsync(host, ["--migrate"]),
            pipeline.CommandAsync(host, ["--migrate"])
        );
        Assert.All(both, b => Assert.Equal(0, b.ExitCode));
        Assert.Single(both, b =>
            b.Output.Contains("schema: applied control/0001_control.sql", StringComparison.Ordinal)
        );
        Assert.Single(both, b => b.Output.Contains("schema: up to date", StringComparison.Ordinal));
        var (exitCode, output) = await pipeline.CommandAsync(host, ["--migrate"]);
        Assert.Equal(0, exitCode);
        Assert.Contains("schema: up to date", output, StringComparison.Ordinal);
        Assert.True(await pipeline.Database.HasSchemaAsync());
    }

    [Fact]
    public async Task Accept_prints_its_usage_for_bad_arguments_and_fails_when_there_is_nothing_to_accept()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        var (exitCode, output) = await pipeline.CommandAsync("Processors", ["--accept", "nonsense"]);
        Assert.Equal(2, exitCode);
        Assert.Contains("usage: --accept", output, StringComparison.Ordinal);
        Assert.Equal(
            1,
            (await pipeline.CommandAsync("Processors", ["--accept", "new_log", pipeline.Topic.Name])).ExitCode
        );
    }

    /// <summary>
    /// After the limit is raised, a four-hour annotation counts in full. Events that were stored earlier aren't
    /// recounted.
    /// </summary>
    [Fact]
    public async Task Changing_the_longest_duration_affects_only_later_events()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync();
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        async Task<JsonElement> GetAsync(string path) =>
            await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(ingest.Url, path));
        async Task<double> TimeOfAsync(string user)
        {
            using var sent = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest.Url, "api/v1/events/batch"),
                new StringContent(
                    $$$"""
                    {"batch_id":"{{{user}}}","events":[{"event_type":"annotation","timestamp":"2024-03-05T16:00:00Z","user_id":"{{{user}}}","project_id":"p",
                    "data":{"type":"create","annotationType":"mask","annotationId":"{{{user}}}","duration":14400000,"success":true}}]}
                    """,
                    Encoding.UTF8,
                    "application/json"
                )
            );
            Assert.Equal(200, (int)sent.StatusCode);
            await pipeline.WaitUntilStoredAsync();
            return (await GetAsync($"api/v1/events/stats/{user}?from=2024-03-05&to=2024-03-06"))
                .GetProperty("active_time_s")
                .GetDouble();
        }
        async Task<double> CurrentLimitAsync() =>
            (await GetAsync("api/v1/metrics/definitions"))
                .GetProperty("thresholds")
                .GetProperty("duration_ms_max")
                .GetDouble();

        Assert.Equal((1_800_000, 10), (await CurrentLimitAsync(), await TimeOfAsync("before")));
        foreach (var invalid in (string[])["08:00:01", "00:00:59", "9h", "05:00", "-01:00:00"])
        {
            var (code, message) = await pipeline.CommandAsync("Processors", ["--longest-duration", invalid]);
            Assert.Equal(2, code);
            Assert.Contains("from 00:01:00 to 08:00:00", message, StringComparison.Ordinal);
        }
        var (exitCode, output) = await pipeline.CommandAsync("Processors", ["--longest-duration", "04:00:00"]);
        Assert.Equal(0, exitCode);
        Assert.Contains("04:00:00, was 00:30:00", output, StringComparison.Ordinal);
        Assert.Contains(
            "04:00:00",
            (await pipeline.CommandAsync("Processors", ["--longest-duration"])).Output,
            StringComparison.Ordinal
        );

        Assert.Equal((14_400_000, 14_410), (await CurrentLimitAsync(), await TimeOfAsync("after")));
        Assert.Equal(
            10,
            (await GetAsync("api/v1/events/stats/before?from=2024-03-05&to=2024-03-06"))
                .GetProperty("active_time_s")
                .GetDouble()
        );
    }
}
