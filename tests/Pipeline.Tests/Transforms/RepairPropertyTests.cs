using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.Backups;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Transforms;

/// <summary>
/// One pipeline gets a team's events with two bugs, and repairs them. It must then equal a second pipeline that got the
/// right events. Applying either repair twice would give other numbers.
/// </summary>
[Slow]
public sealed class RepairPropertyTests
{
    const string FirstRange = "repair_from=2026-07-02T00:00:00Z&repair_to=2026-07-08T00:00:00Z",
        SecondRange = "repair_from=2026-07-06T00:00:00Z&repair_to=2026-07-10T00:00:00Z";

    /// <summary>It is slow enough to be killed halfway.</summary>
    const string FirstFix = """
        import time

        def transform(record):
            time.sleep(0.005)
            data = record["data"]
            if data.get("junk"):
                return None
            if "duration" in data:
                data["duration"] //= 7
            return {**record, "project_id": "quarter"}
        """;

    const string SecondFix = """
        def transform(record):
            if "duration" in record["data"]:
                record["data"]["duration"] -= 20_000
            return {**record, "tool": "editor"}
        """;

    /// <summary>Erased before the repair, which therefore can't move their anonymous steps.</summary>
    const string ErasedFirst = "5";

    static readonly string[] Users = ["5", "6", "7", "8", "20", "21"];

    static readonly string[] Tables =
    [
        "SELECT concat_ws(' ', event_id, occurred_at, user_id, project_id, tool, convert_from(value, 'UTF8')::jsonb) FROM pipeline.events",
        "SELECT m::text FROM pipeline.members m",
        "SELECT t::text FROM pipeline.annotation_tasks t",
        "SELECT concat_ws(' ', topic_id, \"offset\") FROM pipeline.dead_letters",
        "SELECT topic FROM pipeline.conservation WHERE difference <> 0",
    ];

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task Repaired_events_count_as_if_they_had_been_sent_right()
    {
        var random = CurrentTest.NewRandom();
        var (right, sent) = CreateEvents(random);
        await using TransformPipeline buggy = await TransformPipeline.CreateAsync(withInflux: true),
            model = await TransformPipeline.CreateAsync(withInflux: true);
        foreach (var (hosts, events) in new[] { (buggy, sent), (model, right) })
        {
            await hosts.StartIngestAsync();
            await hosts.StartProcessorsAsync();
            await SendAsync(hosts, events);
            await hosts.CallAsync(HttpMethod.Put, "pay/currency", """{"currency":"EUR"}""");
            await hosts.CallAsync(
                HttpMethod.Put,
                "pay/rates?start_date=2026-07-01&project_id=quarter",
                """{"amount":30}"""
            );
        }
        async Task EraseAsync(string user) =>
            await Task.WhenAll(
                new[] { buggy, model }.Select(h => h.RunAsync("erasure", "start", user, "--wait", "--yes"))
            );
        async Task KillAsync()
        {
            await buggy.Processors.KillAsync();
            await buggy.StartProcessorsAsync();
        }
        await EraseAsync(ErasedFirst);
        var ends = await buggy.Pipeline.Topic.EndOffsetsAsync();
        await buggy.Pipeline.Topic.DeleteRecordsBeforeAsync(
            ends.Select(e => KeyValuePair.Create(e.Key, random.NextInt64(e.Value)))
        );
        buggy.Folder.Write("first", FirstFix);
        buggy.Folder.Write("second", SecondFix);

        await buggy.Replays.StartAsync("name=outdated");
        await buggy.Replays.StartAsync($"name=first&repair=first&{FirstRange}&rate=300");
        await Until.DoneAsync(
            "the pass has begun",
            () => buggy.GetAsync("ops/replays/first"),
            r => (long)r["repair"]!["checked"]! > 0
        );
        await KillAsync();
        await Until.DoneAsync(
            "the replay has begun",
            () => buggy.GetAsync("ops/replays/first"),
            r => (long)r["passed"]! > 0
        );
        await KillAsync();
        await buggy.Replays.CaughtUpAsync("first");
        await EraseAsync(Users[random.Next(1, 4)]);
        await buggy.Replays.PromoteAsync("first", force: true);
        Assert.Contains(
            "A repair was promoted",
            (await buggy.TryRunAsync("replay", "promote", "outdated", "--force")).Output,
            StringComparison.Ordinal
        );
        await buggy.RunAsync("replay", "discard", "outdated");

        var afterFirst = await ReadAsync(buggy);
        await buggy.CallAsync(HttpMethod.Post, "pay/months/2026-07/close?confirm=true");
        await buggy.Replays.StartAsync($"name=second&repair=second&{SecondRange}");
        await buggy.Replays.CaughtUpAsync("second");
        var diff = (await buggy.GetAsync("ops/replays/second/diff"))["repair"]!;
        Assert.Equal("2026-07", (string?)Assert.Single(diff["closed_months"]!.AsArray())!["month"]);
        Assert.Equal(["data.duration", "tool"], diff["fields"]!.AsArray().Select(f => (string)f!["field"]!).Order());
        await buggy.Replays.PromoteAsync("second", force: true);
        await buggy.Replays.PromoteAsync("first", force: true);
        AssertEqual(afterFirst, await ReadAsync(buggy));
        await EraseAsync(Users[random.Next(4, 6)]);
        await buggy.Replays.PromoteAsync("second", force: true);
        await buggy.Replays.PointsWrittenAsync("second");
        // The sender retries everything, with both bugs.
        await SendAsync(buggy, sent);
        await Until.DoneAsync(
            "events-influx has passed the copies",
            async () =>
                (await buggy.GetAsync("ops/status"))["consumers"]!
                    .AsArray()
                    .Single(c => (string?)c!["consumer"] == "events-influx")!
                    .ToJsonString(),
            consumer => consumer.Contains("\"rate_per_s\":0,\"lag\":0", StringComparison.Ordinal)
        );

        var expected = await ReadAsync(model);
        AssertEqual(expected, await ReadAsync(buggy));
        AssertEqual(await model.Pipeline.Influx!.EventsAsync(), await buggy.Pipeline.Influx!.EventsAsync());
        var closed = (decimal)(await buggy.GetAsync("pay/months/2026-07"))["total"]!;
        var adjustments = (decimal)(await buggy.GetAsync("pay/months/2026-08"))["total"]!;
        CurrentTest.Log($"closed {closed}, adjusted by {adjustments}");
        Assert.True(adjustments < 0, "The shorter durations must reduce the pay of the closed month.");

        using var backups = new BackupFolder(buggy.Pipeline);
        var backup = await backups.BackUpAsync();
        await buggy.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await buggy.Ingest.StopAsync(TimeSpan.FromMinutes(1));
        await backups.LoseDatabaseAsync();
        await backups.RestoreAsync(backup);
        await buggy.StartIngestAsync();
        await buggy.StartProcessorsAsync();
        await buggy.RunAsync("replay", "start", "--name", "again", "--wait");
        await buggy.Replays.PromoteAsync("again");
        await SendAsync(buggy, sent);
        AssertEqual(expected, await ReadAsync(buggy));
    }

    static (List<TraceEvent> Right, List<TraceEvent> Sent) CreateEvents(Random random)
    {
        List<TraceEvent> right = [],
            sent = [];
        foreach (var e in TeamQuarter.Of(random.Next(), days: 10).OrderBy(e => e.ReceivedAt))
        {
            var json = JsonNode.Parse(e.Bytes)!.AsObject();
            json["tool"] = "editor";
            List<JsonObject> events = [json];
            if (random.Next(5) == 0)
                events.Add(Copy(json, "custom", new() { ["name"] = "frame_loaded", ["duration"] = random.Next(1000) }));
            foreach (var one in events)
            {
                right.Add(With(one));
                var (data, day) = (one["data"]!, DateTimeOffset.Parse($"{one["timestamp"]}", null).UtcDateTime.Day);
                if (day is >= 6 and < 10)
                    (one["tool"], _) = ("old", data["duration"] is { } ms ? data["duration"] = (int)ms + 20_000 : null);
                if (day is >= 2 and < 8)
                {
                    if (data["duration"] is { } ms)
                        data["duration"] = (int)ms * 7;
                    if ($"{one["user_id"]}" != ErasedFirst)
                        one["project_id"] = "wrong";
                    if ($"{one["user_id"]}" != ErasedFirst && random.Next(20) == 0)
                        sent.Add(
                            With(
                                Copy(
                                    one,
                                    "task_status",
                                    new()
                                    {
                                        ["type"] = "submit",
                                        ["taskId"] = "task-1",
                                        ["junk"] = true,
                                    }
                                )
                            )
                        );
                }
                sent.Add(With(one));
            }

            TraceEvent With(JsonObject changed) => e with { Bytes = Encoding.UTF8.GetBytes(changed.ToJsonString()) };
        }
        return (right, sent);

        JsonObject Copy(JsonObject original, string type, JsonObject data)
        {
            var copy = original.DeepClone().AsObject();
            (copy["event_id"], copy["event_type"], copy["data"]) = (
                $"{new Guid(random.Next(), 1, 1, 1, 1, 1, 1, 1, 1, 1, 1)}",
                type,
                data
            );
            return copy;
        }
    }

    static async Task SendAsync(TransformPipeline hosts, List<TraceEvent> events)
    {
        await hosts.Pipeline.Topic.PublishAsync(
            events.Select(e => new TopicRecord(
                Encoding.UTF8.GetBytes($"{JsonNode.Parse(e.Bytes)!["user_id"]}"),
                e.Bytes,
                Headers: new()
                {
                    {
                        Topics.IngestHeaderName,
                        new IngestHeader(
                            e.ReceivedAt.ToUnixTimeMilliseconds(),
                            e.Tenant,
                            "b",
                            0,
                            null,
                            null,
                            null
                        ).Encode()
                    },
                }
            ))
        );
        await hosts.Pipeline.WaitUntilStoredAsync();
    }

    /// <summary>Leaves out data quality, which describes how the events arrived.</summary>
    static async Task<List<string>> ReadAsync(TransformPipeline hosts)
    {
        await hosts.Pipeline.WaitForTaskStatesAsync();
        var lines = await ServedStatistics.ReadAsync(
            hosts.Ingest.Service<Npgsql.NpgsqlDataSource>(),
            ["quarter", "wrong"],
            Users
        );
        lines.RemoveAll(line => line.StartsWith("quality of", StringComparison.Ordinal));
        foreach (var sql in Tables)
            lines.AddRange(await hosts.TextsAsync(sql));
        foreach (var events in (string[])["name=frame_loaded&group_by=project_id", "type=annotation&group_by=tool"])
            lines.Add(
                $"{(await hosts.GetAsync($"stats/events/series?{events}&value=data.duration&from=2026-07-01&to=2026-07-12"))["series"]!}"
            );
        return lines;
    }

    static void AssertEqual(List<string> expected, List<string> actual)
    {
        Assert.True(expected.Count > 100, $"only {expected.Count} lines");
        Assert.True(
            expected.Order().SequenceEqual(actual.Order()),
            $"expected:\n{string.Join('\n', expected.Except(actual).Take(4))}\nactual:\n{string.Join('\n', actual.Except(expected).Take(4))}"
        );
    }
}
