using System.Text.Json.Nodes;

namespace Pipeline.Features.Tests.Progress.Attention;

/// <summary>
/// From Monday to Friday, each of four people loads and submits ten tasks, and a reviewer accepts nine of them an hour
/// later. The tenth is returned and skipped.
/// </summary>
static class SteadyTeam
{
    static readonly string[] People = ["ann", "ben", "cy", "di"];

    /// <summary>A time in March 2025. The 3rd, when the team starts, is a Monday.</summary>
    public static DateTime March(int day, double hour = 0) =>
        new DateTime(2025, 3, 1, 0, 0, 0, DateTimeKind.Utc).AddDays(day - 1).AddHours(hour);

    public static IEnumerable<PlainEvent> Work(int lastDay = 26, string project = "streets", string tool = "editor") =>
        from day in Enumerable.Range(3, lastDay - 2)
        where March(day).DayOfWeek is not (DayOfWeek.Saturday or DayOfWeek.Sunday)
        from user in People
        from n in Enumerable.Range(0, 10)
        from e in OneTask(March(day, 9 + (n / 4.0)), user, $"{user}-{day}-{n}", isAccepted: n > 0)
        select e with
        {
            ProjectId = project,
            Tool = tool,
        };

    public static PlainEvent Status(DateTime at, string user, string type, string task) =>
        new("task_status", at, user, "streets", "editor", new() { ["type"] = type, ["taskId"] = task });

    public static PlainEvent Error(DateTime at, string user, string message) =>
        new("error", at, user, "streets", "editor", new() { ["type"] = "network", ["message"] = message });

    public static IEnumerable<PlainEvent> Repeat(int count, Func<int, PlainEvent> create) =>
        Enumerable.Range(0, count).Select(create);

    static IEnumerable<PlainEvent> OneTask(DateTime at, string user, string task, bool isAccepted)
    {
        var load = new JsonObject
        {
            ["tool"] = "box",
            ["action"] = "load",
            ["duration"] = 500,
            ["success"] = true,
        };
        yield return new("tool_efficiency", at, user, "streets", "editor", load);
        yield return Status(at, user, "submit", task);
        yield return Status(at.AddHours(1), "rev", isAccepted ? "mark_valid" : "mark_invalid", task);
        if (!isAccepted)
            yield return Status(at.AddHours(2), user, "skip", task);
    }
}
