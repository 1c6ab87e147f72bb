using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Pipeline.Ingest.Docs;

/// <summary>Adds the API key scheme to the OpenAPI document when authentication is on.</summary>
static class KeyDescription
{
    const string Name = "key";

    public static Task WriteAsync(
        OpenApiDocument document,
        OpenApiDocumentTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        if (!AccessServices.AsksForKeys(context.ApplicationServices.GetRequiredService<IConfiguration>()))
            return Task.CompletedTask;
        document.AddComponent<IOpenApiSecurityScheme>(
            Name,
            new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.ApiKey,
                In = ParameterLocation.Header,
                Name = "X-API-Key",
                Description =
                    "An API key created with `pipeline keys add`. If a request is rejected, the error names the missing scope.",
            }
        );
        document.Security = [new() { [new OpenApiSecuritySchemeReference(Name, document)] = [] }];
        return Task.CompletedTask;
    }
}
