using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Alerts;

/// <summary><c>/api/v1/schedules</c>. The preview is with the engine's routes.</summary>
static class ScheduleEndpoints
{
    const int BodyBytesMax = 16 * 1024;

    const string Example = """{"cron": "*/5 * * * *", "input": {"name": "frame_loaded", "silent_for": "30m"}}""";

    public static void MapReads(IEndpointRouteBuilder schedules)
    {
        schedules
            .MapLazyGet("", ListAsync)
            .WithName("ListSchedules")
            .WithSummary("List the schedules with their states, firing ones first")
            .Produces<ScheduleListResponse>()
            .ProducesProblems(400, 503);
        schedules
            .MapLazyGet("{name}", GetAsync)
            .WithName("GetSchedule")
            .WithSummary("Get the state of a schedule")
            .Produces<ScheduleResponse>()
            .ProducesProblems(400, 404, 503);
        schedules
            .MapLazyGet("{name}/details", GetDetailsAsync)
            .WithName("GetScheduleDetails")
            .WithSummary("Get the values that a schedule last judged, and the history of its state")
            .Produces<ScheduleDetails>()
            .ProducesProblems(400, 404, 503);
    }

    public static void MapChanges(IEndpointRouteBuilder schedules)
    {
        schedules
            .MapLazyPut("{name}", SaveAsync)
            .WithName("SaveSchedule")
            .WithSummary(
                "Create or replace a schedule, and run it. The body has the fields of an entry in the schedules file"
            )
            .Accepts<object>("application/json")
            .Produces<ScheduleResponse>()
            .Produces<ScheduleResponse>(201)
            .ProducesProblems(400, 409, 413, 503);
        schedules
            .MapLazyDelete("{name}", DeleteAsync)
            .WithName("DeleteSchedule")
            .WithSummary("Delete a schedule, which ends its alerts and cancels its jobs")
            .Produces<ScheduleResponse>()
            .ProducesProblems(400, 404, 409, 503);
        schedules
            .MapLazyPost("{name}/run", RunAsync)
            .WithName("RunSchedule")
            .WithSummary("Run a schedule now, unless it is running. The run has ended when is_running is false")
            .Produces<ScheduleResponse>(202)
            .ProducesProblems(400, 404, 503);
    }

    static async Task<IResult> ListAsync(HttpContext http, ScheduleReader reader) =>
        Results.Json(
            new ScheduleListResponse(
                await reader.ListAsync(http.Tenant(), http.RequestAborted),
                await reader.ReadNotificationsAsync(http.RequestAborted)
            ),
            ApiJson.Options
        );

    static Task<IResult> GetAsync([FromRoute] string name, HttpContext http, ScheduleReader reader) =>
        RespondAsync(name, http, reader, 200);

    static async Task<IResult> GetDetailsAsync([FromRoute] string name, HttpContext http, ScheduleReader reader) =>
        await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is null
            ? Unknown(name)
            : Results.Json(await reader.ReadDetailsAsync(http.Tenant(), name, http.RequestAborted), ApiJson.Options);

    static async Task<IResult> SaveAsync(
        [FromRoute] string name,
        HttpContext http,
        ScheduleReader reader,
        ScheduleRegistry registry,
        Pseudonyms pseudonyms
    )
    {
        var (body, problem) = await JsonBody.ReadAsync<Dictionary<string, JsonElement>>(http, Example, BodyBytesMax);
        if (problem is not null)
            return problem;
        Schedule schedule;
        JsonElement definition;
        try
        {
            // The input selects users as that of an analysis does.
            if (body.TryGetValue("input", out var input))
            {
                var request = JsonSerializer.SerializeToUtf8Bytes(new { input = new { events = input } });
                var applied = JsonElement.Parse(pseudonyms.ApplyToAnalysisJobs(http.Tenant(), request).Span);
                body["input"] = applied.GetProperty("input").GetProperty("events");
            }
            definition = JsonSerializer.SerializeToElement(body);
            schedule = StoredSchedule.Read(http.Tenant(), name, definition);
            if (schedule.Fault is { } fault)
                throw new ScheduleException(name, 0, fault);
        }
        catch (Exception e) when (e is ScheduleException or JsonException or InvalidOperationException)
        {
            var detail = (e as ScheduleException)?.Problem
                ?? "it is nested too deeply, or has text that isn't valid Unicode.";
            return new Problem(400, "invalid_schedule", $"The schedule is invalid: {detail}");
        }
        if (await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is { Source: "file" })
            return InFile(name);
        var outcome = await registry.SaveAsync(schedule, definition.GetRawText(), http.RequestAborted);
        return outcome == SaveOutcome.TooMany
            ? new Problem(
                409,
                "too_many_schedules",
                $"A tenant can save up to {StoredSchedule.PerTenantMax} schedules. Delete one, or use the schedules file."
            )
            : await RespondAsync(name, http, reader, outcome == SaveOutcome.Created ? 201 : 200);
    }

    static async Task<IResult> DeleteAsync(
        [FromRoute] string name,
        HttpContext http,
        ScheduleReader reader,
        ScheduleRegistry registry
    ) =>
        await reader.FindAsync(http.Tenant(), name, http.RequestAborted) switch
        {
            { Source: "file" } => InFile(name),
            { } schedule when await registry.DeleteAsync(http.Tenant(), name, http.RequestAborted) => Results.Json(
                schedule,
                ApiJson.Options
            ),
            _ => Unknown(name),
        };

    static async Task<IResult> RunAsync(
        [FromRoute] string name,
        HttpContext http,
        ScheduleReader reader,
        ScheduleStore store
    )
    {
        if (await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is not null)
            await store.RunNowAsync(http.Tenant(), name, http.RequestAborted);
        return await RespondAsync(name, http, reader, 202);
    }

    static async Task<IResult> RespondAsync(string name, HttpContext http, ScheduleReader reader, int status) =>
        await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is { } schedule
            ? Results.Json(schedule, ApiJson.Options, statusCode: status)
            : Unknown(name);

    static Problem Unknown(string name) =>
        new(404, "unknown_schedule", $"There is no schedule {NearNames.Shown(name)}. GET schedules lists them.");

    static Problem InFile(string name) =>
        new(
            409,
            "schedule_in_file",
            $"The schedule {name} is in the schedules file. Change it there, or choose another name."
        );
}
