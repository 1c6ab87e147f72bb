using System.Text.Json.Nodes;

namespace Pipeline.Oracle;

/// <summary>
/// Generates three months of events for a small team with reviewers. Tasks are returned once or twice, fixed by the
/// reviewer, judged before their submission arrives, handed over, and worked on by two people at once.
/// </summary>
public static class TeamQuarter
{
    const string Project = "quarter";

    static readonly string[] Annotators = ["5", "6", "7", "8"],
        Reviewers = ["20", "21"];

    static readonly DateTimeOffset Begin = new(2026, 7, 1, 0, 0, 0, TimeSpan.Zero);

    public static IReadOnlyList<TraceEvent> Of(int seed, int days = 92)
    {
        var random = new Random(seed);
        var events = new List<TraceEvent>();
        var returned = new Queue<(string Task, string By)>();
        var submitted = new Queue<(string Task, string By)>();
        var taskCount = 0;
        for (var day = 0; day < days; day++)
        {
            var date = Begin.AddDays(day);
            if (date.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday)
                continue;
            foreach (var user in Annotators)
            {
                var person = new Person(user, date.AddHours(6).AddMinutes(random.Next(120)), random, events);
                for (var i = random.Next(1, 4); i > 0; i--)
                    if (returned.TryPeek(out var again) && again.By == user)
                    {
                        person.Work(again.Task, random.Next(1, 6), "modify");
                        submitted.Enqueue(returned.Dequeue());
                    }
                    else
                    {
                        var task = $"task-{++taskCount}";
                        person.SendStatus("create", task);
                        if (random.Next(3) == 0)
                            person.SendStatus("assign", task, Annotators[random.Next(Annotators.Length)]);
                        if (random.Next(8) == 0)
                        {
                            person.SendStatus("skip", task);
                            continue;
                        }
                        // Sometimes another user started the task, or works on it at the same time.
                        if (random.Next(8) == 0)
                            new Person(Annotators[random.Next(4)], person.Now, random, events).Work(
                                task,
                                3,
                                "start",
                                false
                            );
                        person.Work(task, random.Next(2, 12), "start");
                        submitted.Enqueue((task, user));
                    }
            }
            foreach (var user in Reviewers)
            {
                var person = new Person(user, date.AddHours(14).AddMinutes(random.Next(60)), random, events);
                for (var i = random.Next(3, 9); i > 0 && submitted.TryDequeue(out var next); i--)
                    if (person.Review(next.Task))
                        returned.Enqueue(next);
            }
        }
        var sent = events.ToArray();
        // A verdict can arrive before its submission, for example if the annotator was offline.
        random.Shuffle(sent);
        return sent;
    }

    /// <summary>The same work, with submission ids on many events, and tasks that are reopened, deleted or replaced.</summary>
    public static IReadOnlyList<TraceEvent> WithSubmissionIds(int seed, int days)
    {
        var random = new Random(seed);
        string[] actions = ["resubmit", "resubmit", "prefill", "reopen", "delete", "create", "review_fix"];
        return [.. Of(seed, days).Select(Change)];

        TraceEvent Change(TraceEvent e)
        {
            var json = JsonNode.Parse(e.Bytes)!;
            if ((string?)json["event_type"] != "task_status")
                return e;
            var fields = json["data"]!;
            if (random.Next(3) > 0)
                fields["submissionId"] = $"s{random.Next(2)}";
            if (random.Next(5) == 0)
                (fields["type"], fields["reset"]) = (actions[random.Next(actions.Length)], true);
            return new TraceEvent(json.ToJsonString(), e.ReceivedAt.AddMinutes(random.Next(30)));
        }
    }

    sealed class Person(string user, DateTimeOffset now, Random random, List<TraceEvent> events)
    {
        public DateTimeOffset Now { get; private set; } = now;

        public void Work(string task, int objects, string begin, bool submits = true)
        {
            SendStatus(begin, task);
            for (var i = 0; i < objects; i++)
                Annotate(task, i, random.Next(4) == 0 ? "update" : "create");
            if (random.Next(6) == 0)
                Wait(4000);
            if (!submits)
                return;
            if (random.Next(2) == 0)
                SendStatus("complete", task);
            SendStatus("submit", task);
        }

        /// <returns>Whether the task is returned to the annotator.</returns>
        public bool Review(string task)
        {
            SendStatus("start", task);
            if (random.Next(4) == 0)
                Annotate(task, 0, "modify");
            if (random.Next(8) == 0)
                SendStatus("submit", task);
            var isGood = random.Next(10) < 7;
            SendStatus(isGood ? "mark_valid" : "mark_invalid", task);
            if (random.Next(15) == 0)
                SendStatus((isGood = !isGood) ? "mark_valid" : "mark_invalid", task);
            if (random.Next(5) == 0)
                SendStatus("complete", task);
            return !isGood;
        }

        public void SendStatus(string type, string task, string? assignee = null)
        {
            Wait(30);
            var fields = new JsonObject { ["type"] = type, ["taskId"] = task };
            if (assignee is not null)
                fields["assignee"] = assignee;
            Write("task_status", fields, null);
        }

        void Annotate(string task, int number, string type)
        {
            Wait(90);
            Write(
                "annotation",
                new JsonObject
                {
                    ["type"] = type,
                    ["annotationType"] = "box",
                    ["duration"] = random.Next(500, 60_000),
                    ["success"] = true,
                    ["objectId"] = $"{task}/{number}",
                },
                // Some tools specify the task only when it starts.
                random.Next(3) == 0
                    ? null
                    : task
            );
        }

        void Wait(int seconds) => Now = Now.AddMilliseconds(random.Next(1000, seconds * 1000));

        void Write(string type, JsonObject fields, string? task)
        {
            var json = new JsonObject
            {
                ["event_id"] = new Guid(random.Next(), 7, 8, 1, 2, 3, 4, 5, 6, 7, (byte)random.Next(256)).ToString(),
                ["event_type"] = type,
                ["timestamp"] = Now.ToString(
                    "yyyy-MM-dd'T'HH:mm:ss.fff'Z'",
                    System.Globalization.CultureInfo.InvariantCulture
                ),
                ["user_id"] = user,
                ["project_id"] = Project,
                ["data"] = fields,
            };
            if (task is not null)
                json["task_id"] = task;
            events.Add(new TraceEvent(json.ToJsonString(), Now.AddSeconds(2)));
        }
    }
}
