using System.Text.Json.Nodes;

namespace Pipeline.Oracle;

/// <summary>
/// A quarter of a year of a small team with reviewers, made up: tasks that are returned once or twice, put right by the
/// reviewer, judged before their submission arrives, handed from one person to the next, and two people in one task at a
/// time.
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
        var made = 0;
        for (var day = 0; day < days; day++)
        {
            var date = Begin.AddDays(day);
            if (date.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday)
                continue;
            foreach (var user in Annotators)
            {
                var desk = new Person(user, date.AddHours(6).AddMinutes(random.Next(120)), random, events);
                for (var i = random.Next(1, 4); i > 0; i--)
                    if (returned.TryPeek(out var again) && again.By == user)
                    {
                        desk.Work(again.Task, random.Next(1, 6), "modify");
                        submitted.Enqueue(returned.Dequeue());
                    }
                    else
                    {
                        var task = $"task-{++made}";
                        desk.Says("create", task);
                        if (random.Next(3) == 0)
                            desk.Says("assign", task, Annotators[random.Next(Annotators.Length)]);
                        if (random.Next(8) == 0)
                        {
                            desk.Says("skip", task);
                            continue;
                        }
                        // Now and then somebody else began it, or is in it at the same time.
                        if (random.Next(8) == 0)
                            new Person(Annotators[random.Next(4)], desk.Now, random, events).Work(
                                task,
                                3,
                                "start",
                                false
                            );
                        desk.Work(task, random.Next(2, 12), "start");
                        submitted.Enqueue((task, user));
                    }
            }
            foreach (var user in Reviewers)
            {
                var desk = new Person(user, date.AddHours(14).AddMinutes(random.Next(60)), random, events);
                for (var i = random.Next(3, 9); i > 0 && submitted.TryDequeue(out var next); i--)
                    if (desk.Reviews(next.Task))
                        returned.Enqueue(next);
            }
        }
        var sent = events.ToArray();
        // Verdicts may arrive before what they judge: whoever sends it was offline.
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
            Says(begin, task);
            for (var i = 0; i < objects; i++)
                Annotates(task, i, random.Next(4) == 0 ? "update" : "create");
            if (random.Next(6) == 0)
                Wait(4000);
            if (!submits)
                return;
            if (random.Next(2) == 0)
                Says("complete", task);
            Says("submit", task);
        }

        /// <returns>Whether it goes back.</returns>
        public bool Reviews(string task)
        {
            Says("start", task);
            if (random.Next(4) == 0)
                Annotates(task, 0, "modify");
            if (random.Next(8) == 0)
                Says("submit", task);
            var isGood = random.Next(10) < 7;
            Says(isGood ? "mark_valid" : "mark_invalid", task);
            if (random.Next(15) == 0)
                Says((isGood = !isGood) ? "mark_valid" : "mark_invalid", task);
            if (random.Next(5) == 0)
                Says("complete", task);
            return !isGood;
        }

        public void Says(string type, string task, string? assignee = null)
        {
            Wait(30);
            var fields = new JsonObject { ["type"] = type, ["taskId"] = task };
            if (assignee is not null)
                fields["assignee"] = assignee;
            Write("task_status", fields, null);
        }

        void Annotates(string task, int number, string type)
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
                // Some tools name the task at its begin alone.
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
