using Microsoft.Extensions.Options;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Limits how many GET requests of one tenant use the <see cref="QueryPool"/> at a time, so that its slow queries leave
/// connections for the other tenants. Further requests wait in order.
/// </summary>
sealed class TenantQueryLimit(PostgresOptions postgres, IOptions<IngestOptions> ingest, TimeProvider clock)
    : IEndpointFilter
{
    const int WaitingMax = 1000;

    /// <summary>Some requests use two connections at once, so this leaves at least a fifth of the pool.</summary>
    readonly int _runningMax = Math.Max(1, postgres.Build("").MaxPoolSize * 2 / 5);

    /// <summary>Only the tenants that have a running or waiting request.</summary>
    readonly Dictionary<string, (TenantQueries Queries, int Requests)> _tenants = [];

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (!HttpMethods.IsGet(http.Request.Method))
            return await next(context);
        var tenant = http.Tenant();
        var (queries, requests) = AddRequests(tenant, 1);
        http.Response.OnCompleted(() => Task.FromResult(AddRequests(tenant, -1)));
        var permit = new QueryPermit(queries, http, clock);
        http.Response.RegisterForDispose(permit);
        if (requests > _runningMax + WaitingMax || !await TryEnterAsync(permit, http))
            return new Problem(503, "too_many_queries", "Too many of your queries are running. Try again later.")
            {
                RetryAfter = ingest.Value.RetryAfter,
            };
        // An export queries while it writes the response, which happens after the filters have returned.
        http.Features.Set(permit);
        var result = await next(context);
        permit.BeginSending();
        return result;
    }

    async Task<bool> TryEnterAsync(QueryPermit permit, HttpContext http)
    {
        using var deadline = new CancellationTokenSource(postgres.CommandTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, http.RequestAborted);
        try
        {
            await permit.AcquireAsync(linked.Token);
            return true;
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            return false;
        }
    }

    (TenantQueries, int Requests) AddRequests(string tenant, int change)
    {
        lock (_tenants)
        {
            var (queries, requests) = _tenants.Remove(tenant, out var entry) ? entry : (new(new(_runningMax), []), 0);
            if (requests + change > 0)
                _tenants[tenant] = (queries, requests + change);
            return (queries, requests + change);
        }
    }
}
