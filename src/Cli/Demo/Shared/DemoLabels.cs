using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Labels;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Adds a classification and bounding boxes to each task that the demo's team submits.</summary>
sealed class DemoLabels(int seed)
{
    /// <summary>The team's fastest annotator, who is given a high error rate.</summary>
    const int HastyUser = 0;

    const int OverlapEveryNTasks = 3,
        GoldEveryNTasks = 2 * OverlapEveryNTasks;

    /// <summary>How long a user counts as a project's member after last submitting a task in it.</summary>
    const long MembershipMs = 10 * TimeSpan.MillisecondsPerDay;

    /// <summary>A system user, so that the author of the gold labels doesn't appear as a team member.</summary>
    const string GoldAuthor = "sim:nobody";

    /// <summary>In each list, the first two classes are the most frequent ones, and are easily confused.</summary>
    static readonly string[] WeatherClasses = ["Cloudy", "Fog", "Sunny", "Rain"],
        ObjectClasses = ["Car", "Van", "Person", "Bicycle"];

    readonly Dictionary<(string Project, int User), long> _lastSubmittedMs = [];
    readonly HashSet<string> _tasks = [];
    SeededRandom _rng = SeededRandom.Create(seed, RandomStream.Labels);

    /// <summary>Returns the events, with label events inserted after each task's first submission.</summary>
    public IEnumerable<SimulatedEvent> AddTo(IEnumerable<SimulatedEvent> work) =>
        work.SelectMany(e => e.Type == EventType.TaskStatus ? CreateLabels(e).Prepend(e) : [e]);

    IEnumerable<SimulatedEvent> CreateLabels(SimulatedEvent status)
    {
        var json = JsonNode.Parse(status.Bytes.Span)!;
        var (project, task) = ((string)json["project_id"]!, (string)json["data"]!["taskId"]!);
        if ((string?)json["data"]!["type"] != "submit" || !_tasks.Add(task))
            yield break;
        _lastSubmittedMs[(project, status.User)] = status.OccurredAtMs;
        var weather = PickClass(WeatherClasses);
        var boxes = Enumerable.Range(0, 2 + _rng.NextInt(3)).Select(GenerateBox).ToArray();
        if (_tasks.Count % GoldEveryNTasks == 0)
            yield return ToEvent(status, project, ToLabel(task, weather, boxes) with { Role = LabelRole.Gold });
        var members =
            from last in _lastSubmittedMs
            where last.Key.Project == project && last.Value > status.OccurredAtMs - MembershipMs
            select last.Key.User;
        foreach (var user in _tasks.Count % OverlapEveryNTasks == 0 ? members : [status.User])
        {
            var errorRate = user == HastyUser ? 0.45 : 0.03;
            var label = ToLabel(
                task,
                AddNoise(WeatherClasses, weather, errorRate),
                boxes.Select(b => AddNoise(b, errorRate))
            );
            yield return ToEvent(status with { User = user }, project, label);
        }
    }

    string PickClass(string[] classes) =>
        classes[Math.Min(_rng.NextInt(classes.Length), _rng.NextInt(classes.Length + 2))];

    LabelRegion GenerateBox(int column) =>
        new(
            20 + (300 * column),
            20 + _rng.NextInt(400),
            80 + _rng.NextInt(180),
            80 + _rng.NextInt(180),
            PickClass(ObjectClasses)
        );

    string AddNoise(string[] classes, string correct, double errorRate) =>
        _rng.NextBool(errorRate) ? classes[correct == classes[0] ? 1 : 0] : correct;

    LabelRegion AddNoise(LabelRegion correct, double errorRate) =>
        correct with
        {
            X = correct.X + Math.Round(2 * _rng.Normal()),
            Y = correct.Y + Math.Round(2 * _rng.Normal()),
            Class = AddNoise(ObjectClasses, correct.Class, errorRate / 2),
        };

    static Label ToLabel(string task, string weather, IEnumerable<LabelRegion> boxes) =>
        new(
            task,
            [
                new("Weather", AnswerKind.Choices) { Choices = [weather] },
                new("Objects", AnswerKind.Boxes) { Regions = [.. boxes] },
            ]
        );

    static SimulatedEvent ToEvent(SimulatedEvent submission, string project, Label label) =>
        submission with
        {
            Type = EventType.Label,
            SkewMs = 0,
            IsDuplicate = false,
            Bytes = JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    event_id = Guid.NewGuid(),
                    event_type = EventType.Label.Name(),
                    timestamp = DateTimeOffset.FromUnixTimeMilliseconds(submission.OccurredAtMs).UtcDateTime,
                    user_id = label.Role == LabelRole.Gold
                        ? GoldAuthor
                        : Encoding.UTF8.GetString(SimulatedWork.UserId(submission.User)),
                    project_id = project,
                    data = label.ToJson(),
                }
            ),
        };
}
