namespace Pipeline.Ingest;

/// <summary>Serves the list of links at <c>/</c>, and the JSON Schema of an event.</summary>
static class RootEndpoints
{
    public static void MapRoot(this WebApplication app)
    {
        app.MapGet("/", () => TypedResults.Json(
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
        app.MapGet(EventSchema.Path, () =>
                TypedResults.Text(EventSchema.Document().ToJsonString(), "application/schema+json")
            )
            .AllowAnonymous()
            .ExcludeFromDescription();
    }
}
