using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>What an operator types.</summary>
[Slow]
public sealed class HostCommandTests
{
    [Theory]
    [InlineData("Ingest", "pipeline-ingest ")]
    [InlineData("Processors", "pipeline-processors ")]
    [ChildProcess]
    public async Task Version_needs_no_settings(string host, string begins)
    {
        await using var process = new HostProcess(host, [], "--version");
        Assert.Equal(0, await process.ExitAsync(TimeSpan.FromSeconds(30)));
        Assert.Matches(begins + @"\d+\.\d+\.\d+", process.Output);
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
        Assert.Equal(0, await process.ExitAsync(TimeSpan.FromSeconds(30)));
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
    public async Task A_word_that_is_no_command_and_no_setting_starts_nothing(
        string host,
        string says,
        params string[] arguments
    )
    {
        await using var process = new HostProcess(host, [], arguments);
        Assert.Equal(2, await process.ExitAsync(TimeSpan.FromSeconds(30)));
        Assert.Contains(says, process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("configuration:", process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_migrate_makes_the_schema_and_then_finds_it_up_to_date()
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
    public async Task Validate_accepts_good_settings_and_names_every_error_of_bad_ones_at_once(string host)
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
    public async Task Migrate_applies_once_says_so_and_may_run_twice_at_a_time(string host)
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
    public async Task Accept_explains_itself_and_finds_nothing_to_accept_where_all_is_well()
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
    /// A scene of four hours counts from the change on; what was stored before stays as it was counted.
    /// </summary>
    [Fact]
    public async Task The_longest_duration_that_counts_changes_for_what_comes_later()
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
            await pipeline.StoredToTheEndAsync();
            return (await GetAsync($"api/v1/events/stats/{user}?from=2024-03-05&to=2024-03-06"))
                .GetProperty("active_time_s")
                .GetDouble();
        }
        async Task<double> InForceAsync() =>
            (await GetAsync("api/v1/metrics/definitions"))
                .GetProperty("thresholds")
                .GetProperty("duration_ms_max")
                .GetDouble();

        Assert.Equal((1_800_000, 10), (await InForceAsync(), await TimeOfAsync("before")));
        foreach (var refused in (string[])["08:00:01", "00:00:59", "9h", "05:00", "-01:00:00"])
        {
            var (code, says) = await pipeline.CommandAsync("Processors", ["--longest-duration", refused]);
            Assert.Equal(2, code);
            Assert.Contains("from 00:01:00 to 08:00:00", says, StringComparison.Ordinal);
        }
        var (exitCode, output) = await pipeline.CommandAsync("Processors", ["--longest-duration", "04:00:00"]);
        Assert.Equal(0, exitCode);
        Assert.Contains("04:00:00, was 00:30:00", output, StringComparison.Ordinal);
        Assert.Contains(
            "04:00:00",
            (await pipeline.CommandAsync("Processors", ["--longest-duration"])).Output,
            StringComparison.Ordinal
        );

        Assert.Equal((14_400_000, 14_410), (await InForceAsync(), await TimeOfAsync("after")));
        Assert.Equal(
            10,
            (await GetAsync("api/v1/events/stats/before?from=2024-03-05&to=2024-03-06"))
                .GetProperty("active_time_s")
                .GetDouble()
        );
    }
}
