using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Audit;
using Pipeline.Operations.DeadLetters;

namespace Pipeline.Operations.Tail;

/// <summary>Shows one tenant's events and dead letters as they are stored. Clients poll it.</summary>
static class TailEndpoint
{
    static readonly TimeSpan AuditInterval = TimeSpan.FromHours(1);

    public static IServiceCollection AddTail(this IServiceCollection services) => services.AddOnQueryPool<TailReader>();

    public static void MapTail(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("tail", GetAsync)
            .WithName("GetTail")
            .WithSummary("List the latest events and dead letters, or those stored since a cursor")
            .Produces<TailPage>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<TailPage>, Problem>> GetAsync(
        [FromQuery(Name = "user_id"), Description("Only this person, under any of their ids.")] string? userId,
        [FromQuery(Name = "project_id"), Description("Only this project.")] string? projectId,
        [FromQuery(Name = "event_type"), Description("Only this type, such as custom.")] string? eventType,
        [Description("Only this name of a custom event, or this action of another event.")] string? name,
        [MaxLength(256), Description("Default: the tenant of this request.")] string? tenant,
        [Range(0, TailReader.EntriesMax), Description("Without a cursor: how many entries, 0 to 500. Default 10.")]
            int? last,
        [Description(DeadLetterEndpoints.CursorDescription)] Cursor<TailCursor>? cursor,
        HttpContext http,
        TailReader reader,
        IPeopleDirectory directory,
        Pseudonyms pseudonyms,
        AuditLog audit
    )
    {
        if ((IdRules.Check(userId, projectId) ?? DeadLetterQuery.CheckTenant(http, tenant)) is { } problem)
            return problem;
        if (name is not null && !IdRules.IsValid(name))
            return Problem.InvalidParameter("name", "must have 1 to 128 characters and no control characters.");
        var filter = new TailFilter(tenant ?? http.Tenant(), http.Caller().Tenant is not null)
        {
            ProjectId = projectId is null ? null : IdText.Normal(projectId),
            Type = eventType is null ? null : EventTypes.Parse(Encoding.UTF8.GetBytes(eventType)),
            Name = name,
        };
        if (filter.Type == EventType.None)
            return Problem.InvalidParameter(
                "event_type",
                $"must be one of {string.Join(", ", EventWords.Types.Names)}."
            );
        if (userId is not null)
        {
            var people = await directory.ReadPeopleAsync(filter.Tenant, http.RequestAborted);
            string[] StoredIds(string id) => pseudonyms.StoredIds(filter.Tenant, id);
            filter = filter with { UserIds = [.. StoredIds(userId).SelectMany(people.IdsOf).SelectMany(StoredIds)] };
        }
        try
        {
            await AuditAsync(http, audit, filter, userId, isStart: cursor is null);
        }
        catch (AuditKeyMissingException e)
        {
            return AuditFilter.KeyMissing(e);
        }
        var page = await reader.ReadAsync(filter, cursor?.After, last ?? 10, http.RequestAborted);
        return TypedResults.Json(page, ApiJson.Options);
    }

    /// <summary>
    /// Records every start. Anyone can make up a cursor, so a poll is recorded too, unless the log has a recent entry
    /// with the same caller and filters.
    /// </summary>
    static async Task AuditAsync(HttpContext http, AuditLog audit, TailFilter filter, string? userId, bool isStart)
    {
        var hash = userId is null ? null : await audit.HashUserAsync(filter.Tenant, userId, http.RequestAborted);
        KeyValuePair<string, string?>[] parameters =
        [
            new("tenant", filter.Tenant),
            new("user_id", hash is null ? null : Convert.ToHexStringLower(hash)),
            new("project_id", filter.ProjectId),
            new("event_type", filter.Type?.Name()),
            // The name is free text, so it might identify the user whose id is hashed.
            new("name", filter.Name is not null && hash is not null ? "…" : filter.Name),
        ];
        var query = QueryString.Create(parameters.Where(p => p.Value is not null)).ToString();
        var entry = new NewAuditEntry(AuditFilter.Operator(http), HttpMethods.Get, "/api/v1/ops/tail", query)
        {
            UserHash = hash,
            Status = StatusCodes.Status200OK,
        };
        if (isStart || !await audit.HasRecentAsync(entry, AuditInterval, http.RequestAborted))
            await audit.RecordAsync(entry, http.RequestAborted);
    }
}
