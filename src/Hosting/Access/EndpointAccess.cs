using Microsoft.AspNetCore.Authorization;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Hosting.Access;

/// <summary>Checks the caller's permissions for every endpoint that doesn't allow anonymous access.</summary>
sealed class EndpointAccess : AuthorizationHandler<EndpointAccess>, IAuthorizationRequirement
{
    protected override async Task HandleRequirementAsync(
        AuthorizationHandlerContext context,
        EndpointAccess requirement
    )
    {
        var http = (HttpContext)context.Resource!;
        if (
            CheckAccess(http, http.Caller()) is { } rejection
            && !(rejection.Code == "outside_of_key" && await AllowsMergedIdAsync(http))
        )
        {
            http.Features.Set(rejection);
            context.Fail();
        }
        else
            context.Succeed(requirement);
    }

    /// <summary>Whether the request would be allowed if the caller were bound to another id of the same person.</summary>
    static async Task<bool> AllowsMergedIdAsync(HttpContext http)
    {
        if (
            http.Caller() is not { UserId: { } user } caller
            || http.RequestServices.GetService<IMergedIds>() is not { } merges
        )
            return false;
        var ids = await merges.FindAsync(caller.ActsFor, user, http.RequestAborted);
        return ids.Any(id => CheckAccess(http, caller with { UserId = id }) is null);
    }

    static AccessRefusal? CheckAccess(HttpContext http, Caller caller)
    {
        // For an unknown path or a wrong method, any authenticated caller gets the usual 404 or 405.
        var requirements = http.GetEndpoint() is RouteEndpoint endpoint
            ? endpoint.Metadata.GetMetadata<CallNeeds>() ?? new CallNeeds(Rights.All)
            : new CallNeeds(Scope.None);
        if (http.Features.Get<AccessRefusal>() is { } rejection)
            return rejection;
        if (caller == Caller.Stranger)
            return AccessRefusal.NoKey(requirements.Scope);
        var metadata = http.GetEndpoint()?.Metadata;
        var scope = caller.Scopes.HasFlag(requirements.Scope)
            ? requirements.Scope
            : metadata?.GetMetadata<AlternativeScope>()?.Scope ?? requirements.Scope;
        if (!caller.Scopes.HasFlag(scope))
            return AccessRefusal.NoScope(requirements.Scope & ~caller.Scopes);
        if (caller.HidesPay && metadata?.GetMetadata<ShowsOwnPay>() is not null)
            return AccessRefusal.Forbidden(
                "pay_hidden",
                "Your key doesn't show pay, because it was issued by someone without the scope pay. Ask your lead for an invitation."
            );
        if (requirements.ForAllTenants && caller.Tenant is not null)
            return AccessRefusal.Forbidden(
                "tenant_bound",
                $"This request covers all tenants, but your key is for tenant '{caller.Tenant}'. Use a key created with --tenant '*'."
            );
        if (scope == Scope.Progress)
            return BoundAccess.CheckClient(http, caller);
        return BoundAccess.Check(http, caller, requirements.Scope);
    }
}
