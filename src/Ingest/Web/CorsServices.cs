using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.Extensions.Options;
using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Ingest.Web;

static class CorsServices
{
    public static void AddIngestCors(this IServiceCollection services) =>
        services
            .AddCors()
            .AddOptions<CorsOptions>()
            .Configure<IOptions<IngestOptions>>((cors, ingest) => cors.AddDefaultPolicy(p => Allow(p, ingest.Value)));

    static void Allow(CorsPolicyBuilder policy, IngestOptions options)
    {
        if (options.AllowedOrigins.Contains("*"))
            policy.AllowAnyOrigin();
        else
            policy.SetIsOriginAllowed(new OriginPolicy(options.AllowedOrigins).Allows);
        policy
            .AllowAnyHeader()
            .WithMethods("GET", "POST", "DELETE")
            .WithExposedHeaders(
                "Retry-After",
                "Date",
                CompletenessHeaders.IsComplete,
                CompletenessHeaders.Reasons,
                CompletenessHeaders.MissingFields
            )
            .SetPreflightMaxAge(TimeSpan.FromHours(2));
        if (options.EffectiveAllowCredentials)
            policy.AllowCredentials();
    }
}
