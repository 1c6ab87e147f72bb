using Microsoft.Extensions.Options;
using Pipeline.Hosting.Http;

namespace Pipeline.Sinks.Postgres;

/// <summary>Returns 503 with <c>Retry-After</c> if an endpoint fails because PostgreSQL is unavailable.</summary>
sealed class StoreFilter(IOptions<IngestOptions> options) : IEndpointFilter
{
    public const string UnavailableMessage = "PostgreSQL is unavailable. Try again later.";

    public static bool IsUnavailable(Exception e) =>
        PostgresFaults.Classify(e) != StoreFault.Fatal || e is Npgsql.PostgresException;

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (Npgsql.PostgresException e) when (e.SqlState == Npgsql.PostgresErrorCodes.UntranslatableCharacter)
        {
            return new Problem(422, "store_refused", PostgresErrors.Describe(e)!);
        }
        catch (Exception e) when (IsUnavailable(e))
        {
            return new Problem(503, "store_unavailable", UnavailableMessage) { RetryAfter = options.Value.RetryAfter };
        }
    }
}
