using Microsoft.AspNetCore.Http.Features;

namespace Pipeline.Hosting.Http;

static class RawPath
{
    /// <summary>
    /// Reads an id that contains a slash from the raw path. Kestrel leaves %2F in a route value undecoded, where it
    /// cannot be distinguished from %252F. Returns null if the path has no such slash.
    /// </summary>
    /// <param name="fromEnd">The number of path segments after the id.</param>
    public static string? GetRawSegment(this HttpContext http, int fromEnd = 0)
    {
        var target = http.Features.Get<IHttpRequestFeature>()?.RawTarget.Split('?')[0].TrimEnd('/');
        return target?.Contains("%2F", StringComparison.OrdinalIgnoreCase) == true
            ? Uri.UnescapeDataString(target.Split('/')[^(1 + fromEnd)])
            : null;
    }
}
