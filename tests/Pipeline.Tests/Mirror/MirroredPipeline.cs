using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Transforms;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Mirror;

/// <summary>A running pipeline, and a folder that mirrors it.</summary>
sealed class MirroredPipeline(TransformPipeline hosts) : IAsyncDisposable
{
    readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("pipeline-mirror-");

    public TransformPipeline Hosts => hosts;

    public string Root => _root.FullName;

    public string Folder => Path.Combine(Root, "events");

    /// <summary>All event files, for a query.</summary>
    public string Events => $"read_parquet('{Folder}/logged_date=*/*.parquet', hive_partitioning = true)";

    public static string DuckDb
    {
        get
        {
            var path = Environment.GetEnvironmentVariable("PIPELINE_TEST_DUCKDB");
            Assert.SkipWhen(string.IsNullOrEmpty(path), "DuckDB is required. Install it or micromamba.");
            return path;
        }
    }

    /// <summary>The topic has no broker timestamps, so a replay must take the log times from the live rows.</summary>
    public static async Task<MirroredPipeline> StartAsync()
    {
        TestServers.NeedsRealKafka("settings of topics");
        Assert.True(File.Exists(DuckDb), DuckDb);
        var hosts = await TransformPipeline.CreateAsync(topicSetting: ("message.timestamp.type", "CreateTime"));
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync();
        return new(hosts);
    }

    public static string Event(string user, string data, string type = "custom", string more = "") =>
        $$"""{"event_id":"{{Guid.NewGuid()}}","event_type":"{{type}}","timestamp":"{{DateTime.UtcNow.AddHours(-1):O}}","user_id":"{{user}}","project_id":"streets","data":{{data}}{{more}}}""";

    public async Task SendAsync(params IEnumerable<string> events)
    {
        await hosts.Pipeline.Topic.PublishAsync(
            events.Select((json, i) => new TopicRecord(null, Encoding.UTF8.GetBytes(json), i % 2))
        );
        await hosts.Pipeline.WaitUntilStoredAsync();
    }

    /// <summary>Only a broker's clock sets the time of logging, so this moves today's rows to earlier days.</summary>
    /// <param name="daysAgo">An SQL expression.</param>
    public Task AgeAsync(string daysAgo) =>
        hosts.Database.RowsAsync(
            $"""
            BEGIN; SET LOCAL search_path = rev_1;
            SELECT ensure_week(now() - n * interval '24 hours') FROM (SELECT DISTINCT {daysAgo} AS n FROM events) AS ages;
            UPDATE events SET logged_at = logged_at - ({daysAgo}) * interval '24 hours' WHERE logged_at > now() - interval '1 hour';
            UPDATE event_ledger l SET logged_at = e.logged_at FROM events e WHERE e.event_id = l.event_id;
            DELETE FROM logged_days;
            INSERT INTO logged_days (tenant, day, log_id, events, first_offset, last_offset)
            SELECT tenant, (logged_at AT TIME ZONE 'UTC')::date, log_id, count(*), min("offset"), max("offset") FROM events GROUP BY 1, 2, 3;
            COMMIT
            """,
            _ => 0
        );

    /// <returns>The report.</returns>
    public async Task<JsonNode> MirrorAsync()
    {
        var (code, output, error) = await PipelineCommand.RunAsync(
            ["mirror", Folder, "--json"],
            ("INGEST_URL", $"{hosts.Ingest.Url}")
        );
        Assert.True(code == 0, error);
        return JsonNode.Parse(output)!;
    }

    public Process StartRun() =>
        TestCosts.StartProcess(
            new ProcessStartInfo("dotnet", [HostBuild.Program("Cli"), "mirror", Folder, "--url", $"{hosts.Ingest.Url}"])
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            }
        );

    public static string[] Written(JsonNode report) =>
        [.. report["written"]!.AsArray().Select(d => (string)d!["day"]!)];

    public async Task<JsonArray> QueryAsync(string sql)
    {
        var file = Path.Combine(Root, "query.sql");
        await File.WriteAllTextAsync(file, $"SET TimeZone = 'UTC'; {sql}");
        var (code, output) = await Bash.RunAsync($"{DuckDb} -json -bail <{file}", TimeSpan.FromMinutes(1));
        Assert.True(code == 0, output);
        return JsonNode.Parse(output.Trim() is "" or "[{]" ? "[]" : output)!.AsArray();
    }

    public async Task<string> ValueAsync(string sql) =>
        $"{Assert.Single(await QueryAsync(sql))!.AsObject().Single().Value}";

    public async ValueTask DisposeAsync()
    {
        await hosts.DisposeAsync();
        _root.Delete(recursive: true);
    }
}
