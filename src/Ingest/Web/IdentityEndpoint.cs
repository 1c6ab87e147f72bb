using Pipeline.Features.Pay;
using Pipeline.Features.People.Calendar;

namespace Pipeline.Ingest.Web;

/// <param name="Name">The caller's name in the audit log. Null if the installation requires no key.</param>
/// <param name="Scopes">The caller's permissions.</param>
/// <param name="Tenant">The tenant whose data this request would read.</param>
/// <param name="AllTenants">Whether the caller may choose a tenant with the X-Tenant header.</param>
/// <param name="UserId">The only user whose data the caller may read, or null.</param>
/// <param name="ProjectId">The only project whose data the caller may read, or null.</param>
/// <param name="RequiresKey">Whether the installation requires a key or a token.</param>
/// <param name="OperationsApi">Whether the operator endpoints are served.</param>
/// <param name="TimeZone">The time zone of the team's calendar, or null.</param>
/// <param name="HasStatements">Whether the caller has pay statements, which requires a user id and pay rates.</param>
sealed record Identity(
    string? Name,
    IReadOnlyList<string> Scopes,
    string Tenant,
    bool AllTenants,
    string? UserId,
    string? ProjectId,
    bool RequiresKey,
    bool OperationsApi,
    string Version,
    string? TimeZone,
    bool HasStatements = false
);

/// <summary>Returns the caller's identity and permissions, so that a client can hide unavailable features.</summary>
static class IdentityEndpoint
{
    public static void MapIdentity(this IEndpointRouteBuilder api, AuthOptions auth, bool hasOperations) =>
        api.MapLazyGet("me", async (HttpContext http, TeamZones zones, PayDatabase pay) =>
            {
                var zone = await zones.FindAsync(http.Tenant(), http.RequestAborted);
                var identity = Describe(http.Caller(), auth, hasOperations, zone);
                var hasStatements =
                    identity.UserId is not null && await pay.IsInUseAsync(http.Tenant(), http.RequestAborted);
                return TypedResults.Json(identity with { HasStatements = hasStatements }, ApiJson.Options);
            })
            .WithName("GetIdentity")
            .WithSummary("Show who you are and what your key or token allows")
            .Needs(Scope.None)
            .Produces<Identity>();

    static Identity Describe(Caller caller, AuthOptions auth, bool hasOperations, string? timeZone) =>
        new(
            auth.IsOn ? caller.Name : null,
            [.. Enum.GetValues<Scope>().Where(s => s != Scope.None && caller.Scopes.HasFlag(s)).Select(Rights.Names)],
            caller.ActsFor,
            caller.Tenant is null,
            caller.UserId,
            caller.ProjectId,
            auth.IsOn,
            hasOperations,
            IngestHost.Version,
            timeZone
        );
}
