using System.Diagnostics;
using System.Text.Json;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.Backups;
using Pipeline.Pipeline.Tests.Metrics;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Compatibility;

/// <summary>Opens databases that earlier releases wrote, and compares the responses with the recorded ones.</summary>
public sealed class FormatTests
{
    const double FloatTolerance = 1e-12;

    /// <summary>
    /// Fields whose recorded values were wrong, and why. They are compared with the oracle's values instead.
    /// </summary>
    static readonly Dictionary<string, string> Corrected = new()
    {
        ["net_annotations"] =
            "An object that was completed without a create was not added, and one that was deleted without having been added was subtracted.",
    };

    const string Agreement = "/api/v1/stats/projects/pets/agreement";

    /// <summary>The recorded messages of dead letters, and their current wording.</summary>
    static readonly Dictionary<string, string> Reworded = new()
    {
        ["user_id is required."] =
            "user_id is required: a string of 1 to 128 characters without control characters, or an integer.",
        ["The event is not valid JSON (RFC 8259)."] = "The event is not valid JSON: line 1, byte 1.",
    };

    [Fact]
    [Smoke]
    public async Task A_database_of_format_1_returns_the_recorded_responses()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var ingest = await OpenAsync(pipeline, "format-1");
        using var recordedFile = JsonDocument.Parse(
            await File.ReadAllBytesAsync(Repository.Fixture("format-1/answers.json"))
        );

        await AssertRecordedOrCorrectedAsync(pipeline, ingest, recordedFile);
        foreach (
            var (outcome, n) in recordedFile
                .RootElement.GetProperty("outcomes")
                .EnumerateObject()
                .Select(o => (o.Name, o.Value.GetString()))
        )
            Assert.Equal(
                (outcome, n),
                (
                    outcome,
                    await pipeline.Database.ValueAsync<string>(
                        "SELECT sum(n)::text FROM pipeline.outcomes WHERE outcome = $1",
                        outcome
                    )
                )
            );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Theory]
    [InlineData("format-2")]
    [InlineData("format-3")]
    [InlineData("format-4")]
    [InlineData("format-5")]
    [InlineData("format-6")]
    [Smoke]
    public async Task A_database_of_each_release_returns_the_recorded_responses(string format)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var ingest = await OpenAsync(pipeline, format);
        // Without processors, Ingest can measure only its own topic, and would call a pay statement incomplete.
        await pipeline.Database.RowsAsync("UPDATE pipeline.offsets SET topic = $1", _ => 0, pipeline.Topic.Name);

        await AssertRecordedAsync(ingest, format);
        Assert.Equal(
            await pipeline.Database.ValueAsync<long>(
                """
                SELECT count(*) FROM pipeline.events
                WHERE event_type <> 8 AND (event_type, convert_from(value, 'UTF8')::json #>> '{data,action}') IS DISTINCT FROM (4, 'heartbeat')
                """
            ),
            await pipeline.Database.ValueAsync<long>(
                $"SELECT sum(events) FROM {await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live")}.event_blocks"
            )
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Theory]
    [Release]
    [InlineData("format-1")]
    [InlineData("format-2")]
    [InlineData("format-3")]
    [InlineData("format-4")]
    [InlineData("format-5")]
    [InlineData("format-6")]
    public async Task A_restored_backup_of_each_release_returns_the_recorded_responses(string format)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        using var folder = new BackupFolder(pipeline);
        await RestoreAsync(pipeline.Database, Repository.Fixture($"{format}/postgres.dump"));
        var file = await folder.BackUpAsync();
        await folder.LoseDatabaseAsync();

        await folder.RestoreAsync(file);

        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.conversions"));
        await pipeline.Database.BuildBlocksAsync();
        await pipeline.Database.RowsAsync("UPDATE pipeline.offsets SET topic = $1", _ => 0, pipeline.Topic.Name);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        if (format == "format-1")
        {
            using var recorded = JsonDocument.Parse(
                await File.ReadAllBytesAsync(Repository.Fixture("format-1/answers.json"))
            );
            await AssertRecordedOrCorrectedAsync(pipeline, ingest, recorded);
        }
        else
            await AssertRecordedAsync(ingest, format, except: Agreement, isRestored: true);
        if (format is not ("format-1" or "format-2" or "format-3"))
            await AssertLabelsAreScoredAgainAsync(pipeline, ingest, format);
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>A backup has the labels, but not their scores.</summary>
    static async Task AssertLabelsAreScoredAgainAsync(PipelineUnderTest pipeline, HostProcess ingest, string format)
    {
        await pipeline.WithAnalysisAsync(1);
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "analysis"),
            ("Pipeline__Analysis__Python", "off")
        );
        var now = await Until.DoneAsync(
            "the labels are scored",
            () => StatisticsApiTests.QueryAsync(ingest, Agreement["/api/v1/".Length..]),
            response => response.GetProperty("is_current").GetBoolean()
        );
        var recorded = JsonElement.Parse(await File.ReadAllBytesAsync(Repository.Fixture($"{format}/answers.json")));
        var before = recorded.GetProperty("answers").GetProperty(Agreement).GetProperty("questions");
        Assert.Empty(Differences(Agreement, before, now.GetProperty("questions")));
    }

    [Theory]
    [Release]
    [InlineData("format-3")]
    [InlineData("format-4")]
    [InlineData("format-5")]
    [InlineData("format-6")]
    public async Task Importing_the_files_of_a_database_again_adds_nothing(string format)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        var ingest = await OpenAsync(pipeline, format);
        const string counts = """
            SELECT concat_ws(' ', (SELECT count(*) FROM pipeline.events), (SELECT count(*) FROM pipeline.dead_letters),
                (SELECT count(*) FROM control.imported_rows))
            """;
        var before = await pipeline.Database.ValueAsync<string>(counts);
        await pipeline.StartProcessorsAsync();

        var tables = Directory.GetFiles(Repository.Fixture(format), "*.csv");
        foreach (var file in tables.Append(Repository.Fixture("label-studio/04-drafts/export.json")))
        {
            using var body = new ByteArrayContent(await File.ReadAllBytesAsync(file));
            using var response = await PipelineUnderTest.Http.PostAsync(new Uri(ingest.Url, "api/v1/sources"), body);
            var report = JsonElement.Parse(await response.Content.ReadAsStringAsync());
            // Its ranges were stored as lengths, so it is offered as a replacement.
            if (Path.GetFileName(file) == "shifts.csv")
            {
                Assert.Equal("conflicting_rows", report.GetProperty("code").GetString());
                Assert.Equal(1, report.GetProperty("changes").GetProperty("replaces").GetArrayLength());
                continue;
            }
            Assert.True(response.IsSuccessStatusCode, $"{report}");
            Assert.Equal(0, report.GetProperty("refused").GetInt32());
            Assert.True(report.GetProperty("already_known").GetInt32() > 0, $"{report}");
        }
        // The database also has the offsets of the topic that filled it.
        var sent = (await pipeline.Topic.EndOffsetsAsync()).Values.Sum();
        await Until.DoneAsync(
            "the imported events are processed",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT coalesce(sum(next_offset), 0)::bigint FROM pipeline.offsets WHERE topic = $1",
                    pipeline.Topic.Name
                ),
            processed => processed >= sent
        );
        await pipeline.WaitForTaskStatesAsync();
        await WaitForRunningConsumerAsync(ingest);

        Assert.Equal(before, await pipeline.Database.ValueAsync<string>(counts));
        // The list has every upload, even one that added nothing.
        await pipeline.Database.WaitForBlocksAsync();
        await AssertRecordedAsync(ingest, format, except: "/api/v1/imports");
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    [Slow]
    public Task A_database_of_the_previous_release_is_migrated_in_place_while_events_arrive() =>
        MigrateWhileEventsArriveAsync("format-6");

    [Theory]
    [Release]
    [InlineData("format-1")]
    [InlineData("format-2")]
    [InlineData("format-3")]
    [InlineData("format-4")]
    [InlineData("format-5")]
    public Task A_database_of_an_older_release_is_migrated_in_place_while_events_arrive(string format) =>
        MigrateWhileEventsArriveAsync(format);

    static async Task MigrateWhileEventsArriveAsync(string format)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, isEmpty: true);
        await RestoreAsync(pipeline.Database, Repository.Fixture($"{format}/postgres.dump"));
        const string earlier = """
            SELECT md5(string_agg(concat(log_id, "offset", event_id, occurred_at, header, value), '' ORDER BY log_id, "offset"))
            FROM pipeline.events WHERE tenant <> 'arriving'
            """;
        var before = await pipeline.Database.ValueAsync<string>(earlier);
        var sent = new List<byte[]>();

        var starting = pipeline.StartProcessorsAsync(("Pipeline__Kafka__EventTopics__0__Tenant", "arriving"));
        foreach (var lines in File.ReadLines(Repository.Fixture("activity-2000.ndjson")).Chunk(20))
        {
            var values = lines.Select(System.Text.Encoding.UTF8.GetBytes).ToList();
            await pipeline.Topic.PublishAsync(values.Select(v => new TopicRecord(v[..20], v)));
            sent.AddRange(values);
            // The last events arrive after the migration.
            if (sent.Count == 1900)
            {
                await starting;
                await Until.DoneAsync(
                    "the schema is migrated",
                    () =>
                        pipeline.Database.ValueAsync<bool>(
                            "SELECT to_regclass(revision || '.unpacked_events') IS NOT NULL FROM control.live"
                        ),
                    isMigrated => isMigrated
                );
            }
        }
        await Until.DoneAsync(
            "the new events are stored",
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE tenant = 'arriving'"),
            stored => stored == sent.Count
        );

        Assert.Equal(before, await pipeline.Database.ValueAsync<string>(earlier));
        var stored = await pipeline.Database.RowsAsync(
            "SELECT value FROM pipeline.events WHERE tenant = 'arriving'",
            r => r.GetFieldValue<byte[]>(0)
        );
        Assert.Equal(sent.Select(Convert.ToHexString).Order(), stored.Select(Convert.ToHexString).Order());
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        // The later formats' responses report whether the task metrics are up to date.
        if (format != "format-1")
            await pipeline.WaitForTaskStatesAsync();
        await WaitForRunningConsumerAsync(ingest);
        await pipeline.Database.WaitForBlocksAsync();
        await AssertRecordedAsync(ingest, format);
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>Kafka has none of the database's events, so the replay reads only rows.</summary>
    [Fact]
    [Release]
    public async Task Replaying_a_database_of_format_1_applies_the_current_metric_definitions()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, isEmpty: true);
        await RestoreAsync(pipeline.Database, Repository.Fixture("format-1/postgres.dump"));
        using var recordedFile = JsonDocument.Parse(
            await File.ReadAllBytesAsync(Repository.Fixture("format-1/answers.json"))
        );
        // Pretends that the database was filled from this topic, which has since been recreated.
        await pipeline.Database.RowsAsync("UPDATE rev_1.offsets SET topic = $1", r => 0, pipeline.Topic.Name);
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await pipeline.StartProcessorsAsync(("Pipeline__Kafka__AcceptNewLogs", "true"));
        await Until.DoneAsync(
            "the schema is migrated",
            () => pipeline.Database.ValueAsync<bool>("SELECT to_regclass('control.replays') IS NOT NULL"),
            exists => exists
        );
        var replays = new ReplayCalls(ingest);
        await replays.StartAsync("name=again");
        await replays.CaughtUpAsync("again");
        await replays.PromoteAsync("again", force: true);
        await pipeline.WaitForTaskStatesAsync();
        var (oracle, compared) = (await StoredAsync(pipeline.Database), 0);
        foreach (var path in recordedFile.RootElement.GetProperty("answers").EnumerateObject().Select(a => a.Name))
            if (QueryOracle(oracle, path) is { } metrics)
            {
                Assert.Empty(
                    metrics.DifferencesFrom(await StatisticsApiTests.QueryAsync(ingest, path["/api/v1/".Length..]))
                );
                compared++;
            }
        Assert.True(compared > 5, $"{compared} responses were compared");
        // Erased events have no rows, so the replay doesn't count them.
        Assert.Equal(
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.events"),
            await pipeline.Database.ValueAsync<long>(
                "SELECT sum(n)::bigint FROM pipeline.outcomes WHERE outcome = 'stored'"
            )
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>Until then, Ingest can't rule out a backlog in the topic that filled the database.</summary>
    static Task WaitForRunningConsumerAsync(HostProcess ingest) =>
        Until.DoneAsync(
            "a heartbeat reports the consumer as running",
            async () =>
                $"{(await StatisticsApiTests.QueryAsync(ingest, "ops/status")).GetProperty("consumers")[0].GetProperty("state")}",
            state => state == "running"
        );

    /// <summary>Restores and migrates a database, and starts Ingest on it.</summary>
    static async Task<HostProcess> OpenAsync(PipelineUnderTest pipeline, string format)
    {
        await RestoreAsync(pipeline.Database, Repository.Fixture($"{format}/postgres.dump"));
        // Only migrate: running processors would apply retention, so the result would depend on today's date.
        var (exitCode, output) = await pipeline.CommandAsync("Processors", ["--migrate"]);
        Assert.True(exitCode == 0, output);
        await pipeline.Database.BuildBlocksAsync();
        return await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
    }

    static async Task AssertRecordedAsync(
        HostProcess ingest,
        string format,
        string? except = null,
        bool isRestored = false
    )
    {
        var answers = await File.ReadAllTextAsync(Repository.Fixture($"{format}/answers.json"));
        // Release 0.4.0 stored a nested field, but didn't list it.
        if (format == "format-5")
            answers = answers.Replace(
                """{"name":"sensor","kind":"number","count":40}]""",
                """{"name":"sensor","kind":"number","count":40},{"name":"browser.name","kind":"text","count":160}]"""
            );
        using var recorded = JsonDocument.Parse(answers);
        var differences = new List<string>();
        foreach (
            var recording in recorded.RootElement.GetProperty("answers").EnumerateObject().Where(a => a.Name != except)
        )
        {
            var now = await StatisticsApiTests.QueryAsync(ingest, recording.Name["/api/v1/".Length..]);
            // Format 4's label results follow older rules. They stay outdated, because no host has the role analysis.
            var isOutdated = format == "format-4" && recording.Name == Agreement;
            if (isOutdated)
                Assert.False(now.GetProperty("is_current").GetBoolean());
            differences.AddRange(
                Differences(recording.Name, recording.Value, now)
                    .Where(d => !isOutdated || d.Field != "is_current")
                    // A pay statement tells of the restore.
                    .Where(d => !isRestored || d.Field != "restore")
                    .Where(d => format != "format-1" || !Corrected.ContainsKey(d.Field))
                    .Select(d => d.Text)
            );
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    static async Task AssertRecordedOrCorrectedAsync(
        PipelineUnderTest pipeline,
        HostProcess ingest,
        JsonDocument recordedFile
    )
    {
        var (oracle, differences, corrected) = (await StoredAsync(pipeline.Database), new List<string>(), 0);
        foreach (
            var (path, before) in recordedFile
                .RootElement.GetProperty("answers")
                .EnumerateObject()
                .Select(a => (a.Name, a.Value))
        )
        {
            var now = await StatisticsApiTests.QueryAsync(ingest, path["/api/v1/".Length..]);
            foreach (var difference in Differences(path, before, now))
                if (
                    Corrected.ContainsKey(difference.Field)
                    && QueryOracle(oracle, path) is { } metrics
                    && !metrics.DifferencesFrom(now).Any(d => d.StartsWith(difference.Field, StringComparison.Ordinal))
                )
                    corrected++;
                else
                    differences.Add(difference.Text);
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
        CurrentTest.Log($"{corrected} values were corrected");
        Assert.True(corrected > 0);
    }

    /// <summary>The recorded fields that are now missing or have another value. New fields are allowed.</summary>
    static IEnumerable<(string Field, string Text)> Differences(
        string path,
        JsonElement before,
        JsonElement now,
        string field = ""
    )
    {
        if (before.ValueKind == JsonValueKind.Object && now.ValueKind == JsonValueKind.Object)
            return before
                .EnumerateObject()
                .SelectMany(p =>
                    now.TryGetProperty(p.Name, out var value)
                        ? Differences($"{path}/{p.Name}", p.Value, value, p.Name)
                        : [(p.Name, $"{path}/{p.Name} is missing")]
                );
        if (
            before.ValueKind == JsonValueKind.Array
            && now.ValueKind == JsonValueKind.Array
            && before.GetArrayLength() == now.GetArrayLength()
        )
            return before
                .EnumerateArray()
                .Zip(now.EnumerateArray())
                .SelectMany((pair, i) => Differences($"{path}/{i}", pair.First, pair.Second, field));
        if (field == "message" && Reworded.TryGetValue($"{before}", out var message))
            before = JsonSerializer.SerializeToElement(message);
        return AreEqual(before, now) ? [] : [(field, $"{path} was {before.GetRawText()} and is {now.GetRawText()}")];
    }

    static bool AreEqual(JsonElement before, JsonElement now) =>
        before.ValueKind == JsonValueKind.Number && now.ValueKind == JsonValueKind.Number
            ? Math.Abs(before.GetDouble() - now.GetDouble()) <= FloatTolerance * Math.Abs(before.GetDouble())
            : JsonElement.DeepEquals(before, now);

    static ExpectedMetrics? QueryOracle(MetricsOracle oracle, string path) =>
        path.Split('/')[^2] switch
        {
            "stats" => oracle.User(path.Split('/')[^1]).ForOlderClients(),
            "projects" => oracle.Project(path.Split('/')[^1]),
            _ => null,
        };

    static async Task<MetricsOracle> StoredAsync(TestDatabase database) =>
        MetricsOracle.Of(
            await database.RowsAsync(
                "SELECT value, received_at, event_id FROM pipeline.events WHERE tenant = 'default' ORDER BY log_id, \"offset\"",
                r => new TraceEvent(r.GetFieldValue<byte[]>(0), r.GetFieldValue<DateTimeOffset>(1))
                {
                    DerivedId = r.GetGuid(2),
                }
            )
        );

    internal static async Task RestoreAsync(TestDatabase database, string dump)
    {
        var uri = new Uri(database.Uri);
        var user = uri.UserInfo.Split(':', 2);
        TestServers.NeedsPostgresClient();
        var start = new ProcessStartInfo(
            "pg_restore",
            [
                "--no-owner",
                "--no-privileges",
                // The conservation check runs meanwhile, and must not see a partly restored database.
                "--single-transaction",
                "-h",
                uri.Host,
                "-p",
                $"{uri.Port}",
                "-U",
                Uri.UnescapeDataString(user[0]),
                "-d",
                uri.AbsolutePath[1..],
                dump,
            ]
        )
        {
            RedirectStandardError = true,
            Environment = { ["PGPASSWORD"] = Uri.UnescapeDataString(user[^1]) },
        };
        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, errors);
    }
}
