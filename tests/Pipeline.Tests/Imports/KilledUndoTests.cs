using System.Text.Json;
using Pipeline.Features;
using Pipeline.Operations.Backups;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Imports;

/// <summary>
/// A random month through the API: overlapping sheets, undos, replacements, live events and an erasure. The processor
/// is killed in the middle of an undo. The timesheet must always show the rows of the remaining uploads.
/// </summary>
[Release]
public sealed class KilledUndoTests : IDisposable
{
    const string Erased = "eve",
        July = "stats/timesheet/summary?from=2026-07-01&to=2026-07-31&rate=3600";

    static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true"),
        ShortWrites = ("Pipeline__Influx__Timeout", "00:00:02");

    static readonly string[] People = ["ann", "张伟", Erased];

    readonly Random _random = CurrentTest.NewRandom();
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-undo-").FullName;
    readonly Dictionary<Guid, Row[]> _uploads = [];
    readonly HashSet<Row> _erased = [];
    Row[] _month = [];
    HostProcess _ingest = null!;
    int _liveObjects;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_timesheet_has_the_remaining_rows_after_a_kill_a_restore_and_a_replay()
    {
        TestServers.NeedsPostgresClient();
        await using var restored = await Store.EmptyAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, withInflux: true);
        var point = _random.GetItems(["BeforeUndoCommit", "AfterUndoCommit"], 1)[0];
        var processors = await pipeline.StartProcessorsAsync(ShortWrites, ("PIPELINE_ARMED", $"{point}:KILL:1"));
        _ingest = await pipeline.StartIngestAsync(Operations);
        _month = [.. from user in People from task in Enumerable.Range(0, 8) select NewRow(user, task)];
        await UploadAsync(_month);
        await AssertTimesheetAsync();
        var undo = UndoAsync();
        Assert.Equal(128 + HostProcess.SigKill, await processors.WaitForCompletionAsync());
        processors = await pipeline.StartProcessorsAsync(ShortWrites);
        await undo;

        Func<Task>[] steps =
        [
            UndoAsync,
            UndoAsync,
            UndoAsync,
            ReplaceAsync,
            ReplaceAsync,
            () => EraseAsync(pipeline),
            SendLiveAsync,
            SendLiveAsync,
        ];
        _random.Shuffle(steps);
        foreach (var step in steps)
        {
            await UploadAsync(SomeRows(), "?keep_both=true");
            await step();
            await AssertTimesheetAsync();
        }
        await AssertPointsAsync(pipeline);

        await processors.StopAsync(TimeSpan.FromMinutes(1));
        await RestoreAsync(pipeline.Database, restored);
        var database = ("Pipeline__Postgres__ConnectionString", restored.Database.Uri);
        await pipeline.StartProcessorsAsync(ShortWrites, database);
        _ingest = await pipeline.StartIngestAsync(Operations, database);
        await AssertTimesheetAsync();
        var replays = new ReplayCalls(_ingest);
        await replays.StartAsync("name=again");
        await replays.CaughtUpAsync("again");
        await replays.PromoteAsync("again");
        await AssertTimesheetAsync();
        await UploadAsync(_month);
        await AssertTimesheetAsync();
        Assert.Equal(0, await restored.CountAsync("pipeline.conservation WHERE difference <> 0"));
    }

    [Fact]
    public async Task A_replacement_survives_an_outage_of_the_processors_and_then_of_InfluxDB()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, withInflux: true);
        var processors = await pipeline.StartProcessorsAsync(ShortWrites);
        _ingest = await pipeline.StartIngestAsync(Operations);
        await UploadAsync([new("ann", 0, 12, 1)]);
        await AssertTimesheetAsync();
        await AssertPointsAsync(pipeline);
        await processors.StopAsync(TimeSpan.FromMinutes(1));

        Row[] corrected = [new("ann", 0, 2, 1)];
        var replace = $"?replace={_uploads.Keys.Single()}";
        Assert.True(IsUndoPending(await PostAsync(corrected, replace)));
        var reasons = (await SendAsync(HttpMethod.Get, July)).GetProperty("incomplete_reasons").EnumerateArray();
        Assert.Contains("undo_in_progress", reasons.Select(reason => reason.GetProperty("code").GetString()));

        // No server can listen on port 0.
        await using var relay = new TcpProxy(pipeline.Influx!.Url.Host, 0);
        processors = pipeline.LaunchProcessors(
            ShortWrites,
            ("Pipeline__Influx__Url", $"http://127.0.0.1:{relay.Port}")
        );
        _uploads.Clear();
        await UploadAsync(corrected, replace);
        await AssertTimesheetAsync();
        await processors.WaitForLogAsync("The point rewriter failed", TimeSpan.FromSeconds(30));
        relay.RedirectTo(pipeline.Influx.Url.Port);
        await AssertPointsAsync(pipeline);
    }

    Row NewRow(string user, int task) => new(user, task, _random.Next(1, 400) / 100m, _random.Next(1, 9));

    Row[] SomeRows() => [.. _month.Where((_, i) => i == 0 || _random.Next(2) == 0)];

    Task<JsonElement> PostAsync(Row[] rows, string query)
    {
        var lines = rows.Select(r =>
            $"{r.User},sheets,2026-07-0{1 + (r.Task / 3)},{r.Hours},{r.Objects},{r.User}-{r.Task},submitted\n"
        );
        var file = $"user,project,date,hours,objects,task,status\n{string.Concat(lines)}";
        return SendAsync(HttpMethod.Post, $"sources/table{query}", new StringContent(file));
    }

    async Task UploadAsync(Row[] rows, string query = "")
    {
        var report = await Until.DoneAsync(
            "the file is imported",
            () => PostAsync(rows, query),
            body => !IsUndoPending(body)
        );
        Assert.True(report.GetProperty("refused").GetInt32() == 0, report.ToString());
        _uploads[report.GetProperty("import_id").GetGuid()] = rows;
    }

    async Task UndoAsync()
    {
        var id = _uploads.Keys.ElementAt(_random.Next(_uploads.Count));
        await Until.DoneAsync(
            "the upload is undone",
            async () => (await SendAsync(HttpMethod.Delete, $"imports/{id}")).GetProperty("state").GetString(),
            state => state == "undone"
        );
        _uploads.Remove(id);
    }

    Task ReplaceAsync()
    {
        var replaced = string.Join(',', _uploads.Keys);
        _uploads.Clear();
        _month = [.. _month.Select(row => _random.Next(3) == 0 ? NewRow(row.User, row.Task) : row)];
        return UploadAsync(SomeRows(), $"?replace={replaced}");
    }

    async Task EraseAsync(PipelineUnderTest pipeline)
    {
        await SendAsync(HttpMethod.Delete, $"events/events/{Erased}");
        _erased.UnionWith(_uploads.Values.SelectMany(rows => rows).Where(row => row.User == Erased));
        await Until.DoneAsync(
            "PostgreSQL is erased",
            () =>
                pipeline.Database.ValueAsync<bool>(
                    "SELECT verified_at IS NOT NULL FROM control.erasure_steps WHERE store = 'postgres'"
                ),
            isErased => isErased
        );
    }

    /// <summary>
    /// The event occupies one 10-second slot, at a time that Pipeline also assigns to an imported row.
    /// </summary>
    Task SendLiveAsync()
    {
        var box = new
        {
            event_type = "annotation",
            timestamp = $"2026-07-0{++_liveObjects}T08:00:05Z",
            user_id = "ann",
            project_id = "sheets",
            data = new
            {
                type = "create",
                annotationType = "box",
                duration = 1000,
                success = true,
            },
        };
        return SendAsync(HttpMethod.Post, "events/batch", JsonContent.Create(new { events = new[] { box } }));
    }

    async Task AssertTimesheetAsync()
    {
        var summary = await Until.DoneAsync(
            "the timesheet is complete",
            () => SendAsync(HttpMethod.Get, July),
            body => body.GetProperty("is_complete").GetBoolean()
        );
        var expected =
            from user in People
            let rows = _uploads.Values.SelectMany(u => u).Except(_erased).Where(r => r.User == user).ToList()
            let live = user == "ann" ? _liveObjects : 0
            where rows.Count + live > 0
            select (
                user,
                (rows.Sum(r => r.Hours) * 3600) + (live * 10),
                rows.Sum(r => r.Objects) + live,
                user == Erased ? 0 : rows.Count
            );
        // The anonymous submissions of an erased person affect how their later ones count.
        var actual =
            from person in summary.GetProperty("people").EnumerateArray()
            let user = person.GetProperty("user_id").GetString()!
            select (
                user,
                person.GetProperty("amount").GetDecimal(),
                person.GetProperty("annotations_completed").GetInt32(),
                user == Erased ? 0 : person.GetProperty("tasks_submitted").GetInt32()
            );
        Assert.Equal(expected.Order(), actual.Order());
    }

    static async Task AssertPointsAsync(PipelineUnderTest pipeline)
    {
        await Until.DoneAsync(
            "the undos are applied to InfluxDB",
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.undos WHERE days <> '{}'"),
            pending => pending == 0
        );
        // The erasure can also delete the points of work that arrives while it runs.
        foreach (var user in People.Except([Erased]))
        {
            var rows = await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.events WHERE user_id = $1",
                user
            );
            await Until.DoneAsync(
                $"InfluxDB has {rows} points of {user}",
                async () => (await pipeline.Influx!.CountsAsync("user_id")).GetValueOrDefault(user),
                points => points == rows
            );
        }
    }

    async Task RestoreAsync(TestDatabase from, Store to)
    {
        static Npgsql.NpgsqlConnectionStringBuilder Settings(TestDatabase database) =>
            new PostgresOptions { ConnectionString = database.Uri }.Build("pipeline-backup");
        var file = Path.Combine(_folder, "a.dump");
        await using var source = TestDatabase.CreateDataSource(Settings(from));
        await new Backup(source, Settings(from), AllFeatures.Catalog, _ => { }).WriteAsync(file, Cancellation);
        await ErasureList.WriteAsync(source, _folder, Cancellation);
        await new BackupRestorer(to.Sessions, Settings(to.Database), AllFeatures.Catalog).RunAsync(
            file,
            Path.Combine(_folder, ErasureList.FileName),
            Cancellation
        );
    }

    async Task<JsonElement> SendAsync(HttpMethod method, string path, HttpContent? content = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(_ingest.Url, $"api/v1/{path}"))
        {
            Content = content,
        };
        using var response = await PipelineUnderTest.Http.SendAsync(request, Cancellation);
        var body = await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        Assert.True(response.IsSuccessStatusCode || IsUndoPending(body), $"{method} {path}: {body}");
        return body;
    }

    /// <summary>On a stalled machine, a replacement returns undo_pending and must be retried.</summary>
    static bool IsUndoPending(JsonElement body) =>
        body.TryGetProperty("code", out var code) && code.ValueEquals("undo_pending");

    sealed record Row(string User, int Task, decimal Hours, int Objects);
}
