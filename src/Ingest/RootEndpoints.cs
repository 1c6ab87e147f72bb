namespace Pipeline.Ingest;

/// <summary>Serves the list of links at <c>/</c>, and the JSON Schemas of events and analysis jobs.</summary>
static class RootEndpoints
{
    public static void MapRoot(this WebApplication app)
    {
        app.MapLazyGet("/", () => TypedResults.Json(
                    new
                    {
                        name = "pipeline",
                        version = IngestHost.Version,
                        links = new
                        {
                            docs = "/docs",
                            openapi = "/openapi/v1.json",
                            health = "/health",
                            metrics = "/metrics",
                            events = "/api/v1/events/batch",
                            event_schema = EventSchema.Path,
                        },
                    }
                ))
            .Needs(Scope.None)
            .ExcludeFromDescription();
        app.MapLazyGet(EventSchema.Path, () =>
                TypedResults.Text(EventSchema.Document().ToJsonString(), "application/schema+json")
            )
            .AllowAnonymous()
            .ExcludeFromDescription();
        foreach (var name in (string[])["analysis-request.json", "analysis-result.json"])
            app.MapLazyGet($"/schemas/{name}", () => TypedResults.Stream(OpenSchema(name), "application/schema+json"))
                .AllowAnonymous()
                .ExcludeFromDescription();
    }

    static Stream OpenSchema(string name) =>
        typeof(RootEndpoints).Assembly.GetManifestResourceStream($"Pipeline.Ingest.Docs.Schemas.{name}")!;
}
