using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Metrics;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>What a replay counts differently, what it leaves out, and which requests are rejected.</summary>
[Slow]
public sealed class ReplayRulesTests
{
    const int Users = 40;

    [Fact]
    public async Task A_higher_duration_limit_changes_only_duration_metrics_and_applies_while_its_revision_is_live()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var replays = new ReplayCalls(ingest);
        // One user's annotation takes an hour, which the default limit of 30 minutes excludes as an outlier.
        await SendAsync(ingest, "all", Enumerable.Range(0, Users).Select(u => Event(u, u == 7 ? 3_600_000 : 60_000)));
        await pipeline.WaitUntilStoredAsync();

        await replays.StartAsync("name=longer&longest_duration_s=7200");
        await replays.CaughtUpAsync("longer");
        var diff = await replays.DiffAsync("longer");
        // An hour that ends at 10:07 starts in an earlier bucket, which was empty before.
        Assert.Equal(
            (Users + 1, 0, 1, 1),
            (Count(diff, "compared"), Count(diff, "only_live"), Count(diff, "only_replay"), Count(diff, "differing"))
        );
        Assert.Equal(
            [
                "completion_times",
                "completion_us",
                "duration_outliers",
                "duration_us",
                "durations",
                "slots",
                "timed_completions",
            ],
            diff.GetProperty("metrics").EnumerateArray().Select(m => m.GetProperty("metric").GetString()).Order()
        );
        Assert.All(diff.GetProperty("largest").EnumerateArray(), row =>
            Assert.Equal("u7", row.GetProperty("user_id").GetString())
        );
        var (code, printed) = await CommandLineTests.RunAsync(ingest.Url, ["replay", "diff", "longer"]);
        Assert.Equal(0, code);
        Assert.Contains(
            $"\ntotal_time\tdefault\t{(Users - 1) * 60_000}\t{((Users - 1) * 60_000) + 3_600_000}\n",
            printed,
            StringComparison.Ordinal
        );
        Assert.Contains("\nactive_time_s\tdefault\tu7\t10\t3610\n", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("slots", printed, StringComparison.Ordinal);

        var (status, rejection) = await replays.SendAsync(HttpMethod.Post, "/longer/promotion");
        Assert.Equal((409, "replay_differs"), (status, rejection.GetProperty("code").GetString()));
        Assert.Equal(0, await TimeOfAsync(ingest, "u7"));
        await replays.PromoteAsync("longer", force: true);
        Assert.Equal(3_600_000, await TimeOfAsync(ingest, "u7"));
        // New events are counted with the new limit too.
        await SendAsync(ingest, "more", [Event(7, 3_600_000)]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(7_200_000, await TimeOfAsync(ingest, "u7"));

        await replays.CaughtUpAsync("rev_1");
        await replays.PromoteAsync("rev_1", force: true);
        Assert.Equal(0, await TimeOfAsync(ingest, "u7"));
        await SendAsync(ingest, "last", [Event(7, 3_600_000)]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await TimeOfAsync(ingest, "u7"));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task Replays_respect_erasures_compare_only_their_range_and_leave_nothing_when_discarded()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var replays = new ReplayCalls(ingest);
        var all = Enumerable.Range(0, Users).Select(u => Event(u, 60_000)).ToList();
        await SendAsync(ingest, "first", all);
        // This record can't be parsed, so its user is unknown.
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "{\"user_id\":\"u3\""u8.ToArray())]);
        await pipeline.WaitUntilStoredAsync();
        await EraseAsync(ingest, "u3");
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));

        await replays.StartAsync("name=after");
        await replays.CaughtUpAsync("after");
        await EraseAsync(ingest, "u4");
        // The client resends everything after the erasure request.
        await SendAsync(ingest, "again", all);
        await pipeline.WaitUntilStoredAsync();
        await replays.CaughtUpAsync("after");
        await replays.AssertMatchesLiveAsync("after");
        foreach (var revision in (string[])["rev_1", "rev_2"])
            Assert.Equal(
                (Users - 2, 0),
                (
                    await pipeline.Database.ValueAsync<long>($"SELECT count(*) FROM {revision}.events"),
                    await pipeline.Database.ValueAsync<long>($"SELECT count(*) FROM {revision}.dead_letters")
                )
            );

        var between = DateTime.UtcNow;
        await SendAsync(ingest, "second", [Event(50, 60_000), Event(51, 60_000)]);
        await pipeline.WaitUntilStoredAsync();
        await replays.StartAsync($"name=part&from={between.ToString("O", CultureInfo.InvariantCulture)}");
        await replays.CaughtUpAsync("part");
        var part = await replays.DiffAsync("part");
        Assert.Equal((2, 0), (Count(part, "compared"), Count(part, "differing") + Count(part, "only_live")));
        Assert.Equal("replay_incomplete", await CodeAsync(replays, HttpMethod.Post, "/part/promotion", 409));

        await AssertPartsByOffsetsAsync(pipeline, replays);

        Assert.Equal("name_taken", await CodeAsync(replays, HttpMethod.Post, "?name=part", 409));
        Assert.Equal("invalid_parameter", await CodeAsync(replays, HttpMethod.Post, "?name=a%20b", 400));
        Assert.Equal("invalid_parameter", await CodeAsync(replays, HttpMethod.Post, "?rate=0", 400));
        Assert.Equal("no_such_replay", await CodeAsync(replays, HttpMethod.Get, "/other/diff", 404));
        foreach (var name in (string[])["part", "after", "places", "beyond"])
            Assert.Equal(202, (await replays.SendAsync(HttpMethod.Delete, $"/{name}")).Status);
        await Until.DoneAsync(
            "the discarded replays are removed",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT (SELECT count(*) FROM pg_namespace WHERE nspname ~ '^rev_') + (SELECT count(*) FROM control.replays) + (SELECT count(*) FROM control.replay_logs)"
                ),
            left => left == 1
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    [Release]
    public async Task A_full_replay_copies_expired_days_from_live_and_is_rejected_if_no_day_is_complete()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var replays = new ReplayCalls(ingest);
        await SendAsync(ingest, "first", [Event(1, 60_000)]);
        await pipeline.WaitUntilStoredAsync();
        await pipeline.Database.RowsAsync(
            "INSERT INTO control.retention AS r (revision, rows_from) VALUES ('rev_1', '2024-01-01Z') ON CONFLICT (revision) DO UPDATE SET rows_from = excluded.rows_from",
            _ => 0
        );
        await replays.StartAsync("name=all");
        await replays.CaughtUpAsync("all");

        await pipeline.Database.RowsAsync(
            $"""
            WITH log AS (INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset, opened_at, closed_at)
                VALUES ('events-postgres', 'earlier', 0, '{pipeline.Topic.Name}', 0, 5, '2023-12-01Z', '2023-12-02Z'),
                    ('events-postgres', 'removed', 1, 'not.configured.any.more', 3, 7, '2023-12-01Z', NULL))
            INSERT INTO rev_1.outcomes VALUES ('events-postgres', 'earlier', 0, 'default', 'stored', 5), ('events-postgres', 'removed', 1, 'default', 'stored', 4)
            """,
            _ => 0
        );
        await replays.StartAsync("name=more");
        await replays.CaughtUpAsync("more");
        await replays.AssertMatchesLiveAsync("more");
        await replays.PromoteAsync("more");
        foreach (var (name, from) in ((string, string?)[])[("more", "2024-01-03T00:00:00Z"), ("all", null)])
            Assert.Equal(
                from,
                (await replays.SendAsync(HttpMethod.Get, $"/{name}")).Body.GetProperty("restated_from").GetString()
            );
        Assert.Equal(60_000, await TimeOfAsync(ingest, "u1"));
        Assert.Equal(
            (0, 10),
            (
                await pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.conservation WHERE difference <> 0"
                ),
                await pipeline.Database.ValueAsync<long>(
                    "SELECT sum(n)::bigint FROM pipeline.outcomes WHERE outcome = 'stored'"
                )
            )
        );

        await pipeline.Database.RowsAsync("UPDATE control.retention SET rows_from = now()", _ => 0);
        await replays.StartAsync("name=none");
        await Until.DoneAsync(
            "the replay is rejected",
            async () => (await replays.SendAsync(HttpMethod.Get, "/none")).Body,
            r =>
                r.GetProperty("state").GetString() == "refused"
                && r.GetProperty("error").GetString()!.Contains("no day is complete", StringComparison.Ordinal)
        );
        await replays.StartAsync("name=part&from=2024-01-01T00:00:00Z");
        await replays.CaughtUpAsync("part");
    }

    static async Task AssertPartsByOffsetsAsync(PipelineUnderTest pipeline, ReplayCalls replays)
    {
        var (topic, stored) = (
            pipeline.Topic.Name,
            await pipeline.Database.ValueAsync<long>("SELECT next_offset FROM pipeline.offsets WHERE partition = 0")
        );
        var byOffsets = await replays.StartAsync($"name=places&from={topic}/0/1&to={topic}/0/{stored}");
        await replays.CaughtUpAsync("places");
        Assert.Equal(
            [(0, stored - 1), (1, 0L)],
            await pipeline.Database.RowsAsync(
                $"SELECT partition, next_offset - first_offset FROM {byOffsets.GetProperty("revision").GetString()}.offsets ORDER BY 1",
                r => (r.GetInt32(0), r.GetInt64(1))
            )
        );
        await replays.StartAsync($"name=beyond&from={topic}/0/{stored + 1}");
        await Until.DoneAsync(
            "the replay is rejected",
            async () => (await replays.SendAsync(HttpMethod.Get, "/beyond")).Body.GetProperty("error").GetString(),
            error => error?.Contains("but the requested range is", StringComparison.Ordinal) == true
        );
        Assert.Equal("invalid_parameter", await CodeAsync(replays, HttpMethod.Post, $"?from={topic}/0", 400));
    }

    static int Count(JsonElement diff, string field) => diff.GetProperty(field).GetInt32();

    static async Task<string?> CodeAsync(ReplayCalls replays, HttpMethod method, string path, int expected)
    {
        var (status, problem) = await replays.SendAsync(method, path);
        Assert.Equal(expected, status);
        return problem.GetProperty("code").GetString();
    }

    static string Event(int user, int durationMs) =>
        $$$"""{"event_id":"{{{Guid.NewGuid()}}}","event_type":"annotation","timestamp":"2024-05-01T10:{{{user:00}}}:00Z","user_id":"u{{{user}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":{{{durationMs}}},"success":true}}""";

    static async Task SendAsync(HostProcess ingest, string batch, IEnumerable<string> events)
    {
        using var content = new StringContent(
            $$"""{"batch_id":"{{batch}}","events":[{{string.Join(',', events)}}]}""",
            Encoding.UTF8,
            "application/json"
        );
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            content
        );
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    internal static async Task EraseAsync(HostProcess ingest, string user)
    {
        using var response = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, $"api/v1/events/events/{user}")
        );
        var erasure = await response.Content.ReadFromJsonAsync<JsonElement>();
        await Until.DoneAsync(
            $"{user} is erased",
            () => StatisticsApiTests.QueryAsync(ingest, $"erasures/{erasure.GetProperty("erasure_id").GetString()}"),
            e => e.GetProperty("status").GetString() == "done"
        );
    }

    static async Task<double> TimeOfAsync(HostProcess ingest, string user) =>
        (await StatisticsApiTests.QueryAsync(ingest, $"events/stats/{user}")).GetProperty("total_time").GetDouble();
}
