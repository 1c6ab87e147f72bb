using Microsoft.AspNetCore.Authorization;

namespace Pipeline.Hosting.Access;

/// <summary>
/// The one policy of every endpoint that is not open: compares what the caller may with what the call needs.
/// </summary>
sealed class EndpointAccess : AuthorizationHandler<EndpointAccess>, IAuthorizationRequirement
{
    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, EndpointAccess requirement)
    {
        var http = (HttpContext)context.Resource!;
        if (Refuse(http) is { } refusal)
        {
            http.Features.Set(refusal);
            context.Fail();
        }
        else
            context.Succeed(requirement);
        return Task.CompletedTask;
    }

    static AccessRefusal? Refuse(HttpContext http)
    {
        // Unknown paths and wrong methods say so themselves, to whoever has a key.
        var needs = http.GetEndpoint() is RouteEndpoint endpoint
            ? endpoint.Metadata.GetMetadata<CallNeeds>() ?? new CallNeeds(Rights.All)
            : new CallNeeds(Scope.None);
        if (http.Features.Get<AccessRefusal>() is { } refusal)
            return refusal;
        var caller = http.Caller();
        if (caller == Caller.Stranger)
            return AccessRefusal.NoKey(needs.Scope);
        if (Rights.Missing(needs.Scope, caller.Scopes) is not Scope.None and var missing)
            return AccessRefusal.NoScope(missing);
        if (needs.ForAllTenants && caller.Tenant is not null)
            return AccessRefusal.Forbidden(
                "tenant_bound",
                $"This request covers all tenants, but your key is for tenant '{caller.Tenant}'. Use a key created with --tenant '*'."
            );
        return BoundAccess.Check(http, caller, needs.Scope);
    }
}
