using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Features.Progress.Attention;

namespace Pipeline.Features.Tests.Progress.Attention;

/// <summary>
/// Each team is healthy for three weeks. In the fourth week, one problem of each kind is planted in its events.
/// </summary>
[Release]
public sealed class SimulatedTeamTests(AttentionStore store) : IClassFixture<AttentionStore>
{
    const int Days = 30,
        PlantedDays = 8;

    [Fact]
    public async Task Healthy_teams_rarely_need_attention_and_planted_problems_are_found()
    {
        var (checks, alarms, incidents, missed) = (0, 0, 0, new List<string>());
        foreach (var (seed, users, rate) in ((int, int, int)[])[(1, 9, 40), (2, 12, 30), (3, 18, 25)])
        {
            // Wednesday, Thursday and Friday, in the night after the last shift.
            var until = new DateTime(2025, 3, 25 + seed, 0, 0, 0, DateTimeKind.Utc);
            var options = new SimulationOptions
            {
                Seed = seed,
                Users = users,
                Projects = 3,
                Rate = rate,
                Days = Days,
                Until = until,
            };
            var events = new SimulatedWork(options)
                .Events()
                .Select(e => JsonSerializer.Deserialize<PlainEvent>(e.Bytes.Span, PlainEvent.Json)!)
                .ToList();
            var planted = Plant(events, until, new Random(seed));
            var team = await store.AddTeamAsync(events);

            for (var now = until.AddDays(2 - Days); now <= until.AddDays(-PlantedDays); now = now.AddHours(7), checks++)
            {
                var items = (await store.FindAsync(team, now)).Items;
                var falseAlarms = items.Where(item => !IsIncident(item, options, now)).ToList();
                alarms += falseAlarms.Count > 0 ? 1 : 0;
                incidents += falseAlarms.Count < items.Count ? 1 : 0;
                foreach (var item in falseAlarms)
                    CurrentTest.Log($"seed {seed}, {now:ddd d MMM HH:mm}: {item.Text}");
            }
            foreach (var (kind, projectId) in planted)
                if ((await store.FindAsync(team, until, projectId)).Items.All(item => item.Kind != kind))
                    missed.Add($"seed {seed}: {kind}");
        }

        CurrentTest.Log($"Of {checks} checks, {incidents} found an incident and {alarms} raised a false alarm.");
        CurrentTest.Log($"Missed: {string.Join(", ", missed)}");
        Assert.InRange(incidents, 1, checks / 8);
        Assert.InRange(alarms, 0, checks / 50);
        // One day of a small project can have too few events to distinguish a problem from chance.
        Assert.InRange(missed.Count, 0, 2);
    }

    /// <summary>Whether the item is about a tool, and its evidence covers a day with slow servers.</summary>
    static bool IsIncident(AttentionItem item, SimulationOptions options, DateTime now)
    {
        int DayOf(DateTime time) => (time - options.Until.UtcDateTime.AddDays(-Days)).Days;
        // In UTC, a working day in the westernmost office ends three hours into the next day.
        var first = DayOf(item.Since.AddHours(-3));
        return item.Kind is "slow_tool" or "failing_tool"
            && Enumerable.Range(first, DayOf(now) - first + 1).Any(day => Workday.HasSlowServers(options.Seed, day));
    }

    static (string Kind, string ProjectId)[] Plant(List<PlainEvent> events, DateTime until, Random random)
    {
        var projects = events.Select(e => e.ProjectId).Distinct().Order(StringComparer.Ordinal).ToList();
        var (first, second, third) = (projects[0], projects[1], projects[2]);
        bool Recent(PlainEvent e, string projectId, int days) =>
            e.ProjectId == projectId && e.Timestamp >= until.AddDays(-days);
        void Change(Func<PlainEvent, bool> isAffected, Func<PlainEvent, PlainEvent> change)
        {
            for (var i = 0; i < events.Count; i++)
                events[i] = isAffected(events[i]) ? change(events[i]) : events[i];
        }

        events.RemoveAll(e => Recent(e, first, 7) && (e.Is("mark_valid") || e.Is("mark_invalid")));
        events.RemoveAll(e => Recent(e, first, 1) && e.EventType == "annotation" && random.NextDouble() < 0.85);
        var sample = events.Last(e => e.ProjectId == first);
        var error = SteadyTeam.Error(sample.Timestamp, sample.UserId, "timeout");
        events.AddRange(Enumerable.Repeat(error with { ProjectId = first, Tool = sample.Tool }, 40));

        var submitter = events
            .Where(e => Recent(e, second, 7) && e.Is("submit"))
            .GroupBy(e => e.UserId, e => (string)e.Data["taskId"]!)
            .MaxBy(tasks => tasks.Count())!
            .ToHashSet();
        Change(
            e => e.Is("mark_valid") && submitter.Contains((string)e.Data["taskId"]!) && random.NextDouble() < 0.6,
            e => e.With("type", "mark_invalid")
        );
        Change(e => Recent(e, second, 1) && e.Is("load"), e => e.With("duration", 4 * (double)e.Data["duration"]!));

        events.RemoveAll(e => Recent(e, third, 2));
        var owner = events.First(e => e.ProjectId == third).UserId;
        var started = SteadyTeam.Repeat(5, n => SteadyTeam.Status(until.AddDays(-7.5), owner, "start", $"stuck-{n}"));
        events.AddRange(started.Select(e => e with { ProjectId = third }));
        return
        [
            ("review_backlog", first),
            ("unusual_day", first),
            ("failing_tool", first),
            ("acceptance_drop", second),
            ("slow_tool", second),
            ("silent_source", third),
            ("stuck_tasks", third),
        ];
    }
}
