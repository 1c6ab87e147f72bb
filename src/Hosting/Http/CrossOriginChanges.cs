namespace Pipeline.Hosting.Http;

/// <summary>
/// Prevents cross-site request forgery on every route. A browser sends a simple POST for any page without a preflight
/// request, but it names the page's origin.
/// </summary>
static class CrossOriginChanges
{
    static readonly string[] ProxyHeaders = ["Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-IP"];

    static readonly string[] TypesWithoutPreflight =
    [
        "text/plain",
        "multipart/form-data",
        "application/x-www-form-urlencoded",
        "text/ping",
        "application/csp-report",
    ];

    sealed class AnyOrigin;

    public static RouteGroupBuilder AcceptsAnyOrigin(this RouteGroupBuilder group) =>
        group.WithMetadata(new AnyOrigin());

    /// <param name="fix">The last sentence of the error.</param>
    public static void RejectCrossOriginChanges(this WebApplication app, IEnumerable<string> allowedOrigins, string fix)
    {
        var origins = new OriginPolicy(allowedOrigins);
        var problem = new Problem(403, "foreign_page", $"This request comes from a web page of another origin. {fix}");
        app.Use(
            (http, next) =>
                http.Request.Method is not ("GET" or "HEAD" or "OPTIONS")
                && http.GetEndpoint()?.Metadata.GetMetadata<AnyOrigin>() is null
                && origins.IsForeign(http.Request)
                && !IsCheckedByBrowser(http.Request)
                    ? problem.WriteAsync(http)
                    : next(http)
        );
    }

    /// <summary>
    /// Browsers omit Sec-Fetch-Site over plain HTTP, so behind a proxy that rewrites Host, the console itself looks
    /// foreign. A request that needs a preflight is safe there, because CORS would have stopped a foreign page.
    /// </summary>
    static bool IsCheckedByBrowser(HttpRequest request) =>
        !request.Headers.ContainsKey("Sec-Fetch-Site") && IsProxied(request) && NeedsPreflight(request);

    /// <summary>By default, nginx adds no header, but most of its releases use HTTP/1.0.</summary>
    static bool IsProxied(HttpRequest request) =>
        HttpProtocol.IsHttp10(request.Protocol) || ProxyHeaders.Any(request.Headers.ContainsKey);

    static bool NeedsPreflight(HttpRequest request) =>
        !HttpMethods.IsPost(request.Method)
        || request.ContentType is { Length: > 0 } type
            && !TypesWithoutPreflight.Any(simple => type.Contains(simple, StringComparison.OrdinalIgnoreCase));
}
