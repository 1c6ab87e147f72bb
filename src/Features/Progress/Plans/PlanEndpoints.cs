using System.Text.Json.Serialization;

namespace Pipeline.Features.Progress.Plans;

/// <summary>Reads, sets and removes the plan of a project.</summary>
static class PlanEndpoints
{
    const string Route = "projects/{project_id}/plan";

    const string Example = """Send a JSON object such as {"total_tasks": 1200, "due_date": "2027-01-31"}.""";

    const int BodyBytesMax = 4096,
        TotalMax = 1_000_000_000;

    static readonly JsonSerializerOptions Strict = new(ApiJson.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public static void MapPlans(this IEndpointRouteBuilder api)
    {
        api.MapLazyGet(Route, GetAsync)
            .WithName("GetPlan")
            .ConfinedBy("project_id")
            .WithSummary("Get a project's total number of tasks or objects, and its due date")
            .AddEndpointFilter<StoreFilter>()
            .Produces<Plan>()
            .ProducesProblems(400, 503);
        ForecastEndpoints.Map(api);
    }

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapPlanChanges(this IEndpointRouteBuilder audited)
    {
        var leads = audited.MapGroup("").Needs(Scope.Analyses);
        leads
            .MapLazyPut(Route, PutAsync)
            .WithName("SetPlan")
            .WithSummary("Create or replace a project's plan")
            .Accepts<Plan>("application/json")
            .Produces<Plan>()
            .ProducesProblems(400, 413, 415, 503);
        leads
            .MapLazyDelete(Route, DeleteAsync)
            .WithName("RemovePlan")
            .WithSummary("Remove a project's plan")
            .Produces(204)
            .ProducesProblems(400, 503);
    }

    static async Task<Results<JsonHttpResult<Plan>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        PlanStore plans
    ) =>
        IdRules.ReadProjectId(http, ref projectId) is { } problem
            ? problem
            : TypedResults.Json(await plans.ReadAsync(http.Tenant(), projectId, http.RequestAborted), ApiJson.Options);

    static async Task<Results<JsonHttpResult<Plan>, Problem>> PutAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        PlanStore plans,
        InFlightBytes budget
    )
    {
        using var body = new RequestBody(budget, BodyBytesMax);
        if (IdRules.ReadProjectId(http, ref projectId) is { } invalidId)
            return invalidId;
        if (await body.ReadTextAsync(http.Request, http.RequestAborted) is { } unreadable)
            return unreadable;
        if (Parse(body.Span, out var plan) is { } invalid)
            return invalid;
        AuditBody.RecordJson(http, plan);
        await plans.SetAsync(http.Tenant(), projectId, plan, http.RequestAborted);
        return TypedResults.Json(plan, ApiJson.Options);
    }

    static async Task<Results<NoContent, Problem>> DeleteAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        PlanStore plans
    )
    {
        if (IdRules.ReadProjectId(http, ref projectId) is { } problem)
            return problem;
        await plans.RemoveAsync(http.Tenant(), projectId, http.RequestAborted);
        return TypedResults.NoContent();
    }

    static Problem? Parse(ReadOnlySpan<byte> body, out Plan plan)
    {
        var invalidTasks = Problem.InvalidParameter("total_tasks", "must be a whole number from 1 to 1,000,000,000.");
        var invalidObjects = Problem.InvalidParameter(
            "total_objects",
            "must be a whole number from 1 to 1,000,000,000."
        );
        var invalidDate = Problem.InvalidParameter(
            "due_date",
            "must be a date in the years 2000 to 2999, such as 2027-01-31."
        );
        var invalidRule = Problem.InvalidParameter("done_when", "must be accepted, submitted or null.");
        plan = new Plan();
        try
        {
            plan = JsonSerializer.Deserialize<Plan>(body, Strict) ?? plan;
        }
        catch (Exception e) when (e is JsonException or IndexOutOfRangeException)
        {
            return (e as JsonException)?.Path switch
            {
                "$.total_tasks" => invalidTasks,
                "$.total_objects" => invalidObjects,
                "$.due_date" => invalidDate,
                "$.done_when" => invalidRule,
                var path => new Problem(
                    400,
                    "malformed_json",
                    $"The body is invalid at {NearNames.Shown(path ?? "$")}. {Example}"
                ),
            };
        }
        return plan switch
        {
            { TotalTasks: < 1 or > TotalMax } => invalidTasks,
            { TotalObjects: < 1 or > TotalMax } => invalidObjects,
            { TotalTasks: not null, TotalObjects: not null } => Problem.InvalidParameter(
                "total_objects",
                "can't be combined with total_tasks. Send only one of them."
            ),
            { DueDate.Year: < 2000 or > 2999 } => invalidDate,
            { DoneWhen: not (null or Plan.Accepted or Plan.Submitted) } => invalidRule,
            { TotalTasks: null, TotalObjects: null, DueDate: null, DoneWhen: null } => new Problem(
                400,
                "empty_plan",
                $"The plan has no total_tasks, total_objects, due_date or done_when. {Example} "
                    + "To remove a plan, use DELETE."
            ),
            _ => null,
        };
    }
}
