using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Mirror;

/// <summary>Whatever has happened, a finished run leaves exactly the stored events, and rewrites only changed days.</summary>
[Slow]
public sealed class MirrorPropertyTests
{
    const string Repair = """
        def transform(record):
            if record["event_type"] != "custom":
                return record
            return None if record["data"]["n"] % 7 == 0 else {**record, "project_id": record["project_id"] + "x"}
        """;

    readonly Random _random = CurrentTest.NewRandom();
    readonly List<string> _users = [.. Enumerable.Range(0, 12).Select(n => $"user-{n}")];
    readonly List<string> _erased = [];
    readonly List<string> _imports = [];
    MirroredPipeline _mirror = null!;
    int _replays;

    [Fact]
    public async Task The_folder_equals_the_database_after_random_changes_and_killed_runs()
    {
        await using var mirror = _mirror = await MirroredPipeline.StartAsync();
        mirror.Hosts.Folder.Write("fix", Repair);
        await SendAsync(300);
        for (var n = 0; n < 3; n++)
            await ImportAsync();
        // A person works on two of the days, so that an erasure leaves others unchanged.
        await mirror.AgeAsync("1 + abs(hashtext(user_id) % 9) + \"offset\" % 2");
        await mirror.MirrorAsync();
        var before = await AssertEqualAsync();

        (Func<Task> RunAsync, bool MayChangeAll)[] steps =
        [
            (() => SendAsync(40), false),
            (EraseAsync, false),
            (EraseAsync, false),
            (UndoAsync, false),
            (UndoAsync, false),
            (ImportAsync, false),
            (() => PromoteAsync(""), true),
            (RepairAsync, true),
            (RollBackAsync, true),
        ];
        _random.Shuffle(steps);
        foreach (var (step, mayChangeAll) in steps)
        {
            CurrentTest.Log(step.Method.Name);
            await step();
            if (mayChangeAll)
                await KillRunAsync(_random.Next(300));
            var written = MirroredPipeline.Written(await mirror.MirrorAsync());
            var after = await AssertEqualAsync();
            var changed = after.Keys.Where(day => before.GetValueOrDefault(day) != after[day]).Order();
            if (mayChangeAll)
                Assert.NotEmpty(written);
            else
                Assert.Equal(changed, written);
            before = after;
        }
        Assert.Empty(MirroredPipeline.Written(await mirror.MirrorAsync()));
    }

    string AnyUser() => _users[_random.Next(_users.Count)];

    Task SendAsync(int count) =>
        _mirror.SendAsync(
            Enumerable
                .Range(0, count)
                .Select(n =>
                    _random.Next(40) switch
                    {
                        0 => MirroredPipeline.Event(
                            AnyUser(),
                            $$$"""{"name":"reviewed","n":{{{n}}},"of":{"user_id":"{{{AnyUser()}}}"}}"""
                        ),
                        1 => MirroredPipeline.Event(
                            AnyUser(),
                            $$"""{"type":"assign","taskId":"t{{n}}","assignee":"{{AnyUser()}}"}""",
                            "task_status"
                        ),
                        < 6 => MirroredPipeline.Event(
                            AnyUser(),
                            """{"action":"heartbeat","element":"page"}""",
                            "user_interaction"
                        ),
                        < 20 => MirroredPipeline.Event(AnyUser(), $$"""{"name":"frame","n":{{n}},"text":"街 %s"}"""),
                        _ => MirroredPipeline.Event(
                            AnyUser(),
                            $$"""{"type":"create","annotationType":"box","duration":{{n + 1}},"success":true}""",
                            "annotation"
                        ),
                    }
                )
        );

    async Task ImportAsync()
    {
        var entry =
            $$"""{"id":"{{Guid.NewGuid()}}","user_id":"importer-{{_random.Next()}}","project_id":"imported","date":"{{DateTime.UtcNow.AddDays(-2):yyyy-MM-dd}}","hours":1,"reason":"Training"}""";
        var report = await _mirror.Hosts.CallAsync(HttpMethod.Post, "imports/entries", entry);
        _imports.Add($"{report["import_id"] ?? report["id"]}");
        await _mirror.Hosts.Pipeline.WaitUntilStoredAsync();
    }

    async Task UndoAsync()
    {
        var id = _imports[_random.Next(_imports.Count)];
        _imports.Remove(id);
        await _mirror.Hosts.CallAsync(HttpMethod.Delete, $"imports/{id}");
        await Until.DoneAsync(
            "the undo has finished",
            () => _mirror.Hosts.Database.ValueAsync<bool>("SELECT bool_and(state = 'done') FROM control.undos"),
            isDone => isDone
        );
    }

    async Task EraseAsync()
    {
        var user = AnyUser();
        _users.Remove(user);
        _erased.Add(user);
        await _mirror.Hosts.RunAsync("erasure", "start", user, "--wait", "--yes");
    }

    Task RepairAsync() =>
        PromoteAsync(
            $"&repair=fix&repair_from={DateTime.UtcNow.AddDays(-1):yyyy-MM-dd}T00:00:00Z&repair_to={DateTime.UtcNow.AddDays(1):yyyy-MM-dd}T00:00:00Z"
        );

    async Task PromoteAsync(string query)
    {
        // Only a few revisions can exist at a time.
        foreach (var old in await _mirror.Hosts.TextsAsync("SELECT name FROM control.replays WHERE state = 'running'"))
            await _mirror.Hosts.RunAsync("replay", "discard", old);
        var name = $"replay{++_replays}";
        await _mirror.Hosts.Replays.StartAsync($"name={name}{query}");
        await _mirror.Hosts.Replays.CaughtUpAsync(name);
        await _mirror.Hosts.Replays.PromoteAsync(name, force: true);
    }

    /// <summary>The erasure comes in between, so the revision that returns must have recorded it too.</summary>
    async Task RollBackAsync()
    {
        if (_replays == 0)
            await PromoteAsync("");
        await EraseAsync();
        var replaced = await _mirror.Hosts.TextsAsync("SELECT name FROM control.replays WHERE state = 'running'");
        await _mirror.Hosts.Replays.PromoteAsync(replaced.Single(), force: true);
    }

    async Task KillRunAsync(int delayMs)
    {
        // The download of the last day waits for this lock, so the run can't finish before it is killed.
        var week = await _mirror.Hosts.Database.ValueAsync<string>(
            "SELECT revision || '.events_' || to_char(date_trunc('week', (SELECT max(logged_at) FROM pipeline.events), 'UTC'), 'YYYYMMDD') FROM control.live"
        );
        await using (await _mirror.Hosts.Database.LockAsync(week))
        {
            using var run = _mirror.StartRun();
            await run.StandardError.ReadLineAsync();
            await Task.Delay(delayMs);
            run.Kill();
            await run.WaitForExitAsync();
        }
        Assert.NotEqual("0", await _mirror.ValueAsync($"SELECT count(data) FROM {_mirror.Events}"));
    }

    /// <returns>Each day's events, as one text.</returns>
    async Task<Dictionary<string, string>> AssertEqualAsync()
    {
        const string Stored = """
            SELECT to_char(logged_at AT TIME ZONE 'UTC', 'YYYY-MM-DD'), concat_ws(' ', event_id, event_type_name, user_id, project_id,
                (extract(epoch FROM occurred_at) * 1e6)::bigint, (extract(epoch FROM logged_at) * 1e6)::bigint),
                convert_from(value, 'UTF8')::json ->> 'data' FROM pipeline.events
            """;
        var stored = await _mirror.Hosts.Database.RowsAsync(Stored, row =>
        {
            var data = JsonNode.Parse(row.GetString(2))!.AsObject();
            if (data["of"] is JsonObject of && _erased.Contains((string)of["user_id"]!))
                of.Remove("user_id");
            // An imported entry states its time in another field, and has no duration.
            if (data.ContainsKey("statedMs") && (double?)data["duration"] == 0)
                data.Remove("duration");
            return (Day: row.GetString(0), Event: $"{row.GetString(1)} {data.ToJsonString()}");
        });
        var mirrored = await _mirror.QueryAsync(
            $"""
            SELECT logged_date, data, concat_ws(' ', event_id, event_type, user_id, project_id, epoch_us(timestamp), epoch_us(logged_at)) AS fields
            FROM {_mirror.Events}
            """
        );
        Assert.True(stored.Count > 150, $"only {stored.Count} events");
        Assert.Equal(
            stored.Select(e => $"{e.Day} {e.Event}").Order(),
            mirrored
                .Select(e => $"{e!["logged_date"]} {e["fields"]} {JsonNode.Parse((string)e["data"]!)!.ToJsonString()}")
                .Order()
        );
        var days = stored
            .GroupBy(e => e.Day, e => e.Event)
            .ToDictionary(day => day.Key, day => string.Concat(day.Order()));
        Assert.True(days.Count > 4, "A replay must keep the events on their days.");
        Assert.Equal(days.Count, Directory.GetDirectories(_mirror.Folder).Length);
        Assert.False(File.Exists(Path.Combine(_mirror.Folder, "_mirror.part")));
        return days;
    }
}
