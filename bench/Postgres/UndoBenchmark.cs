using System.Diagnostics;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>
/// The time to undo a sheet of 1,000 rows in a large database. The rows name the same people, projects and days as the
/// other events. All events are logged in one week, so every scan reads all of them.
/// </summary>
static class UndoBenchmark
{
    const int Rows = 1000,
        People = 50,
        Projects = 10;

    /// <summary>The simulated tasks aren't derived, because that takes longer than everything else.</summary>
    const string SkipFollower = """
        INSERT INTO rev_1.followed_logs SELECT log_id, next_offset, 4 FROM rev_1.offsets
        """;

    const string Followed = "SELECT coalesce(sum(next_offset), 0)::bigint FROM rev_1.followed_logs";

    const string IsLocked = """
        SELECT count(*) FROM pg_locks WHERE relation = 'rev_1.offsets'::regclass AND mode = 'ExclusiveLock'
        """;

    static readonly DateTimeOffset Today = DateTime.UtcNow.Date;

    static readonly (string Name, string Columns, Func<int, string> Cells)[] Sheets =
    [
        ("hours", "hours,objects", _ => "7.5,0"),
        ("hours, objects and tasks", "hours,objects,task,status", row => $"7.5,40,t{row},submitted"),
        ("objects with ids", "minutes,objects,id", row => $"5,1,o{row}"),
    ];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var database = await BenchDatabase.CreateAsync(servers);
        report.Figure("stored events", await FillAsync(database, quick ? 1_000_000 : 10_000_000), "");
        var topic = await servers.NewTopicAsync("undo");
        Dictionary<string, string> Settings() =>
            new()
            {
                ["Pipeline__Postgres__ConnectionString"] = database.Uri,
                ["Pipeline__Ingest__Operations"] = "true",
                ["Pipeline__Kafka__EventsTopic"] = topic,
                ["Pipeline__Kafka__EventTopics__0__Name"] = topic,
                ["Pipeline__Kafka__GroupPrefix"] = topic + ".",
                ["Pipeline__Processors__Roles"] = "events-postgres",
            };
        await using (var ingest = HostProcess.Ours(servers, "Ingest", Settings()))
        await using (HostProcess.Ours(servers, "Processors", Settings()))
        {
            using var http = new HttpClient { BaseAddress = new Uri(await ingest.ListeningAsync(), "api/v1/") };
            for (var round = 0; round < (quick ? 1 : 3); round++)
                foreach (var (name, columns, cells) in Sheets)
                {
                    var (id, events) = await ImportAsync(http, database, Sheet(columns, cells));
                    var (seconds, locked) = await UndoAsync(http, database, id, events);
                    report.Figure($"undo: {name}", seconds, "s", $"{events:N0} events; writers wait {locked:N1} s");
                }
        }
        await servers.DropTopicAsync(topic);
    }

    static async Task<int> FillAsync(BenchDatabase database, int count)
    {
        var team = new SimulationOptions
        {
            Users = 300,
            Projects = Projects,
            Days = 91,
            Until = Today,
        };
        using var events = new SimulatedWork(team.WithEvents(count)).Events().GetEnumerator();
        var (stored, _, _) = await StoredYear.WriteAsync(database.Uri, events, count, followsTasks: false);
        foreach (var sql in (string[])[SkipFollower, "VACUUM (ANALYZE) rev_1.events"])
        {
            await using var command = database.Source.CreateCommand(sql);
            command.CommandTimeout = 0;
            await command.ExecuteNonQueryAsync();
        }
        return stored;
    }

    static string Sheet(string columns, Func<int, string> cells) =>
        $"user,project,date,{columns}\n"
        + string.Concat(
            from row in Enumerable.Range(0, Rows)
            select $"{SimulatedYear.UserId(row % People)},{SimulatedYear.ProjectId(row % Projects)},"
                + $"{Today.AddDays(-2 - (row / People)):yyyy-MM-dd},{cells(row)}\n"
        );

    static async Task<(Guid Id, long Events)> ImportAsync(HttpClient http, BenchDatabase database, string sheet)
    {
        var before = await database.CountAsync(Followed);
        var result = await ReadAsync(http.PostAsync("sources/table", new StringContent(sheet)));
        var events = result.GetProperty("accepted").GetInt64();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        while (await database.CountAsync(Followed) < before + events)
            await Task.Delay(100, timeout.Token);
        return (result.GetProperty("import_id").GetGuid(), events);
    }

    static async Task<(double Seconds, double Locked)> UndoAsync(
        HttpClient http,
        BenchDatabase database,
        Guid id,
        long events
    )
    {
        var (total, locked) = (Stopwatch.StartNew(), new Stopwatch());
        JsonElement result;
        do
        {
            var undo = ReadAsync(http.DeleteAsync($"imports/{id}"));
            for (; !undo.IsCompleted; await Task.Delay(50))
                if (await database.CountAsync(IsLocked) > 0)
                    locked.Start();
                else
                    locked.Stop();
            result = await undo;
        } while (result.GetProperty("state").GetString() == "undoing" && total.Elapsed < TimeSpan.FromMinutes(10));
        return result.GetProperty("events_removed").GetInt64() == events
            ? (total.Elapsed.TotalSeconds, locked.Elapsed.TotalSeconds)
            : throw new InvalidOperationException($"Expected the undo to remove {events} events: {result}");
    }

    static async Task<JsonElement> ReadAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        var body = await response.Content.ReadFromJsonAsync<JsonElement>();
        return response.IsSuccessStatusCode ? body : throw new InvalidOperationException($"The request failed: {body}");
    }
}
