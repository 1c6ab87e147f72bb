using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.Replays;
using Pipeline.Operations.TrafficRules;
using Pipeline.Oracle;
using Pipeline.Processors.Tests.Metrics;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>
/// With unchanged definitions and validation, at equal offsets and with background work caught up, a promoted replay
/// changes no statistics response. Histories are random: late, repeated, conflicting and invalid events, imports,
/// traffic rules, redrives, retention, and erasures before and during the replay.
/// </summary>
public sealed class PromotionInvariantTests
{
    const int Steps = 8;

    static readonly string[] Users = ["5", "6", "7", "8", "20", "21"],
        Projects = ["quarter", "totals"];

    static readonly DateTime July = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc),
        RowsFrom = July.AddDays(5);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>PIPELINE_TEST_SEED sets the first seed, and PIPELINE_TEST_HISTORIES how many follow.</summary>
    public static TheoryData<int> Seeds =>
        [
            .. Enumerable.Range(
                AgreementTests.Seed,
                int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_TEST_HISTORIES"), out var n) ? n : 4
            ),
        ];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_promoted_replay_changes_no_statistics(int seed)
    {
        var random = new Random(seed);
        await using var store = await AgedStore.CreateAsync();
        var events = Events(seed, random);
        var (withRetention, lostByKafka) = (seed % 2 == 1, random.Next(3) / 2.0);
        var (replayStep, firstErasureStep) = (random.Next(4, Steps), random.Next(1, Steps));
        Replay? replay = null;
        foreach (var (step, part) in events.Chunk((events.Count / Steps) + 1).Index())
        {
            await ChangeRulesAsync(store, random);
            store.Append(part, e => PartitionOf(e, random));
            if (random.Next(2) == 0)
                await RedriveAsync(store, random);
            // Some records are still in Kafka when the person is erased.
            await store.StoreAsync(share: random.Next(3) == 0 ? 0.97 : 1);
            if (random.Next(2) == 0)
                await store.FollowAsync([null]);
            if (step == firstErasureStep || random.Next(6) == 0)
                await EraseAsync(
                    store,
                    random,
                    part[^1].ReceivedAt.UtcDateTime,
                    mayBeRange: !withRetention || replay is null
                );
            await store.StoreAsync();
            if (step == replayStep)
            {
                await store.FollowAsync([null]);
                if (withRetention)
                    await store.DropWeeksAsync(RowsFrom);
                replay = await store.BeginAsync(new ReplayRequest("again"), withRetention ? RowsFrom : null);
            }
            if (replay is not null)
                await store.StoreAsync(replay.Revision, share: random.NextDouble(), lostByKafka);
        }
        await store.StoreAsync(replay!.Revision, lost: lostByKafka);
        Assert.Equal(withRetention, await store.TryCopyEarlierDaysAsync(replay));
        await store.FollowAsync(null, replay.Revision);
        await store.RollUpAsync(null);

        var before = await ServedStatistics.ReadAsync(store.Pool, Projects, Users);
        Assert.Contains(before, line => line.Contains("\"JudgedAt\":\"", StringComparison.Ordinal));
        var diff = await store.DiffAsync(replay);
        await store.PromoteAsync(replay);
        await store.FollowAsync([null]);
        var after = await ServedStatistics.ReadAsync(store.Pool, Projects, Users);
        Assert.True(
            before.SequenceEqual(after),
            $"before:\n{string.Join('\n', before.Except(after).Take(3))}\nafter:\n{string.Join('\n', after.Except(before).Take(3))}"
        );
        Assert.Empty(diff.Changes);
        Assert.Equal(
            (true, 0, 0, 0, 0),
            (diff.AtOneMoment, diff.OnlyLive, diff.OnlyReplay, diff.Differing, diff.PendingTasks)
        );
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
    }

    static List<TraceEvent> Events(int seed, Random random)
    {
        var events = new List<TraceEvent>();
        var team = seed % 4 < 2 ? TeamQuarter.Of(seed, days: 16) : TeamQuarter.WithSubmissionIds(seed, days: 16);
        foreach (var original in team.Concat(EarlierDaysTests.Totals(random).Take(120)))
        {
            var e = random.Next(20) == 0 ? Later(original, random) : original;
            events.Add(
                random.Next(60) switch
                {
                    0 => Changed(e, json => json.Remove("project_id")),
                    1 => Changed(e, json => json["data"]!["source"] = "telepathy"),
                    _ => e,
                }
            );
            if (random.Next(30) == 0)
                events.Add(Later(e, random));
            if (random.Next(80) == 0)
                events.Add(Changed(Later(e, random), json => json["user_id"] = Users[random.Next(Users.Length)]));
        }
        return [.. events.OrderBy(e => e.ReceivedAt)];
    }

    static TraceEvent Later(TraceEvent e, Random random) =>
        e with
        {
            ReceivedAt = e.ReceivedAt.AddHours(random.Next(1, 100)),
        };

    static TraceEvent Changed(TraceEvent e, Action<JsonObject> change) => e with { Bytes = Changed(e.Bytes, change) };

    static byte[] Changed(byte[] value, Action<JsonObject> change)
    {
        var json = JsonNode.Parse(value)!.AsObject();
        change(json);
        return Encoding.UTF8.GetBytes(json.ToJsonString());
    }

    /// <summary>An import has one Kafka key. Copies of other events can be in any partition.</summary>
    static int PartitionOf(TraceEvent e, Random random) =>
        e.Bytes.AsSpan().IndexOf("totalMs"u8) >= 0 ? 0 : random.Next(AgedStore.Partitions);

    static async Task ChangeRulesAsync(AgedStore store, Random random)
    {
        store.Rules.Clear();
        if (random.Next(3) > 0)
            return;
        var kind = random.GetItems([TrafficRuleKind.Drop, TrafficRuleKind.Sample, TrafficRuleKind.Redirect], 1)[0];
        var filter = new EventFilter(
            null,
            null,
            null,
            random.GetItems([Contracts.Events.EventType.Annotation, Contracts.Events.EventType.TaskStatus], 1)[0],
            null
        );
        var rule = new NewTrafficRule(kind, "test", TimeSpan.FromHours(1))
        {
            Filter = filter,
            Keep = kind == TrafficRuleKind.Sample ? 0.5 : null,
        };
        var stored = await new TrafficRuleStore(store.Pool).AddAsync(rule, Cancellation);
        store.Rules.Add(new EventRule(stored!.Id, kind, filter, rule.Keep ?? 0));
    }

    /// <summary>Some are patched and succeed, and others fail again.</summary>
    static async Task RedriveAsync(AgedStore store, Random random)
    {
        var (open, _) = await new DeadLetterReader(store.Pool).ListAsync(
            new DeadLetterFilter(),
            500,
            null,
            Cancellation
        );
        foreach (var deadLetter in open.OrderBy(d => (d.Partition, d.Offset)).Where(_ => random.Next(3) > 0))
            store.Redrive(
                deadLetter,
                random.Next(3) == 0
                    ? deadLetter.Value!
                    : Changed(deadLetter.Value!, json => json["project_id"] ??= Projects[0]),
                deadLetter.Partition
            );
    }

    static Task EraseAsync(AgedStore store, Random random, DateTime now, bool mayBeRange)
    {
        var (user, from) = (Users[random.Next(Users.Length)], July.AddHours(random.Next(24 * 10)));
        return mayBeRange && random.Next(2) == 0
            ? store.EraseAsync(user, from, from.AddHours(random.Next(1, 100)), now)
            : store.EraseAsync(user, receivedUntil: now);
    }
}
