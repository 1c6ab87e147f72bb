using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Docs;

/// <summary>
/// Replaces the generated event schema in the OpenAPI document with <see cref="EventSchema"/>, which also specifies the
/// allowed values and the optional fields.
/// </summary>
static class EventSchemaTransformer
{
    public static Task TransformAsync(
        OpenApiDocument document,
        OpenApiDocumentTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        if (
            document.Components?.Schemas is { } schemas
            && schemas.ContainsKey(nameof(EventRequest))
            && OpenApiModelFactory.Parse<OpenApiSchema>(
                EventSchema.Event().ToJsonString(),
                OpenApiSpecVersion.OpenApi3_1,
                document,
                out _,
                OpenApiConstants.Json
            )
                is { } schema
        )
            schemas[nameof(EventRequest)] = schema;
        return Task.CompletedTask;
    }
}
