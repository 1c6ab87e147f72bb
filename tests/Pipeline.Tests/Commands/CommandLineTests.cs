using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>The program <c>pipeline</c>, as it is typed.</summary>
[Slow]
public sealed class CommandLineTests
{
    [Fact]
    public async Task One_process_takes_events_stores_them_and_answers_what_operators_ask()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await using var all = pipeline.LaunchAll(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Python", "off")
        );
        var ingest = Address(await all.LoggedAsync("pipeline ingest: ", TimeSpan.FromMinutes(2)));
        var processors = Address(await all.LoggedAsync("pipeline process: ", TimeSpan.FromMinutes(2)));

        // A table, as somebody saves it.
        var table = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            table,
            "user_id;project_id;timestamp;count\nann;streets;2026-03-02 10:00;12\nann;streets;;3\n"
        );
        var (code, said) = await RunAsync(ingest, "import", table, "--dry-run");
        Assert.Equal((1, true), (code, said.Contains("1 rejected", StringComparison.Ordinal)));
        (code, said) = await RunAsync(ingest, "import", table);
        Assert.Equal((1, true), (code, said.Contains("accepted", StringComparison.Ordinal)));
        File.Delete(table);

        // A dead letter whose text would steer a terminal.
        await pipeline.Topic.PublishAsync([new TopicRecord("k"u8.ToArray(), Encoding.UTF8.GetBytes("{\u001b[31m"))]);
        await pipeline.StoredToTheEndAsync();
        Assert.True(await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events") > 0);
        (code, said) = await RunAsync(ingest, "dlq", "list", "--json");
        var deadLetter = Assert.Single(JsonNode.Parse(said)!.AsArray())!;
        Assert.Equal((0, "malformed_json"), (code, (string?)deadLetter["reason"]));
        (code, said) = await RunAsync(ingest, "dlq", "show", (string)deadLetter["place"]!, "--value");
        Assert.Equal((0, "{\u001b[31m"), (code, said));
        (code, said) = await RunAsync(ingest, "dlq", "list");
        Assert.Equal(
            (0, 2, false),
            (code, said.Trim().Split('\n').Length, said.Contains('\u001b', StringComparison.Ordinal))
        );
        (code, said) = await RunAsync(ingest, "dlq", "groups", "--reason", "no_such");
        Assert.Equal((0, 1), (code, said.Trim().Split('\n').Length));

        await MendAsync(pipeline, ingest, (string)deadLetter["place"]!);

        // Where each of them is.
        var stored = await pipeline.Database.ValueAsync<Guid>("SELECT event_id FROM pipeline.events LIMIT 1");
        (code, said) = await RunAsync(ingest, "trail", $"{stored}");
        Assert.Equal((0, "stored"), (code, said.Split('\n')[0]));
        Assert.All((string[])["occurred", "received", "logged"], step =>
            Assert.Contains($"\t{step}\t", said, StringComparison.Ordinal)
        );
        var (partition, offset) = ((int)deadLetter["partition"]!, (long)deadLetter["offset"]!);
        (code, said) = await RunAsync(ingest, "trail", $"{pipeline.Topic.Name}/{partition}/{offset}");
        Assert.Equal((0, "dead_letter"), (code, said.Split('\n')[0]));
        (code, said) = await RunAsync(ingest, "trail", $"{pipeline.Topic.Name}/{partition}/{offset + 1000}");
        Assert.Equal((0, "in_flight"), (code, said.Split('\n')[0]));
        Assert.Equal(1, (await RunAsync(ingest, "trail", $"{Guid.NewGuid()}")).Code);

        // Two hosts in a process, and each counts its own.
        var (own, other) = (await MetricsAsync(ingest), await MetricsAsync(processors));
        Assert.Contains("pipeline_ingest_events_total", own, StringComparison.Ordinal);
        Assert.DoesNotContain("pipeline_process_offsets_total", own, StringComparison.Ordinal);
        Assert.Contains("pipeline_process_offsets_total", other, StringComparison.Ordinal);
        Assert.DoesNotContain("pipeline_ingest_events_total", other, StringComparison.Ordinal);

        Assert.Equal(0, await all.StopAsync(TimeSpan.FromSeconds(60)));
    }

    /// <summary>Three events without a project are mended, and the record that cannot be is discarded.</summary>
    static async Task MendAsync(PipelineUnderTest pipeline, Uri ingest, string malformed)
    {
        var mend = Path.GetTempFileName();
        await File.WriteAllTextAsync(mend, """[{"op":"add","path":"/project_id","value":"streets"}]""");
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
        await pipeline.StoredToTheEndAsync();
        var (code, said) = await RunAsync(ingest, "dlq", "redrive", "--all", "--patch", "@" + mend, "--dry-run");
        Assert.Equal(1, code);
        Assert.Equal(["refused", "ready", "ready", "ready"], said.Trim().Split('\n').Select(l => l.Split('\t')[0]));
        string[] redrive = ["dlq", "redrive", "--reason", "missing_field", "--patch", "@" + mend, "--yes"];
        (code, said) = await RunAsync(ingest, [.. redrive, "--limit", "1", "--json"]);
        Assert.Equal((0, "produced"), (code, (string?)Assert.Single(JsonNode.Parse(said)!.AsArray())!["outcome"]));
        await pipeline.StoredToTheEndAsync();
        (code, said) = await RunAsync(ingest, [.. redrive, "--rate", "1"]);
        Assert.Equal((0, 2), (code, said.Trim().Split('\n').Length));
        await pipeline.StoredToTheEndAsync();
        Assert.Equal(
            3,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE user_id = 'eve'")
        );
        File.Delete(mend);
        // In a pipe there is nobody to ask.
        Assert.Equal(2, (await RunAsync(ingest, "dlq", "discard", "--all")).Code);
        (code, said) = await RunAsync(ingest, "dlq", "discard", "--reason", "malformed_json", "--yes");
        Assert.Equal((0, $"discarded\t{malformed}\t\n"), (code, said));
        Assert.Equal("[]", (await RunAsync(ingest, "dlq", "list", "--json")).Said.Trim());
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
    public async Task It_says_what_is_wrong_and_how_it_ended(int exitCode, string said, params string[] args)
    {
        await using var process = new HostProcess("Cli", [], args);
        Assert.Equal(exitCode, await process.EndedAsync());
        Assert.Contains(said, process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shell_is_told_what_may_come_next()
    {
        await using var process = new HostProcess("Cli", [], "[suggest:13]", "pipeline dlq ");
        Assert.Equal(0, await process.EndedAsync());
        Assert.All((string[])["list", "groups", "show", "redrive", "discard"], w =>
            Assert.Contains(w, process.Output, StringComparison.Ordinal)
        );
    }

    internal static Uri Address(string line) =>
        new(line[line.IndexOf("http", StringComparison.Ordinal)..].Split(' ')[0]);

    static Task<string> MetricsAsync(Uri host) => PipelineUnderTest.Http.GetStringAsync(new Uri(host, "metrics"));

    /// <returns>What a pipe gets, byte for byte.</returns>
    internal static async Task<(int Code, string Said)> RunAsync(Uri ingest, params string[] args)
    {
        var (exitCode, output, error) = await PipelineCommand.RunAsync(args, ("INGEST_URL", ingest.ToString()));
        Seeds.Say(error);
        return (exitCode, output);
    }
}
