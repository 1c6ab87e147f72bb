using Microsoft.AspNetCore.Http.Features;

namespace Pipeline.Hosting.Http;

static class RawPath
{
    /// <summary>
    /// Reads an id from the raw path, or returns null if the path has no encoded slash (%2F). The route value is
    /// ambiguous in that case, because Kestrel passes both %2F and %252F as %2F.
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
