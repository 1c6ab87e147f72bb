using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts;

/// <summary>Either <c>all</c>, or one of the schedule's groups as it is listed.</summary>
sealed record SenderDismissal(bool All = false, string? ProjectId = null, string? UserId = null, string? Group = null);

/// <summary><c>/api/v1/schedules</c>. The previews are with the engine's routes.</summary>
static class ScheduleEndpoints
{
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
        schedules
            .MapLazyPost("{name}/dismissals", DismissAsync)
            .WithName("DismissSilentSenders")
            .WithSummary("Stop watching one silent sender, or all of them, until they send again")
            .Accepts<SenderDismissal>("application/json")
            .Produces<ScheduleResponse>(202)
            .ProducesProblems(400, 404, 409, 503);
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
        var (body, problem) = await ScheduleBody.ReadAsync(http, name, pseudonyms);
        if (problem is not null)
            return problem;
        if (await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is { Source: "file" })
            return InFile(name);
        var outcome = await registry.SaveAsync(body.Schedule, body.Definition, http.RequestAborted);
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

    static async Task<IResult> DismissAsync(
        [FromRoute] string name,
        HttpContext http,
        ScheduleReader reader,
        Dismissals dismissals
    )
    {
        const string Example = """{"group": "data.sensor=front"} or {"all": true}""";
        var (body, problem) = await JsonBody.ReadAsync<SenderDismissal>(http, Example);
        if (problem is not null)
            return problem;
        var sender = new Subject(body.ProjectId, body.UserId, body.Group);
        if (body.All != (sender == Subject.Whole))
            return new Problem(400, "invalid_dismissal", $"Send either one sender or all: {Example}.");
        if (await reader.FindAsync(http.Tenant(), name, http.RequestAborted) is null)
            return Unknown(name);
        return await dismissals.DismissAsync(http.Tenant(), name, body.All ? null : sender, http.RequestAborted)
            ? await RespondAsync(name, http, reader, 202)
            : new Problem(409, "not_silent", "The latest run found no such silent sender. It may have returned.");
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
