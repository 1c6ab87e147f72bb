using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Ingest.Web;

/// <summary>
/// Lets listed origins read every response. Without keys, it also lets loopback pages read that of <c>events/batch</c>.
/// </summary>
sealed partial class CorsPolicies(IngestOptions options, AuthOptions auth) : ICorsPolicyProvider
{
    readonly CorsPolicy _listed = Build(options, new OriginPolicy(options.AllowedOrigins).Allows),
        _loopback = Build(options, LoopbackOrigin().IsMatch);

    public Task<CorsPolicy?> GetPolicyAsync(HttpContext context, string? policyName) =>
        Task.FromResult<CorsPolicy?>(!auth.IsOn && IsBatchFromLoopback(context) ? _loopback : _listed);

    /// <summary>Compares the path, because a preflight request doesn't match the endpoint.</summary>
    public static bool IsBatchFromLoopback(HttpContext http) =>
        http.Request.Path.StartsWithSegments("/api/v1/events/batch", out var rest)
        && rest.Value is null or "" or "/"
        && LoopbackOrigin().IsMatch(http.Request.Headers.Origin.ToString());

    [GeneratedRegex(
        @"^https?://(([a-z0-9_-]+\.)*localhost\.?|127(\.[0-9]+){3}|\[::1\])(:[0-9]+)?\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex LoopbackOrigin();

    static CorsPolicy Build(IngestOptions options, Func<string, bool> allows)
    {
        var policy = new CorsPolicyBuilder();
        if (options.AllowedOrigins.Contains("*"))
            policy.AllowAnyOrigin();
        else
            policy.SetIsOriginAllowed(allows);
        policy
            .AllowAnyHeader()
            .WithMethods("GET", "POST", "DELETE")
            .WithExposedHeaders(
                "Retry-After",
                "Date",
                CompletenessHeaders.IsComplete,
                CompletenessHeaders.Reasons,
                CompletenessHeaders.MissingFields,
                CompletenessHeaders.HiddenFields
            )
            .SetPreflightMaxAge(TimeSpan.FromHours(2));
        if (options.EffectiveAllowCredentials)
            policy.AllowCredentials();
        return policy.Build();
    }
}
