using Pipeline.Hosting.Settings;

namespace Pipeline.Operations.Audit;

/// <param name="NextBefore">Pass it as <c>before</c> to get the next page. Null on the last page.</param>
sealed record AuditPage(IReadOnlyList<AuditEntry> Entries, long? NextBefore);

static class AuditEndpoints
{
    public static IServiceCollection AddAudit(this IServiceCollection services)
    {
        services.AddArea<AuditOptions>(AuditOptions.Section);
        return services.AddOnQueryPool<AuditLog>().AddSingleton<AuditKeys>();
    }

    public static void MapAudit(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("audit", ListAsync)
            .WithName("ListAudit")
            .WithSummary("List changes by operators and failed logins, newest first")
            .Produces<AuditPage>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<AuditPage>, Problem>> ListAsync(
        HttpContext http,
        AuditLog log,
        [Range(1, 500), Description("The page size, 1 to 500. Default 50.")] int? limit,
        [Description("Only entries with a lower id. Pass next_before from the previous page.")] long? before,
        [FromQuery(Name = "user_id"), Description("Only changes that concern this user.")] string? userId,
        [Description("The tenant of user_id. Default: the tenant of this request.")] string? tenant
    )
    {
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        limit ??= 50;
        var user = userId is null
            ? null
            : await log.HashUserAsync(tenant ?? http.Tenant(), userId, http.RequestAborted);
        var entries = await log.ListAsync(limit.Value, before, user, http.RequestAborted);
        return TypedResults.Json(
            new AuditPage(entries, entries.Count == limit ? entries[^1].Id : null),
            ApiJson.Options
        );
    }
}
