using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Access;

namespace Pipeline.Hosting.Http;

/// <summary>Decides which origins may call the API. A <c>*</c> in place of the port matches any port.</summary>
sealed class OriginPolicy(IEnumerable<string> allowed)
{
    const string AnyPort = ":*";

    /// <summary>Limits how many origins are logged, once each, so that arbitrary sites can't flood the log.</summary>
    const int MaxWarnings = 20;

    readonly string[] _allowed = [.. allowed.Select(o => o.TrimEnd('/'))];

    public bool Allows(string origin) =>
        Array.Exists(_allowed, a =>
            a.EndsWith(AnyPort, StringComparison.Ordinal)
                ? MatchesAnyPort(a[..^AnyPort.Length], origin)
                : IsSame(a, origin)
        );

    /// <summary>Whether the request comes from a web page of another origin that isn't allowed.</summary>
    public bool IsForeign(HttpRequest request) =>
        request.Headers.Origin.ToString() is { Length: > 0 } origin
        // X-Forwarded-Host is trusted, because a cross-origin page can't set it without a preflight.
        && !(origin.Split("://") is [_, var page] && HostNameCheck.GetHosts(request).Any(host => IsSame(host, page)))
        // The browser still knows that the origin is the same if a proxy rewrites the host, or if the page's referrer
        // policy turns its origin into null.
        && request.Headers["Sec-Fetch-Site"] != "same-origin"
        && !_allowed.Contains("*")
        && !Allows(origin);

    /// <param name="site">The scheme and host.</param>
    static bool MatchesAnyPort(string site, string origin) =>
        IsSame(site, origin)
        || origin.StartsWith(site + ":", StringComparison.OrdinalIgnoreCase)
            && origin.AsSpan(site.Length + 1).IndexOfAnyExceptInRange('0', '9') < 0;

    static bool IsSame(string a, string b) => a.Equals(b, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// With keys, logs a warning when a page from a blocked origin sends events. Browsers send plain text without a
    /// preflight request, so the problem would otherwise be invisible on the server.
    /// </summary>
    public static void WarnAboutBlockedOrigins(WebApplication app)
    {
        var options = app.Services.GetRequiredService<IOptions<IngestOptions>>().Value;
        var origins = new OriginPolicy(options.AllowedOrigins);
        var warned = new ConcurrentDictionary<string, bool>();
        app.Use(
            (http, next) =>
            {
                var origin = http.Request.Headers.Origin.ToString();
                if (
                    HttpMethods.IsPost(http.Request.Method)
                    && Uri.TryCreate(origin, UriKind.Absolute, out var page)
                    && origins.IsForeign(http.Request)
                    && warned.Count < MaxWarnings
                    && warned.TryAdd(origin, true)
                )
                    app.Logger.OriginNotAllowed(page.GetLeftPart(UriPartial.Authority));
                return next(http);
            }
        );
    }
}
