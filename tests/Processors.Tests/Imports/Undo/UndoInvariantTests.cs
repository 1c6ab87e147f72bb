using System.Text.Json.Nodes;
using Pipeline.Features.Imports.Undo;
using Pipeline.Operations.Replays;
using Pipeline.Oracle;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Imports.Undo;

/// <summary>
/// After any history, the statistics equal those of a store that never received the events that were undone.
/// Histories are random: overlapping uploads, live events, records still in Kafka, undos that fail halfway, erasures,
/// a replay and a second read of all records.
/// </summary>
public sealed class UndoInvariantTests
{
    const int Steps = 24;

    static readonly string[] Team = ["5", "6", "7", "8", "20", "21"],
        Users = [.. Team, "t0", "t1"],
        Projects = ["quarter", "totals"];

    /// <summary>The copy that counts for each id.</summary>
    readonly Dictionary<Guid, Copy> _counted = [];
    readonly Dictionary<Guid, SourceEvent[]> _remaining = [];
    readonly List<Copy> _sent = [];
    readonly HashSet<Guid> _erased = [];
    readonly List<(string User, DateTime? From, DateTime? To, DateTimeOffset At)> _erasures = [];

    [Theory]
    [Release]
    [MemberData(nameof(PromotionInvariantTests.Seeds), MemberType = typeof(PromotionInvariantTests))]
    public async Task The_statistics_are_those_of_the_remaining_events(int seed)
    {
        var random = new Random(seed);
        await using var store = await AgedStore.CreateAsync();
        var (events, replayStep, removed) = (Events(seed, random), random.Next(Steps), 0);
        Replay? replay = null;
        for (var step = 0; step < Steps; step++)
        {
            var choice = random.Next(10);
            if (step % 3 == 2 && _remaining.Count > 0)
                removed += await UndoAsync(store, random);
            else if (choice == 0)
                await EraseAsync(store, random);
            else
                await SendAsync(store, Some(events, random), isUpload: choice > 2 || _remaining.Count == 0, random);
            var isStored = random.Next(4) > 0;
            await store.StoreAsync(share: isStored ? 1 : 0.95);
            if (random.Next(3) == 0)
                await store.FollowAsync(null, replay?.Revision);
            if (random.Next(5) == 0)
                await store.RollUpAsync(null);
            if (step == replayStep)
                replay = await store.BeginAsync(new ReplayRequest("again"));
            if (replay is not null && isStored)
                await store.StoreAsync(replay.Revision, share: random.NextDouble(), lost: seed % 3 / 2.0);
        }
        Assert.True(removed > 0);
        var expected = await ExpectedAsync();
        await AssertServesAsync("live", store, expected);

        foreach (var copy in _sent)
            store.Send([copy.Event], copy.At, copy.Tool);
        await store.RollUpAsync(null);
        await AssertServesAsync("after a second read", store, expected);

        await store.StoreAsync(replay!.Revision);
        await store.FollowAsync(replay.Revision);
        await store.PromoteAsync(replay);
        await AssertServesAsync("after the replay", store, expected);
    }

    static SourceEvent[] Events(int seed, Random random)
    {
        var team = seed % 2 == 0 ? TeamQuarter.Of(seed, days: 8) : TeamQuarter.WithSubmissionIds(seed, days: 8);
        var events = team.Concat(EarlierDaysTests.Totals(random).Take(150)).Select(e => JsonNode.Parse(e.Bytes)!);
        return [.. events.Select((json, i) => SourceEvent.Of($"{i}", Varied(json, random))).OrderBy(e => e.At)];
    }

    /// <summary>Users with running totals are never erased, because an erased total isn't always recoverable.</summary>
    static JsonNode Varied(JsonNode json, Random random)
    {
        var data = json["data"]!.AsObject();
        if (data["totalMs"] is { } total)
        {
            json["user_id"] = random.Next(12) == 0 ? "sheets:nobody" : $"t{random.Next(2)}";
            (json["task_id"], data["totalMs"]) = ((string)data["objectId"]!, (int)total * 15);
        }
        else if (data["objectId"] is not null && random.Next(4) == 0)
        {
            data.Remove("objectId");
            data["duration"] = random.Next(35 * 60_000);
            if (random.Next(2) == 0)
                (data["statedMs"], data["timeUnknown"]) = (random.Next(15 * 60_000), random.Next(2) == 0);
        }
        return json;
    }

    static SourceEvent[] Some(SourceEvent[] events, Random random) =>
        [
            .. events
                .Skip(random.Next(-100, events.Length - 50))
                .Take(random.Next(50, 450))
                .Where(_ => random.Next(3) > 0),
        ];

    async Task SendAsync(AgedStore store, SourceEvent[] events, bool isUpload, Random random)
    {
        var (at, tool) = (await store.NowAsync(), isUpload || random.Next(2) == 0 ? UploadedStore.Source : "live");
        if (isUpload)
            _remaining[await store.UploadAsync(events, at)] = events;
        else
            store.Send(events = [.. events.Where(_ => random.Next(3) == 0)], at, tool);
        foreach (var e in events)
        {
            _sent.Add(new Copy(e, at, tool, isUpload));
            _counted.TryAdd(e.Id, _sent[^1]);
        }
    }

    /// <returns>The number of events that are undone.</returns>
    async Task<int> UndoAsync(AgedStore store, Random random)
    {
        const string Arrivals = """
            SELECT concat((SELECT sum(events) FROM pipeline.quality), ' ', (SELECT sum(n) FROM pipeline.outcomes))
            """;
        var (upload, events) = _remaining.ElementAt(random.Next(_remaining.Count));
        var (arrivals, pointsLeft) = (await store.Database.ValueAsync<string>(Arrivals), random.Next(8));
        var failure = await Record.ExceptionAsync(() => store.UndoAsync(upload, Fail));
        Assert.True(failure is null or { InnerException: IOException }, failure?.ToString());
        Assert.True((await store.UndoAsync(upload)).IsDone);
        Assert.Equal(arrivals, await store.Database.ValueAsync<string>(Arrivals));

        _remaining.Remove(upload);
        var gone = events
            .Select(e => e.Id)
            .Except(_remaining.Values.SelectMany(u => u).Select(e => e.Id))
            .Except(_erased);
        var removed = gone.Count(id => _counted[id].IsUpload && _counted.Remove(id));
        // A replacement: most of the file is imported again.
        if (random.Next(3) == 0)
            await SendAsync(store, [.. events.Where(_ => random.Next(10) > 0)], isUpload: true, random);
        return removed;

        void Fail(UndoPoint point)
        {
            if (--pointsLeft == 0)
                throw new IOException($"Failed at {point}.");
        }
    }

    async Task EraseAsync(AgedStore store, Random random)
    {
        var user = Team[random.Next(Team.Length)];
        DateTime? from =
            random.Next(2) == 0 ? null : new DateTime(2026, 7, random.Next(1, 8), 7, 0, 0, DateTimeKind.Utc);
        var to = from?.AddHours(random.Next(1, 50));
        await store.StoreAsync();
        _erasures.Add((user, from, to, await store.NowAsync()));
        await store.EraseAsync(user, from, to);
        _erased.UnionWith(
            _counted
                .Values.Select(c => c.Event)
                .Where(e => e.User == user && !(e.At.UtcDateTime < from || e.At.UtcDateTime >= to))
                .Select(e => e.Id)
        );
    }

    /// <summary>Repeats the history in a new store, with only the copies that count.</summary>
    async Task<List<string>> ExpectedAsync()
    {
        await using var store = await AgedStore.CreateAsync();
        var copies = new Queue<Copy>(_sent.Where(copy => _counted.GetValueOrDefault(copy.Event.Id) == copy));
        void SendUntil(DateTimeOffset time)
        {
            for (; copies.TryPeek(out var copy) && copy.At <= time; copies.Dequeue())
                store.Send([copy.Event], copy.At, copy.Tool);
        }
        foreach (var (user, from, to, at) in _erasures)
        {
            SendUntil(at);
            await store.StoreAsync();
            await store.EraseAsync(user, from, to, at.UtcDateTime);
        }
        SendUntil(DateTimeOffset.MaxValue);
        return await ReadAsync(store);
    }

    static async Task AssertServesAsync(string when, AgedStore store, List<string> expected)
    {
        var actual = await ReadAsync(store);
        Assert.True(
            expected.SequenceEqual(actual),
            $"expected:\n{string.Join('\n', expected.Except(actual).Take(2))}\n{when}:\n{string.Join('\n', actual.Except(expected).Take(2))}"
        );
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
    }

    /// <summary>Data quality counts what arrived, so it differs.</summary>
    static async Task<List<string>> ReadAsync(AgedStore store)
    {
        await store.StoreAsync();
        await store.FollowAsync([null]);
        var served = await ServedStatistics.ReadAsync(store.Pool, Projects, Users);
        var stored = await store.Database.RowsAsync(
            """
            SELECT concat_ws(' ', event_id, e.received_at, e.tool) FROM pipeline.event_ledger
                FULL JOIN pipeline.events e USING (event_id)
            UNION ALL SELECT s::text FROM pipeline.user_stats s UNION ALL SELECT m::text FROM pipeline.members m
            ORDER BY 1
            """,
            row => row.GetString(0)
        );
        return [.. stored, .. served.Where(line => line.Split(' ')[0] is not ("quality" or "unknown"))];
    }

    sealed record Copy(SourceEvent Event, DateTimeOffset At, string Tool, bool IsUpload);
}
