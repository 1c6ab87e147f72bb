using Microsoft.Extensions.Options;
using Pipeline.Hosting.Http;

namespace Pipeline.Sinks.Postgres;

/// <summary>Logs an endpoint's failed query, and returns an error that names the cause.</summary>
sealed class StoreFilter(IOptions<IngestOptions> options, QueryFailureClassifier classifier) : IEndpointFilter
{
    public const string UnavailableMessage = "PostgreSQL is unavailable. Try again later.";

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            if (e is PostgresException { SqlState: PostgresErrorCodes.UntranslatableCharacter })
                return new Problem(422, "store_refused", PostgresErrors.Describe(e)!);
            var http = context.HttpContext;
            return await classifier.ClassifyAsync(e, HttpMethods.IsGet(http.Request.Method), http.RequestAborted) switch
            {
                QueryFailure.TooSlow => new Problem(
                    504,
                    "query_too_slow",
                    "The query took too long. Choose a shorter time range, larger buckets, or one project or person."
                ),
                QueryFailure.TooLarge => new Problem(
                    422,
                    "query_too_large",
                    "The query exceeds a size limit of PostgreSQL. Choose a shorter time range or fewer groups, or send less data."
                ),
                QueryFailure.Bug => new Problem(
                    500,
                    "internal_error",
                    "PostgreSQL rejected the query, and trying again won't help. Ask an operator to check the hosts' logs."
                ),
                _ => new Problem(503, "store_unavailable", UnavailableMessage)
                {
                    RetryAfter = options.Value.RetryAfter,
                },
            };
        }
    }
}
