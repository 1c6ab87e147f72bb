using System.Net;
using Microsoft.Extensions.Primitives;
using Pipeline.Hosting.Http;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Prevents DNS rebinding, where a web page points its own name at this host's address. Such a page must use the port
/// that this host listens on. Requests for another port come through a proxy or tunnel, whose names are unknown.
/// </summary>
static class HostNameCheck
{
    public static void RejectUnknownHostNames(this WebApplication app)
    {
        var auth = app.Services.GetRequiredService<AuthOptions>();
        if (auth.IsOn || string.IsNullOrWhiteSpace(auth.HostNames))
            return;
        List<StringSegment> names = ["localhost", "*.localhost"];
        foreach (var name in auth.HostNames.Split(',', ';'))
            names.Add(name.Trim());
        var problem = new Problem(
            400,
            "unknown_host",
            "The Host header has a name that isn't allowed. Use localhost or an IP address, or add the name, without "
                + "its port, to Pipeline:Auth:HostNames."
        );
        app.Use((http, next) => IsUnknown(http, names) ? problem.WriteAsync(http) : next(http));
    }

    static bool IsUnknown(HttpContext http, List<StringSegment> names)
    {
        // Request.Host decodes Punycode, and throws if that is invalid.
        var host = new HostString(http.Request.Headers.Host.ToString());
        return host.HasValue
            && (host.Port ?? 80) == http.Connection.LocalPort
            && !IPAddress.TryParse(host.Host, out _)
            && !HostString.MatchesAny(host.Host, names);
    }
}
