using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>Runs the <c>pipeline</c> command as a user would.</summary>
[Slow]
public sealed class CommandLineTests
{
    [Fact]
    public async Task A_single_process_ingests_and_stores_events_and_serves_the_operator_commands()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await using var all = pipeline.LaunchAll(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Python", "off")
        );
        var ingest = Address(await all.WaitForLogAsync("pipeline ingest: ", TimeSpan.FromMinutes(2)));
        var processors = Address(await all.WaitForLogAsync("pipeline process: ", TimeSpan.FromMinutes(2)));

        // A CSV file as a spreadsheet program would save it.
        var table = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            table,
            "user_id;project_id;timestamp;count\nann;streets;2026-03-02T10:00Z;12\nann;streets;;3\n"
        );
        var (code, printed) = await RunAsync(ingest, "import", table, "--dry-run");
        Assert.Equal((1, true), (code, printed.Contains("1 rejected", StringComparison.Ordinal)));
        (code, printed) = await RunAsync(ingest, "import", table);
        Assert.Equal((1, true), (code, printed.Contains("accepted", StringComparison.Ordinal)));
        File.Delete(table);

        // This dead letter contains a terminal escape sequence.
        await pipeline.Topic.PublishAsync([new TopicRecord("k"u8.ToArray(), Encoding.UTF8.GetBytes("{\u001b[31m"))]);
        await pipeline.WaitUntilStoredAsync();
        Assert.True(await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events") > 0);
        (code, printed) = await RunAsync(ingest, "dlq", "list", "--json");
        var deadLetter = Assert.Single(JsonNode.Parse(printed)!.AsArray())!;
        Assert.Equal((0, "malformed_json"), (code, (string?)deadLetter["reason"]));
        (code, printed) = await RunAsync(ingest, "dlq", "show", (string)deadLetter["place"]!, "--value");
        Assert.Equal((0, "{\u001b[31m"), (code, printed));
        (code, printed) = await RunAsync(ingest, "dlq", "list");
        Assert.Equal(
            (0, 2, false),
            (code, printed.Trim().Split('\n').Length, printed.Contains('\u001b', StringComparison.Ordinal))
        );
        (code, printed) = await RunAsync(ingest, "dlq", "groups", "--reason", "no_such");
        Assert.Equal((0, 1), (code, printed.Trim().Split('\n').Length));

        await RedriveAndDiscardAsync(pipeline, ingest, (string)deadLetter["place"]!);

        // The trail command reports where each record is.
        var stored = await pipeline.Database.ValueAsync<Guid>("SELECT event_id FROM pipeline.events LIMIT 1");
        (code, printed) = await RunAsync(ingest, "trail", $"{stored}");
        Assert.Equal((0, "stored"), (code, printed.Split('\n')[0]));
        Assert.All((string[])["occurred", "received", "logged"], step =>
            Assert.Contains($"\t{step}\t", printed, StringComparison.Ordinal)
        );
        var (partition, offset) = ((int)deadLetter["partition"]!, (long)deadLetter["offset"]!);
        (code, printed) = await RunAsync(ingest, "trail", $"{pipeline.Topic.Name}/{partition}/{offset}");
        Assert.Equal((0, "discarded"), (code, printed.Split('\n')[0]));
        (code, printed) = await RunAsync(ingest, "trail", $"{pipeline.Topic.Name}/{partition}/{offset + 1000}");
        Assert.Equal((0, "in_flight"), (code, printed.Split('\n')[0]));
        Assert.Equal(1, (await RunAsync(ingest, "trail", $"{Guid.NewGuid()}")).Code);

        // The two hosts share a process, but each exposes only its own metrics.
        var (own, other) = (await MetricsAsync(ingest), await MetricsAsync(processors));
        Assert.Contains("pipeline_ingest_events_total", own, StringComparison.Ordinal);
        Assert.DoesNotContain("pipeline_process_offsets_total", own, StringComparison.Ordinal);
        Assert.Contains("pipeline_process_offsets_total", other, StringComparison.Ordinal);
        Assert.DoesNotContain("pipeline_ingest_events_total", other, StringComparison.Ordinal);

        Assert.Equal(0, await all.StopAsync(TimeSpan.FromSeconds(60)));
    }

    /// <summary>
    /// Patches and redrives three events that lack a project, and discards the record that can't be fixed.
    /// </summary>
    static async Task RedriveAndDiscardAsync(PipelineUnderTest pipeline, Uri ingest, string malformed)
    {
        var patchFile = Path.GetTempFileName();
        await File.WriteAllTextAsync(patchFile, """[{"op":"add","path":"/project_id","value":"streets"}]""");
        await pipeline.Topic.PublishAsync([
            .. Enumerable
                .Range(0, 3)
                .Select(i => new TopicRecord(
                    "eve"u8.ToArray(),
                    Encoding.UTF8.GetBytes(
                        $$$"""{"event_type":"error","timestamp":"2026-03-02T10:00:0{{{i}}}Z","user_id":"eve","data":{"type":"t","message":"m"}}"""
                    )
                )),
        ]);
        await pipeline.WaitUntilStoredAsync();
        var (code, printed) = await RunAsync(
            ingest,
            "dlq",
            "redrive",
            "--all",
            "--patch",
            "@" + patchFile,
            "--dry-run"
        );
        Assert.Equal(1, code);
        Assert.Equal(["refused", "ready", "ready", "ready"], printed.Trim().Split('\n').Select(l => l.Split('\t')[0]));
        string[] redrive = ["dlq", "redrive", "--reason", "missing_field", "--patch", "@" + patchFile, "--yes"];
        (code, printed) = await RunAsync(ingest, [.. redrive, "--limit", "1", "--json"]);
        Assert.Equal((0, "produced"), (code, (string?)Assert.Single(JsonNode.Parse(printed)!.AsArray())!["outcome"]));
        await pipeline.WaitUntilStoredAsync();
        (code, printed) = await RunAsync(ingest, [.. redrive, "--rate", "1"]);
        Assert.Equal((0, 2), (code, printed.Trim().Split('\n').Length));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            3,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE user_id = 'eve'")
        );
        File.Delete(patchFile);
        // Without a terminal, the command can't prompt for confirmation.
        Assert.Equal(2, (await RunAsync(ingest, "dlq", "discard", "--all")).Code);
        (code, printed) = await RunAsync(ingest, "dlq", "discard", "--reason", "malformed_json", "--yes");
        Assert.Equal((0, $"discarded\t{malformed}\t\n"), (code, printed));
        Assert.Equal("[]", (await RunAsync(ingest, "dlq", "list", "--json")).Output.Trim());
    }

    [Theory]
    [InlineData(3, "set its address with --url or INGEST_URL", "tasks", "--url", "http://127.0.0.1:1")]
    [InlineData(2, "is not an http or https URL", "dlq", "groups", "--url", "127.0.0.1:8080")]
    [InlineData(2, "--reasn", "dlq", "list", "--reasn", "x")]
    [InlineData(2, "name=value", "import", "x.csv", "--set", "user_id")]
    [InlineData(2, "or use --all", "dlq", "redrive", "--state", "open")]
    [InlineData(2, "--patch", "dlq", "redrive", "--all", "--patch", "[{")]
    [InlineData(2, "--patch", "dlq", "redrive", "--all", "--patch", "@no-such.json")]
    [InlineData(2, "--rate must be at least 1", "dlq", "redrive", "--all", "--rate", "0")]
    [InlineData(2, "either EVENT, or --user", "trail", "--days", "2")]
    [InlineData(1, "no-such.csv", "import", "no-such.csv")]
    [InlineData(0, "complete -o default", "completion", "bash")]
    [InlineData(0, "compdef _pipeline pipeline", "completion", "zsh")]
    [InlineData(0, "Examples:", "--help")]
    [InlineData(0, "Pipeline:Postgres", "process", "--help")]
    public async Task A_command_prints_the_expected_message_and_exit_code(
        int exitCode,
        string printed,
        params string[] args
    )
    {
        await using var process = new HostProcess("Cli", [], args);
        Assert.Equal(exitCode, await process.WaitForCompletionAsync());
        Assert.Contains(printed, process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shell_completion_suggests_the_subcommands()
    {
        await using var process = new HostProcess("Cli", [], "[suggest:13]", "pipeline dlq ");
        Assert.Equal(0, await process.WaitForCompletionAsync());
        Assert.All((string[])["list", "groups", "show", "redrive", "discard"], w =>
            Assert.Contains(w, process.Output, StringComparison.Ordinal)
        );
    }

    internal static Uri Address(string line) =>
        new(line[line.IndexOf("http", StringComparison.Ordinal)..].Split(' ')[0]);

    static Task<string> MetricsAsync(Uri host) => PipelineUnderTest.Http.GetStringAsync(new Uri(host, "metrics"));

    /// <returns>The exit code and the exact standard output.</returns>
    internal static async Task<(int Code, string Output)> RunAsync(Uri ingest, params string[] args)
    {
        var (exitCode, output, error) = await PipelineCommand.RunAsync(args, ("INGEST_URL", ingest.ToString()));
        CurrentTest.Log(error);
        return (exitCode, output);
    }
}
