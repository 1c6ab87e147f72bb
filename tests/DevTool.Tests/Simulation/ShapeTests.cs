using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Tests.Simulation;

/// <summary>Simulated sessions, tasks and objects have plausible life cycles.</summary>
public sealed class ShapeTests
{
    const long MinuteMs = 60_000;

    [Fact]
    public void A_session_belongs_to_one_user_and_lasts_at_most_twelve_hours()
    {
        foreach (var session in ObservedEvent.By(ObservedEvent.FourWeeks, e => e.Session))
        {
            Assert.Single(session.Select(e => e.User).Distinct());
            Assert.InRange(session.Last().At - session.First().At, 0, 12 * 60 * MinuteMs);
        }
        Assert.All(ObservedEvent.FourWeeks, e => Assert.NotNull(e.Session));
    }

    [Fact]
    public void The_status_changes_of_a_task_follow_a_valid_order()
    {
        var ends = new HashSet<string>();
        foreach (
            var task in ObservedEvent.By(
                ObservedEvent.FourWeeks.Where(e => e.Kind.StartsWith("task_status ", StringComparison.Ordinal)),
                e => e.Fields.GetProperty("taskId").GetString()
            )
        )
        {
            var state = "";
            foreach (var e in task)
            {
                var next = e.Kind["task_status ".Length..];
                Assert.True(Follows(state, next), $"{next} after '{state}': {e}");
                Assert.True(
                    next.StartsWith("mark_", StringComparison.Ordinal) == (e.User != task.First().User),
                    $"only reviews may, and must, come from another user: {e}"
                );
                state =
                    next == "pause" ? "pause of " + state
                    : next == "resume" ? state["pause of ".Length..]
                    : next;
            }
            ends.Add(state);
        }
        Assert.Contains("mark_valid", ends);
    }

    static bool Follows(string state, string next) =>
        next switch
        {
            "create" => state == "",
            "start" => state == "create",
            "skip" or "complete" => state == "start",
            "pause" => state is "start" or "complete" or "modify",
            "resume" => state.StartsWith("pause of ", StringComparison.Ordinal),
            "submit" => state is "complete" or "modify",
            // A reviewer returned the task, or the annotator withdrew it right after submitting.
            "modify" => state is "submit" or "mark_invalid",
            "mark_valid" or "mark_invalid" => state == "submit",
            _ => false,
        };

    [Fact]
    public void An_object_belongs_to_one_task_and_is_created_once_before_it_is_used()
    {
        foreach (var history in ObservedEvent.By(ObservedEvent.FourWeeks, e => e.Object))
        {
            Assert.Single(history.Select(e => e.Task).Distinct());
            var created = history
                .Where(e => e.Is("annotation create") && e.Fields.GetProperty("success").GetBoolean())
                .ToList();
            Assert.InRange(created.Count, 0, 1);
            Assert.DoesNotContain(history, e =>
                !e.Is("annotation create") && !e.Is("annotation start") && (created.Count == 0 || e.At < created[0].At)
            );
        }
    }

    [Fact]
    public void A_submitted_task_reports_the_number_of_objects_created_in_it()
    {
        var created = ObservedEvent
            .FourWeeks.Where(e => e.Is("annotation create") && e.Fields.GetProperty("success").GetBoolean())
            .GroupBy(e => e.Task!)
            .ToDictionary(g => g.Key, g => g.Count());
        var submits = ObservedEvent.FourWeeks.Where(e => e.Is("task_status submit")).ToList();
        Assert.All(submits, e => Assert.Equal(created[e.Task!], e.Fields.GetProperty("annotationCount").GetInt32()));
        Assert.InRange(submits.Count, 100, 100_000);
    }

    [Fact]
    public void People_work_on_weekdays_during_the_daytime_of_their_time_zones()
    {
        var options = new SimulationOptions
        {
            Users = 12,
            Days = 28,
            Projects = 5,
            Rate = 60,
            Until = ObservedEvent.Until,
        };
        foreach (var user in ObservedEvent.By(ObservedEvent.FourWeeks, e => e.User))
        {
            var zone = Habits.Generate(options, user.First().Event.User).ZoneMinutes;
            var local = user.Select(e => DateTimeOffset.FromUnixTimeMilliseconds(e.At).AddMinutes(zone)).ToList();
            Assert.All(local, time => Assert.InRange(time.DayOfWeek, DayOfWeek.Monday, DayOfWeek.Friday));
            Assert.All(local, time => Assert.InRange(time.TimeOfDay.TotalHours, 6, 22));
        }
        var zones = Enumerable
            .Range(0, 12)
            .Select(user => Habits.Generate(options, user).ZoneMinutes)
            .Distinct()
            .Count();
        Assert.InRange(zones, 4, 12);
    }

    [Fact]
    public void Newcomers_get_faster_and_use_models_more_over_time()
    {
        var options = new SimulationOptions
        {
            Users = 20,
            Days = 60,
            Projects = 2,
            Rate = 60,
            Until = ObservedEvent.Until,
        };
        Project[] projects = [new(options.Seed, 0), new(options.Seed, 1)];
        var newcomers = Enumerable
            .Range(0, options.Users)
            .Where(user => Annotator.Generate(options, user, projects).DaysWorked == 0)
            .ToHashSet();
        var events = ObservedEvent.Of(options).Where(e => newcomers.Contains(e.Event.User));
        var created = events.Where(e => e.Is("annotation create")).OrderBy(e => e.At).ToList();
        var third = created.Count / 3;
        List<ObservedEvent> first = created[..third],
            last = created[^third..];
        static double Share(List<ObservedEvent> creates) =>
            creates.Count(e => e.Fields.GetProperty("source").GetString() == "model") / (double)creates.Count;
        // The mix of people and annotation types changes over time, so each duration is divided by the person's typical
        // duration for that type.
        static (string, string?) Work(ObservedEvent e) => (e.User, e.Fields.GetProperty("annotationType").GetString());
        var usual = created.GroupBy(Work).ToDictionary(g => g.Key, g => g.Average(e => Math.Log(e.Duration!.Value)));
        double Median(List<ObservedEvent> creates)
        {
            var byHand = creates
                .Where(e => e.Fields.GetProperty("source").GetString() == "manual")
                .Select(e => e.Duration!.Value / Math.Exp(usual[Work(e)]))
                .Order()
                .ToList();
            return byHand[byHand.Count / 2];
        }

        Assert.True(Share(last) > 1.5 * Share(first), $"models: {Share(first)}, then {Share(last)}");
        Assert.True(
            Median(last) < 0.95 * Median(first),
            $"median of the durations: {Median(first)}, then {Median(last)}"
        );
    }
}
