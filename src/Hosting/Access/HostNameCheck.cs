using System.Net;
using Microsoft.Extensions.Primitives;
using Pipeline.Hosting.Http;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Prevents DNS rebinding, in which a website points its own name at this host's address. The attack must use this
/// host's port. Requests for another port aren't checked: they come through a proxy or tunnel whose name is unknown.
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
        // Avoid Request.Host, which throws if the name is invalid Punycode.
        var host = new HostString(http.Request.Headers.Host.ToString());
        return host.HasValue
            && (host.Port ?? 80) == http.Connection.LocalPort
            && !IPAddress.TryParse(host.Host, out _)
            && !HostString.MatchesAny(host.Host, names);
    }
}
