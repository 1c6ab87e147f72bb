using Pipeline.Hosting.Http;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Without keys, rejects every change and every CORS preflight from a web page of another origin that isn't listed.
/// Only the origin tells a team's own page from a website that one of its members visits.
/// </summary>
static class ForeignPageCheck
{
    /// <param name="fix">What the operator can do about a rejected origin.</param>
    public static void RejectForeignPages(
        this WebApplication app,
        IEnumerable<string> allowedOrigins,
        Func<HttpContext, bool> isExempt,
        string fix
    )
    {
        if (app.Services.GetRequiredService<AuthOptions>().IsOn)
            return;
        var (origins, rejections) = (
            new OriginPolicy(allowedOrigins),
            app.Services.GetRequiredService<RejectedSources>()
        );
        app.Use(
            (http, next) =>
                http.Request.Method is not ("GET" or "HEAD") && origins.IsForeign(http.Request) && !isExempt(http)
                    ? rejections.RejectOriginAsync(http, http.Request.Headers.Origin.ToString(), fix)
                    : next(http)
        );
    }
}
