using Pipeline.Hosting.Access;

namespace Pipeline.Hosting.Http;

/// <summary>
/// Prevents cross-site request forgery. Any web page can send a simple POST without a CORS preflight, so this
/// middleware checks the request's Origin header. Other modifying requests need a preflight, so they arrive only if
/// Ingest or a gateway in front of it has allowed the origin. Without keys, <see cref="ForeignPageCheck"/> is stricter.
/// </summary>
static class CrossOriginChanges
{
    static readonly string[] HeadersWithPreflight = [KeyAuthentication.Header, "X-Tenant", "Content-Encoding"];

    static readonly string[] TypesWithoutPreflight =
    [
        "text/plain",
        "multipart/form-data",
        "application/x-www-form-urlencoded",
        "text/ping",
        "application/csp-report",
    ];

    sealed record OriginRule(bool AcceptsForeignOrigin);

    public static RouteGroupBuilder AcceptsAnyOrigin(this RouteGroupBuilder group) =>
        group.WithMetadata(new OriginRule(AcceptsForeignOrigin: true));

    /// <summary>Rejects modifying requests from unlisted origins, even if a gateway has allowed them.</summary>
    public static RouteGroupBuilder RequiresListedOrigin(this RouteGroupBuilder group) =>
        group.WithMetadata(new OriginRule(AcceptsForeignOrigin: false));

    /// <param name="fix">The last sentence of the error message.</param>
    public static void RejectCrossOriginChanges(this WebApplication app, IEnumerable<string> allowedOrigins, string fix)
    {
        var origins = new OriginPolicy(allowedOrigins);
        var problem = new Problem(403, "foreign_page", $"This request comes from a web page of another origin. {fix}");
        app.Use(
            (http, next) =>
                http.Request.Method is not ("GET" or "HEAD" or "OPTIONS")
                && !AcceptsForeignOrigin(http)
                && origins.IsForeign(http.Request)
                    ? problem.WriteAsync(http)
                    : next(http)
        );
    }

    static bool AcceptsForeignOrigin(HttpContext http) =>
        http.GetEndpoint()?.Metadata.GetMetadata<OriginRule>()?.AcceptsForeignOrigin ?? NeedsPreflight(http.Request);

    /// <remarks>Basic authentication doesn't count: browsers add saved credentials without a preflight.</remarks>
    static bool NeedsPreflight(HttpRequest request) =>
        !HttpMethods.IsPost(request.Method)
        || HeadersWithPreflight.Any(request.Headers.ContainsKey)
        || KeyAuthentication.GetBearerToken(request) is not null
        || request.ContentType is { Length: > 0 } type
            && !TypesWithoutPreflight.Any(simple => type.Contains(simple, StringComparison.OrdinalIgnoreCase));
}
