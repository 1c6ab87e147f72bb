namespace Pipeline.Features.Common;

/// <summary>The route groups on which features map their endpoints.</summary>
/// <param name="Api"><c>/api/v1</c>, without a scope. All other groups reject unknown query parameters.</param>
/// <param name="Metrics">For callers that may read metrics.</param>
/// <param name="Reports">Like <paramref name="Metrics"/>, but it needs PostgreSQL and applies merged ids.</param>
/// <param name="Audited">Records changes in the audit log. It needs the scope operations unless a route names another.</param>
/// <param name="ServesLeads">Whether to map the routes with which a team lead changes data.</param>
/// <param name="ServesOperators">Whether the operations API is on.</param>
sealed record FeatureRoutes(
    RouteGroupBuilder Api,
    RouteGroupBuilder Metrics,
    RouteGroupBuilder Reports,
    RouteGroupBuilder Audited,
    bool ServesLeads,
    bool ServesOperators
)
{
    public IServiceProvider Services => ((IEndpointRouteBuilder)Api).ServiceProvider;
}
