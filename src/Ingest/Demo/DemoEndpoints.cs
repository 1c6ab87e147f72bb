namespace Pipeline.Ingest.Demo;

/// <summary>Serves the browser tracker (src/Tracker) for pages without a build step, and its demo page.</summary>
static class DemoEndpoints
{
    public static void MapTracker(this WebApplication app) =>
        MapFile(app, "/tracker.js", "tracker.js", "text/javascript; charset=utf-8");

    public static void MapDemo(this WebApplication app)
    {
        MapFile(app, "/demo", "index.html", "text/html; charset=utf-8");
        MapFile(app, "/demo/demo.css", "demo.css", "text/css; charset=utf-8");
        MapFile(app, "/demo/demo.js", "demo.js", "text/javascript; charset=utf-8");
    }

    static void MapFile(WebApplication app, string path, string name, string type) =>
        app.MapLazyGet(path, (HttpResponse response) =>
            {
                // Browsers pick up a new version at the next visit.
                response.Headers.CacheControl = "no-cache";
                response.Headers.ContentSecurityPolicy = "default-src 'self'; img-src 'self' data:";
                return TypedResults.Stream(
                    typeof(DemoEndpoints).Assembly.GetManifestResourceStream($"Pipeline.Ingest.Demo.{name}")!,
                    type
                );
            })
            .AllowAnonymous()
            .ExcludeFromDescription();
}
