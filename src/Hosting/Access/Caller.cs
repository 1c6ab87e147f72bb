using System.Security.Claims;

namespace Pipeline.Hosting.Access;

/// <summary>The identity and permissions of a request's sender.</summary>
/// <param name="Name">The caller's name in the audit log.</param>
/// <param name="Tenant">The tenant whose data the caller can access, or null for all tenants.</param>
/// <param name="UserId">If set, the caller can read only this user's statistics.</param>
/// <param name="ProjectId">If set, the caller can read only this project's statistics.</param>
sealed record Caller(string Name, Scope Scopes, string? Tenant = null, string? UserId = null, string? ProjectId = null)
{
    /// <summary>The caller of every request when authentication is disabled. It has full access.</summary>
    public static readonly Caller Anybody = new("", Rights.All);

    /// <summary>An unauthenticated caller, who sent no valid key or token.</summary>
    public static readonly Caller Stranger = new("", Scope.None, "");

    /// <summary>The tenant that a request reads and writes, unless the request specifies another.</summary>
    public string ActsFor { get; init; } = Tenant ?? Topics.DefaultTenant;

    /// <summary>The tenant filter for operator lists, such as dead letters and keys. Null means all tenants.</summary>
    public string? Shows { get; init; } = Tenant;

    /// <summary>The projects of an invited client. Null for other callers.</summary>
    internal IReadOnlyList<string>? ProjectIds { get; init; }

    /// <summary>
    /// Whether the key is bound to a user and was created by someone without the <c>pay</c> scope. Such a key can't
    /// read pay data. Otherwise its creator could read any person's pay statement by creating a key for that person.
    /// </summary>
    internal bool HidesPay { get; init; }

    internal bool SeesAllProjects => ProjectId is null && ProjectIds is null;

    internal bool SeesProject(string id) => SeesAllProjects || ProjectId == id || ProjectIds?.Contains(id) == true;

    /// <summary>
    /// Returns whether this caller has every permission of <paramref name="other"/>, which is required to create a key
    /// with those permissions.
    /// </summary>
    public bool Covers(Caller other) =>
        (other.Scopes & ~Scopes) == Scope.None
        && (Tenant is null || Tenant == other.Tenant)
        && (UserId is null || UserId == other.UserId)
        && (ProjectId is null || ProjectId == other.ProjectId);
}

sealed class CallerIdentity(Caller caller) : ClaimsIdentity("pipeline")
{
    public Caller Caller => caller;

    public static ClaimsPrincipal CreatePrincipal(Caller caller) => new(new CallerIdentity(caller));
}

static class CallerOfRequest
{
    public static Caller Caller(this HttpContext http) =>
        http.User.Identity is CallerIdentity identity ? identity.Caller : Access.Caller.Anybody;

    /// <summary>Returns the tenant whose data the request reads and writes.</summary>
    public static string Tenant(this HttpContext http) => http.Caller().ActsFor;

    /// <summary>
    /// Returns the tenant whose stored events an analysis reads. If authentication is disabled, the engine trusts the
    /// <c>X-Tenant</c> header of the forwarded request.
    /// </summary>
    public static string AskedTenant(this HttpContext http) =>
        http.User.Identity is not CallerIdentity
        && http.Request.Headers[AccessServices.TenantHeader].ToString() is { Length: > 0 } tenant
            ? tenant
            : http.Tenant();

    /// <summary>Returns whether the caller may see the host's health details, which cover all tenants.</summary>
    public static bool MayWatch(this HttpContext http) =>
        http.Caller() is { Tenant: null, UserId: null, ProjectId: null } caller && caller.Scopes.HasFlag(Scope.Metrics);
}
