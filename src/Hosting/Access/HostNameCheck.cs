using System.IO.Enumeration;
using System.Net;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Without keys, prevents DNS rebinding, in which a website points its own name at this host's address. A website can't
/// own an IP address, localhost or a name without a dot.
/// </summary>
static class HostNameCheck
{
    /// <summary>
    /// Ingest sends this header to its engines, and the <c>pipeline</c> command to both hosts, so that they can use any
    /// name. Browsers don't let a page set a header that starts with <c>Sec-</c>.
    /// </summary>
    public const string ClientHeader = "Sec-Pipeline-Client";

    public static void RejectUnknownHostNames(this WebApplication app)
    {
        var auth = app.Services.GetRequiredService<AuthOptions>();
        if (auth.IsOn)
            return;
        var patterns = Array.ConvertAll($"localhost,*.localhost,{auth.HostNames}".Split(',', ';'), pattern =>
            new HostString(pattern.Trim()).Host.TrimEnd('.')
        );
        bool IsUnknown(string name) =>
            name.Contains('.')
            && !IPAddress.TryParse(name, out _)
            && !patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name.TrimEnd('.')));
        var rejections = app.Services.GetRequiredService<RejectedSources>();
        app.Use(
            (http, next) =>
                GetHosts(http.Request).Select(host => new HostString(host).Host).FirstOrDefault(IsUnknown) is { } name
                && !http.Request.Headers.ContainsKey(ClientHeader)
                && !GrpcEndpoint.IsCalled(http)
                    ? rejections.RejectNameAsync(http, name)
                    : next(http)
        );
    }

    /// <summary>
    /// Returns the hosts and ports that the request was sent to. A proxy that rewrites <c>Host</c> may pass the
    /// browser's in <c>X-Forwarded-Host</c>. This avoids <c>Request.Host</c>, which throws for invalid Punycode.
    /// </summary>
    public static string[] GetHosts(HttpRequest request) =>
        $"{request.Headers.Host},{request.Headers["X-Forwarded-Host"]}".Split(
            ',',
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
        );
}
