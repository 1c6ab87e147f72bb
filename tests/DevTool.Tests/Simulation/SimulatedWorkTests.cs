using System.Security.Cryptography;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Events;

namespace Pipeline.DevTool.Tests.Simulation;

public sealed class SimulatedWorkTests
{
    static readonly SimulationOptions Small = new()
    {
        Users = 5,
        Days = 7,
        Projects = 3,
        LateShare = 0.1,
        DuplicateShare = 0.1,
        SkewShare = 0.4,
        Until = ObservedEvent.Until,
    };

    [Fact]
    public void The_same_options_produce_the_same_bytes_and_another_seed_does_not()
    {
        Assert.Equal(Digest(Small), Digest(Small with { }));
        Assert.NotEqual(Digest(Small), Digest(Small with { Seed = 2 }));
    }

    [Fact]
    public void Late_and_duplicate_delivery_do_not_change_the_set_of_events()
    {
        static IEnumerable<string> Once(SimulationOptions options) =>
            ObservedEvent.Of(options).Where(e => !e.Event.IsDuplicate).Select(e => e.ToString()).Order();
        Assert.Equal(Once(Small with { LateShare = 0, DuplicateShare = 0 }), Once(Small));
    }

    [Fact]
    public void Every_event_is_valid_and_has_the_right_time_after_skew_correction()
    {
        var parsed = default(ParsedEvent);
        var n = 0;
        foreach (var e in new SimulatedWork(Small).Events())
        {
            Assert.Equal(EventFault.None, EventParser.Parse(e.Bytes.Span, ref parsed));
            Assert.Equal(e.Type, parsed.Type);
            Assert.Equal(e.OccurredAtMs + e.SkewMs, parsed.TimestampUs / 1000);
            Assert.True(
                OccurredAt.TryCorrect(
                    parsed.TimestampUs,
                    OccurredAt.SkewUs(null, e.SentAtMs * 1000, e.ArrivedAtMs * 1000),
                    e.ArrivedAtMs * 1000,
                    out var occurredAtUs,
                    out var corrected
                )
            );
            Assert.Equal(e.SkewMs != 0, corrected);
            Assert.InRange((occurredAtUs / 1000) - e.OccurredAtMs, 0, 500);
            n++;
        }
        Assert.InRange(n, 1000, 100_000);
    }

    [Fact]
    public void Every_event_type_action_and_field_of_the_contract_occurs()
    {
        string[] named =
        [
            "annotation start",
            "annotation create",
            "annotation update",
            "annotation modify",
            "annotation complete",
            "annotation delete",
            "annotation save",
            "task_status create",
            "task_status start",
            "task_status pause",
            "task_status resume",
            "task_status complete",
            "task_status submit",
            "task_status modify",
            "task_status skip",
            "task_status mark_valid",
            "task_status mark_invalid",
            "tool_efficiency activate",
            "tool_efficiency draw_start",
            "tool_efficiency draw_end",
            "tool_efficiency draw_cancel",
            "tool_efficiency undo",
            "tool_efficiency redo",
            "tool_efficiency hotkey",
            "tool_efficiency frame_switch",
            "tool_efficiency load",
            "tool_efficiency save",
            "tool_efficiency model_run",
            "user_interaction zoom",
            "user_interaction heartbeat",
            "performance",
            "error",
            "backend_computation",
        ];
        Assert.Empty(named.Except(ObservedEvent.FourWeeks.Select(e => e.Kind)));
        string[] fields = ["fps", "memory_usage", "cpu_usage", "render_time", "network_latency", "load_time"];
        Assert.Empty(
            fields.Except(
                ObservedEvent
                    .FourWeeks.Where(e => e.Is("performance"))
                    .SelectMany(e => e.Fields.EnumerateObject().Select(f => f.Name))
            )
        );
        Assert.Equal(
            ["imported", "manual", "model"],
            ObservedEvent
                .FourWeeks.Where(e => e.Fields.TryGetProperty("source", out _))
                .Select(e => e.Fields.GetProperty("source").GetString()!)
                .Distinct()
                .Order()
        );
    }

    [Fact]
    public void Event_ids_are_unique_and_user_and_project_ids_have_the_sim_prefix()
    {
        Assert.Equal(ObservedEvent.FourWeeks.Count, ObservedEvent.FourWeeks.Select(e => e.Id).Distinct().Count());
        Assert.All(ObservedEvent.FourWeeks, e => Assert.StartsWith("sim-", e.Project, StringComparison.Ordinal));
        Assert.All(ObservedEvent.FourWeeks, e => Assert.StartsWith("sim-user-", e.User, StringComparison.Ordinal));
        Assert.All(ObservedEvent.By(ObservedEvent.FourWeeks, e => e.User), user =>
            Assert.InRange(user.Select(e => e.Project).Distinct().Count(), 1, 3)
        );
        Assert.Equal(5, ObservedEvent.FourWeeks.Select(e => e.Project).Distinct().Count());
    }

    [Fact]
    public void Runs_with_different_options_reuse_an_id_only_for_an_identical_event()
    {
        var first = ObservedEvent.Of(Small).GroupBy(e => e.Id).ToDictionary(g => g.Key, g => g.First().ToString());
        SimulationOptions[] others =
        [
            Small with
            {
                Days = 5,
            },
            Small with
            {
                Until = Small.Until.AddDays(1),
            },
            Small with
            {
                Rate = 80,
            },
            Small with
            {
                Until = Small.Until.AddMinutes(10),
            },
        ];
        var shared = others
            .Select(other => ObservedEvent.Of(other).Where(e => first.ContainsKey(e.Id)).ToList())
            .ToList();
        Assert.All(shared.SelectMany(e => e), e => Assert.Equal(first[e.Id], e.ToString()));
        // A run ten minutes later has the same events and a few more, so the pipeline detects them as duplicates.
        Assert.InRange(shared[^1].Count, first.Count * 9 / 10, int.MaxValue);
    }

    [Fact]
    public void Events_stay_within_the_simulated_days_and_each_day_is_in_arrival_order()
    {
        var until = ObservedEvent.Until.ToUnixTimeMilliseconds();
        Assert.All(ObservedEvent.FourWeeks, e => Assert.InRange(e.At, until - (28L * 24 * 3600 * 1000), until - 1));
        Assert.All(ObservedEvent.FourWeeks, e => Assert.InRange(e.Event.ArrivedAtMs, e.At, until));
        // The days of different time zones overlap, so the arrival time can go back once per day.
        var backward = ObservedEvent
            .FourWeeks.Zip(ObservedEvent.FourWeeks.Skip(1))
            .Count(pair => pair.Second.Event.ArrivedAtMs < pair.First.Event.ArrivedAtMs);
        Assert.InRange(backward, 0, 28);
    }

    [Fact]
    public void A_users_events_have_increasing_times_and_do_not_overlap()
    {
        // A heartbeat spans the events since the previous one, so heartbeats are compared only with each other.
        foreach (
            var user in ObservedEvent.By(ObservedEvent.FourWeeks, e => $"{e.User} {e.Is("user_interaction heartbeat")}")
        )
        foreach (var (before, e) in user.Zip(user.Skip(1)))
        {
            Assert.True(before.At < e.At, $"{before}\n{e}");
            // A duration over 30 minutes is an outlier from a page that was left open. A backend computation is not the
            // user's work.
            if (e.Duration is { } duration and <= 30 * 60_000 && !e.Is("backend_computation"))
                Assert.True(e.At - duration >= before.At - 20, $"{before}\n{e}");
        }
    }

    [Fact]
    public void Invalid_options_are_rejected()
    {
        Assert.Throws<UsageException>(() => new SimulatedWork(Small with { Users = 0 }));
        Assert.Throws<UsageException>(() => new SimulatedWork(Small with { Rate = 0 }));
        Assert.Throws<UsageException>(() => new SimulatedWork(Small with { LateShare = 1.5 }));
        Assert.Throws<UsageException>(() =>
            new SimulatedWork(Small with { Until = new(2001, 1, 2, 0, 0, 0, TimeSpan.Zero) })
        );
    }

    static string Digest(SimulationOptions options)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var e in new SimulatedWork(options).Events())
        {
            hash.AppendData(e.Bytes.Span);
            hash.AppendData(BitConverter.GetBytes(e.ArrivedAtMs));
        }
        return Convert.ToHexString(hash.GetHashAndReset());
    }
}
