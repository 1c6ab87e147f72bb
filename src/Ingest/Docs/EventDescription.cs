using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Docs;

/// <summary>
/// Puts the contract's event schema into the OpenAPI document. The schema generated from the C# record lacks the
/// allowed values and doesn't know which fields are optional.
/// </summary>
static class EventDescription
{
    public static Task WriteAsync(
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
