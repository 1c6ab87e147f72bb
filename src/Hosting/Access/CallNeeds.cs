namespace Pipeline.Hosting.Access;

/// <summary>Endpoint metadata that lists the required scopes. An endpoint without it requires all scopes.</summary>
/// <param name="ForAllTenants">Whether the endpoint requires access to all tenants.</param>
sealed record CallNeeds(Scope Scope, bool ForAllTenants = false);

/// <summary>
/// Endpoint metadata that lists the route or query parameters that restrict the whole response to one user or project.
/// It lets a key that is bound to that user or project call the endpoint.
/// </summary>
sealed record CallConfines(params string[] Parameters);

/// <summary>A scope that an endpoint accepts instead of the scopes in <see cref="CallNeeds"/>.</summary>
sealed record AlternativeScope(Scope Scope);

/// <summary>Marks an endpoint that shows callers their own pay. See <see cref="Caller.HidesPay"/>.</summary>
sealed record ShowsOwnPay;

static class CallAccess
{
    /// <summary>Sets the scopes that the endpoints require.</summary>
    /// <param name="scope">With <see cref="Scope.None"/>, any valid key is accepted.</param>
    /// <param name="forAllTenants">Whether the endpoints require access to all tenants.</param>
    public static T Needs<T>(this T calls, Scope scope, bool forAllTenants = false)
        where T : IEndpointConventionBuilder => calls.WithMetadata(new CallNeeds(scope, forAllTenants));

    /// <summary>
    /// Also admits callers with another scope. For <see cref="Scope.Progress"/>, the response must cover only the
    /// request's <c>project_id</c>, or be filtered by <see cref="Caller.SeesProject"/>.
    /// </summary>
    internal static T AlsoAllows<T>(this T endpoints, Scope scope)
        where T : IEndpointConventionBuilder => endpoints.WithMetadata(new AlternativeScope(scope));

    /// <inheritdoc cref="CallConfines"/>
    public static T ConfinedBy<T>(this T calls, params string[] parameters)
        where T : IEndpointConventionBuilder => calls.WithMetadata(new CallConfines(parameters));
}
