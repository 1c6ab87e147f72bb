namespace Pipeline.Features.Statistics;

static class ReportRoutes
{
    /// <summary>
    /// Declares a route that only reads: it may use the read replica, and a failed query returns an error that names
    /// its cause.
    /// </summary>
    /// <param name="otherTypes">The content types that the route offers besides JSON.</param>
    public static RouteHandlerBuilder AsReport<TResponse>(this RouteHandlerBuilder route, params string[] otherTypes) =>
        route
            .AddEndpointFilter<StoreFilter>()
            .ReadsFromReplica()
            .Produces<TResponse>(200, "application/json", otherTypes)
            .ProducesProblems(400, 503);
}
