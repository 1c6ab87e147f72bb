using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;

namespace Pipeline.Features.Tests.Pay.Statements;

/// <summary>
/// Requests that a lead and the team's tools send. Months and dates are in 2025, and times are in UTC.
/// </summary>
static class PayCalls
{
    public static async Task<Team> CreateTeamAsync(string currency = "EUR")
    {
        var team = await Team.CreateAsync();
        await team.SetZoneAsync("Europe/Berlin");
        await team.OkAsync("PUT", "pay/currency", new { currency });
        return team;
    }

    public static DateTime At(string time) =>
        DateTimeOffset.Parse($"2025-{time}Z", CultureInfo.InvariantCulture).UtcDateTime;

    public static async Task ChangeAsync(this Team team, string method, string path, object? body = null)
    {
        var response = await team.SendAsync(method, path, body);
        Assert.True(response.Status < 300, $"{method} {path}: {response.Text}");
    }

    public static Task SetZoneAsync(this Team team, string zone) =>
        team.ChangeAsync(
            "PUT",
            "team/calendar",
            $$"""{"time_zone": "{{zone}}", "working_weekdays": null, "special_days": []}"""
        );

    public static Task MergeAsync(this Team team, string user, string into) =>
        team.ChangeAsync("PUT", $"team/merges/{user}", new { into });

    public static Task SetRateAsync(
        this Team team,
        decimal? amount,
        string query = "",
        string from = "01-01",
        string unit = "hour"
    ) => team.ChangeAsync("PUT", $"pay/rates?start_date=2025-{from}&{query}", new { amount, unit });

    public static Task<JsonNode> CloseAsync(this Team team, int month) =>
        team.OkAsync("POST", $"pay/months/{Month(month)}/close?confirm=true");

    public static Task<JsonNode> StatementAsync(this Team team, int month) =>
        team.OkAsync("GET", $"pay/months/{Month(month)}");

    /// <summary>Month 13 is January 2026.</summary>
    public static string Month(int month) => $"{new DateOnly(2024, 12, 1).AddMonths(month):yyyy-MM}";

    public static object Event(string user, string project, DateTime at, string type, object data) =>
        new
        {
            event_id = Guid.NewGuid(),
            event_type = type,
            timestamp = at,
            user_id = user,
            project_id = project,
            data,
        };

    /// <summary>Creates heartbeats that occupy exactly the slots of the given interval.</summary>
    public static IEnumerable<object> Stint(string user, string project, DateTime start, int seconds) =>
        from part in Enumerable.Range(0, seconds).Chunk(1200)
        select Event(
            user,
            project,
            start.AddSeconds(part[^1]),
            "user_interaction",
            new { action = "heartbeat", duration = (part.Length - 1) * 1000 }
        );

    public static object Step(string user, string project, DateTime at, string type, string taskId) =>
        Event(user, project, at, "task_status", new { type, taskId });

    public static object Box(string user, string project, DateTime at, string objectId) =>
        Event(
            user,
            project,
            at,
            "annotation",
            new
            {
                type = "complete",
                annotationType = "box",
                duration = 0,
                success = true,
                objectId,
                taskId = "boxes",
            }
        );

    public static Task WorkAsync(
        this Team team,
        string from,
        double minutes,
        string user = "ada",
        string project = "a"
    ) => team.TrackAsync(Stint(user, project, At(from), (int)(minutes * 60)));

    public static Task TrackAsync(this Team team, params IEnumerable<object> events) =>
        team.OkAsync("POST", "events/batch", new { events });

    /// <summary>Waits until the submissions and verdicts of all events stored so far are counted.</summary>
    public static async Task TasksCountedAsync(this Team team)
    {
        var database = team.Stores.Database;
        var live = await database.ValueAsync<string>("SELECT revision FROM control.live");
        var ends = await database.RowsAsync(
            $"SELECT log_id, next_offset FROM {live}.offsets WHERE next_offset > first_offset",
            row => (row.GetInt32(0), row.GetInt64(1))
        );
        foreach (var (logId, end) in ends)
            await Until.DoneAsync(
                "the tasks are counted",
                () =>
                    database.ValueAsync<long>(
                        $"SELECT coalesce(max(next_offset), 0) FROM {live}.followed_logs WHERE log_id = $1",
                        logId
                    ),
                followed => followed >= end
            );
    }

    public static async Task RolledUpAsync(this Team team)
    {
        const string sql = """
            SELECT added_up_before > '2026-01-01' AND NOT EXISTS (SELECT FROM pipeline.changed_days WHERE tenant = $1)
            FROM pipeline.days_state
            """;
        await team.TasksCountedAsync();
        await Until.DoneAsync(
            "the days are rolled up",
            () => team.Stores.Database.ValueAsync<bool>(sql, team.Tenant),
            isDone => isDone
        );
    }

    public static async Task EraseAsync(this Team team, string userAndRange)
    {
        await team.ChangeAsync("DELETE", $"events/events/{userAndRange}");
        await Until.DoneAsync(
            "the erasure has finished",
            () =>
                team.Stores.Database.ValueAsync<long>(
                    "SELECT count(*) FROM control.erasures WHERE tenant = $1 AND finished_at IS NULL",
                    team.Tenant
                ),
            pending => pending == 0
        );
    }

    /// <summary>Formats each line, such as "ada a 3600 × 20 = 20 for 2025-11". Time is given in seconds.</summary>
    public static string[] Lines(JsonNode? lines) =>
        [
            .. from line in lines!.AsArray()
            let quantity = (decimal)(line["seconds"] ?? line["quantity"])!
            select $"{line["user_id"] ?? "erased"} {line["project_id"]} {quantity:0.###} × {line["rate"] ?? "none"} = {(decimal)line["amount"]!:0.###}"
                + (line["corrects_month"] is { } month ? $" for {month}" : ""),
        ];

    public static async Task<JsonNode> ExpectAsync(this Team team, int month, decimal total, params string[] lines)
    {
        var statement = await team.StatementAsync(month);
        Assert.Equal(lines, Lines(statement["lines"]));
        Assert.Equal(total, (decimal)statement["total"]!);
        return statement;
    }
}
