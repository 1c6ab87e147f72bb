namespace Pipeline.Operations.Audit;

/// <summary>Records who reads a list. The console polls, so each caller gets only one entry per hour.</summary>
sealed class ReadAuditFilter(AuditLog log) : IEndpointFilter
{
    static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var (http, result) = (context.HttpContext, await next(context));
        var route = ((RouteEndpoint)http.GetEndpoint()!).RoutePattern.RawText!.TrimEnd('/');
        var query = QueryString.Create("tenant", http.Tenant());
        var entry = new NewAuditEntry(AuditFilter.Operator(http), HttpMethods.Get, route, query.ToString())
        {
            Status = AuditFilter.StatusOf(result),
        };
        try
        {
            if (!await log.HasRecentAsync(entry, Interval, http.RequestAborted))
                await log.RecordAsync(entry, http.RequestAborted);
            return result;
        }
        catch (AuditKeyMissingException e)
        {
            return AuditFilter.KeyMissing(e);
        }
    }
}
