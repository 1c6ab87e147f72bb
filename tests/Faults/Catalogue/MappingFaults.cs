using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// Adds a mapped topic to the event load. Whatever fails, each of its records counts once: its events are stored, it
/// is left out, or it is one dead letter.
/// </summary>
abstract class MappingFault(string name, int usualSeconds) : Fault($"mapped topic: {name}", usualSeconds)
{
    const string Consumer = "mapping";

    static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(60);

    readonly List<IAsyncDisposable> _topics = [];
    (string, string)[] _settings = [];
    string _folder = "";
    int _version;

    protected ForeignTopic Foreign { get; private set; } = null!;

    /// <summary>How many good records may become dead letters because their worker was killed twice.</summary>
    protected virtual int BlamedMax => 0;

    public override Need Needs => Need.Python;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 2, DirectPerSecond = 50 };

    public override (string, string)[] IngestSettings => [("Pipeline__Ingest__Operations", "true")];

    public override (string, string)[] ProcessorsSettings => _settings;

    public override async Task PrepareAsync(FaultRun run)
    {
        Task<TestTopic> CreateAsync(string suffix, int partitions) =>
            TestTopic.CreateAsync($"{run.Topic.Name}.{suffix}", partitions, run.Brokers);
        Foreign = new(await CreateAsync("foreign", FaultRun.Partitions), new Random(run.Random.Next()));
        var (requests, results) = (await CreateAsync("requests", 1), await CreateAsync("results", 1));
        _topics.AddRange(Foreign, requests, results);
        _folder = Directory.CreateDirectory(Path.Combine(run.Lane.Folder, run.DatabaseName)).FullName;
        RewriteTransform();
        _settings =
        [
            ("Pipeline__Processors__Roles", "events-postgres,analysis"),
            ("Pipeline__Kafka__RequestTopics__0__Name", requests.Name),
            ("Pipeline__Kafka__ResultsTopic", results.Name),
            ("Pipeline__Kafka__MappedTopics__0__Name", Foreign.Topic.Name),
            ("Pipeline__Kafka__MappedTopics__0__Transform", "orders"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", _folder),
            // With one worker, one kill can't also hit the record's second attempt.
            ("Pipeline__Analysis__PythonWorkersMax", "1"),
        ];
    }

    public override async Task WaitUntilReadyAsync(FaultRun run)
    {
        Foreign.Start();
        await Until.TrueAsync("the first records are mapped", UsualTime, () => CountMappedAsync(run), n => n >= 100);
    }

    /// <summary>Replaces the file in one step, so that no processor reads half of it.</summary>
    protected void RewriteTransform()
    {
        File.WriteAllText($"{_folder}.new", ForeignRecord.Transform(++_version));
        File.Move($"{_folder}.new", Path.Combine(_folder, "orders.py"), overwrite: true);
    }

    static Task<long> CountMappedAsync(FaultRun run) =>
        run.Database.ValueAsync<long>("SELECT coalesce(sum(next_offset), 0)::bigint FROM control.mapped_partitions");

    /// <summary>Waits until every record that the topic has now is mapped.</summary>
    protected async Task WaitUntilMappedAsync(FaultRun run)
    {
        var ends = await run.EndOffsetsAsync(Foreign.Topic);
        await Until.TrueAsync("every partition is mapped up to its end", UsualTime, FindUnmappedAsync, s => s == "");

        async Task<string> FindUnmappedAsync()
        {
            try
            {
                var positions = await run.Database.RowsAsync(
                    "SELECT partition, next_offset FROM control.mapped_partitions",
                    r => (r.GetInt32(0), r.GetInt64(1))
                );
                var next = positions.ToDictionary();
                return string.Join(", ", ends.Where(e => next.GetValueOrDefault(e.Key) < e.Value));
            }
            catch (NpgsqlException e)
            {
                return e.Message;
            }
        }
    }

    protected static Task<List<(string Value, string Reason, string Message)>> ReadDeadLettersAsync(FaultRun run) =>
        run.Database.RowsAsync(
            "SELECT coalesce(value, ''), reason, message FROM control.dead_letters WHERE consumer = $1",
            r => (Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(0)), r.GetString(1), r.GetString(2)),
            Consumer
        );

    protected static bool IsCrash(string message) => message.StartsWith("Crash", StringComparison.Ordinal);

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        var records = await Foreign.StopAsync();
        await WaitUntilMappedAsync(run);
        await run.WaitUntilStoredAsync(await run.EndOffsetsAsync(), UsualTime);
        Assert.Equal(records.Count, await CountMappedAsync(run));
        await findings.ExpectAsync("Ingest reports no lag for the mapped topic", () => HasNoLagAsync(run));

        var letters = await ReadDeadLettersAsync(run);
        var blamed = letters.Where(l => IsCrash(l.Message)).Select(l => l.Value).ToHashSet();
        var failed = records.Where(r => r.Kind == ForeignRecord.Raises || blamed.Contains(r.ToJson())).ToList();
        findings.Expect(blamed.Count <= BlamedMax, $"{blamed.Count} records were blamed for a crash");
        findings.Expect(
            letters.Select(l => l.Value).Order().SequenceEqual(failed.Select(r => r.ToJson()).Order()),
            $"the {letters.Count} dead letters of the mapping aren't the {failed.Count} records that failed"
        );
        findings.AddRange(letters.Where(l => l.Reason != "transform_failed").Select(l => $"{l}").Take(3));

        // The common checks require the accepted events to be stored once, and the rejected ones not at all.
        var expected = records.Except(failed).Where(r => r.Kind != ForeignRecord.LeftOut).SelectMany(r => r.Marks);
        var marks = expected.ToHashSet();
        run.Ledger.Write(marks, SendOutcome.Accepted);
        run.Ledger.Write(records.SelectMany(r => r.Marks).Except(marks), SendOutcome.Rejected);
        var dead = (await StoredState.ReadAsync(run.Database)).DeadLetters;
        foreach (var reason in dead.Where(l => marks.Contains(l.Mark ?? Guid.Empty)).CountBy(l => l.Reason))
            findings.Add($"{reason.Value} mapped events became dead letters with the reason {reason.Key}");
        var incidents = await run.Database.ValueAsync<long>("SELECT count(*) FROM control.incidents");
        findings.Expect(incidents == 0, "an incident was recorded although Kafka lost nothing");
        CurrentTest.Log($"{records.Count} records: {marks.Count} events, {failed.Count} failed, {blamed.Count} blamed");
    }

    async Task<bool> HasNoLagAsync(FaultRun run)
    {
        using var http = new HttpClient { BaseAddress = run.Ingest.Url };
        using var response = await http.GetAsync(new Uri("api/v1/ops/logs", UriKind.Relative));
        var topics = (await response.Content.ReadFromJsonAsync<JsonObject>())!["other_topics"]?.AsArray();
        return topics?.SingleOrDefault(t => (string?)t!["topic"] == Foreign.Topic.Name)?["partitions"]
                is JsonArray { Count: FaultRun.Partitions } partitions
            && partitions.All(p => (long)p!["lag"]! == 0);
    }

    /// <summary>Confirms that the fault had a record mapped again, and by another version of the file.</summary>
    protected static async Task ExpectTwoVersionsAsync(FaultRun run, Findings findings)
    {
        var records = TopicRecords.Read(run.Brokers, run.Topic.Name, await run.EndOffsetsAsync());
        var changed = records
            .Select(r => Encoding.UTF8.GetString(r.Message.Value))
            .Where(r => r.Contains(ForeignRecord.WithoutId, StringComparison.Ordinal))
            .Distinct()
            .CountBy(r => (string)JsonNode.Parse(r)!["event_id"]!)
            .Count(id => id.Value > 1);
        CurrentTest.Log($"{changed} ids were produced with more than one content");
        findings.Expect(changed > 0, "no id was produced with more than one content, so the fault proved nothing");
    }

    public override async Task CleanUpAsync(Lane lane)
    {
        foreach (var topic in _topics)
            await topic.DisposeAsync();
    }
}

/// <summary>One of two processors is repeatedly killed and restarted, while the transform keeps changing.</summary>
sealed class KilledAtRandomWithMapping() : MappingFault("processors killed at random while the file changes", 0)
{
    static TimeSpan Duration => TimeSpan.FromSeconds(Selection.IsAll ? 120 : 30);

    public override int UsualSeconds => (int)Duration.TotalSeconds + 60;

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run)
    {
        await KillBeforePositionIsStoredAsync(run);
        RewriteTransform();
        await run.StartProcessorsAsync();
        var killing = KilledAtRandom.KillAsync(run, Duration);
        while (await Task.WhenAny(killing, Task.Delay(3000)) != killing)
            RewriteTransform();
        CurrentTest.Log($"{await killing} kills");
    }

    /// <summary>A random kill rarely falls between a batch's events and its position, so this one is aimed.</summary>
    static async Task KillBeforePositionIsStoredAsync(FaultRun run)
    {
        await using var positions = await run.Database.LockAsync("control.mapped_partitions");
        const string Waiting = """
            FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'
                AND query LIKE 'UPDATE control.mapped_partitions%'
            """;
        await Until.TrueAsync("a batch waits to store its position", TimeSpan.FromSeconds(20), () =>
            run.Database.ValueAsync<bool>($"SELECT count(*) > 0 {Waiting}")
        );
        await run.Processors.KillAsync();
        run.MarkFaultStarted();
        // The server would still run the statements that it has received.
        await run.Database.ValueAsync<long>($"SELECT count(pg_terminate_backend(pid, 10000)) {Waiting}");
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await base.CheckAsync(run, findings);
        await ExpectTwoVersionsAsync(run, findings);
    }
}

/// <summary>
/// The Python worker is killed at random moments. At first, the mapping catches up after each kill, so no record may be
/// blamed. The remaining kills follow each other quickly, and every two of them may make one dead letter.
/// </summary>
sealed class PythonKilledWithMapping() : MappingFault("Python workers killed", 50)
{
    const int SingleKills = 10,
        QuickKills = 6;

    int _blamedAfterSingleKills;

    protected override int BlamedMax => QuickKills / 2;

    public override IReadOnlyList<FaultSignal> Signals =>
        [FaultSignal.Increases(FaultSignal.Processors, "pipeline_analysis_worker_deaths_total")];

    public override async Task InjectAsync(FaultRun run)
    {
        for (var kill = 0; kill < SingleKills; kill++)
        {
            Foreign.SendSlow(0.6);
            await KillWorkerAsync(run);
            await WaitUntilMappedAsync(run);
        }
        _blamedAfterSingleKills = (await ReadDeadLettersAsync(run)).Count(l => IsCrash(l.Message));
        Foreign.SendSlow(2);
        for (var kill = 0; kill < QuickKills; kill++)
            await KillWorkerAsync(run);
    }

    static async Task KillWorkerAsync(FaultRun run)
    {
        await Task.Delay(run.Random.Next(200, 900));
        await Until.TrueAsync("a Python worker is killed", TimeSpan.FromSeconds(30), () =>
            PythonWorkers.Kill(run.Processors.Id) > 0
        );
    }

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(_blamedAfterSingleKills == 0, $"{_blamedAfterSingleKills} records were blamed after one kill");
        return base.CheckAsync(run, findings);
    }
}

sealed class BrokerKilledWithMapping() : MappingFault("broker killed and restarted", 45)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(4);

    public override IReadOnlyList<FaultSignal> Signals => FaultSignal.Down(FaultSignal.Processors, "kafka");

    public override Task InjectAsync(FaultRun run) => run.Kafka.Broker.KillAsync(1);

    public override Task HealAsync(FaultRun run) => run.Kafka.Broker.EnsureRunningAsync(1);
}

/// <summary>PostgreSQL loses positions and dead letters, and a changed file maps their records again.</summary>
sealed class PostgresRestoredWithMapping() : MappingFault("PostgreSQL restored from an earlier copy", 50)
{
    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => FaultSignal.Down(FaultSignal.Processors, "postgres");

    public override async Task InjectAsync(FaultRun run)
    {
        await PostgresRestored.RestoreAsync(run, MapWithBothVersionsAsync);

        async Task MapWithBothVersionsAsync()
        {
            await WaitUntilMappedAsync(run);
            RewriteTransform();
            await Until.TrueAsync("the changed file is in use", TimeSpan.FromSeconds(20), () =>
                run.Database.ValueAsync<bool>(
                    "SELECT count(*) > 0 FROM rev_1.unpacked_events WHERE position($1 IN value) > 0",
                    "\"version\":2"u8.ToArray()
                )
            );
        }
    }

    public override Task HealAsync(FaultRun run) => run.Postgres.EnsureRunningAsync();

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        await base.CheckAsync(run, findings);
        await ExpectTwoVersionsAsync(run, findings);
    }
}
