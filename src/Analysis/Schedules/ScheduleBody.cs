using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Analysis.Schedules;

/// <summary>A schedule in the body of a request.</summary>
/// <param name="Definition">Its JSON, with pseudonyms in place of user ids.</param>
sealed record ScheduleBody(Schedule Schedule, string Definition)
{
    const int BytesMax = 16 * 1024;

    const string Example = """{"cron": "*/5 * * * *", "input": {"name": "frame_loaded", "silent_for": "30m"}}""";

    /// <returns>Either the schedule or the error response.</returns>
    public static async Task<(ScheduleBody Body, Problem? Problem)> ReadAsync(
        HttpContext http,
        string name,
        Pseudonyms pseudonyms
    )
    {
        var (body, problem) = await JsonBody.ReadAsync<Dictionary<string, JsonElement>>(http, Example, BytesMax);
        if (problem is not null)
            return (null!, problem);
        try
        {
            // The input selects users as that of an analysis does.
            if (body.TryGetValue("input", out var input))
            {
                var request = JsonSerializer.SerializeToUtf8Bytes(new { input = new { events = input } });
                var applied = JsonElement.Parse(pseudonyms.ApplyToAnalysisJobs(http.Tenant(), request).Span);
                body["input"] = applied.GetProperty("input").GetProperty("events");
            }
            var definition = JsonSerializer.SerializeToElement(body);
            var schedule = StoredSchedule.Read(http.Tenant(), name, definition);
            return schedule.Fault is { } fault ? Invalid(fault) : (new(schedule, definition.GetRawText()), null);
        }
        catch (Exception e) when (e is ScheduleException or JsonException or InvalidOperationException)
        {
            return Invalid(
                (e as ScheduleException)?.Problem ?? "it is nested too deeply, or has text that isn't valid Unicode."
            );
        }

        static (ScheduleBody, Problem?) Invalid(string detail) =>
            (null!, new Problem(400, "invalid_schedule", $"The schedule is invalid: {detail}"));
    }
}
