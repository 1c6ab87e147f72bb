using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Pipeline.Ingest.Docs;

/// <summary>Adds the API key scheme to the OpenAPI document when authentication is on.</summary>
static class ApiKeyTransformer
{
    const string SchemeName = "key";

    public static Task TransformAsync(
        OpenApiDocument document,
        OpenApiDocumentTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        if (!AccessServices.AsksForKeys(context.ApplicationServices.GetRequiredService<IConfiguration>()))
            return Task.CompletedTask;
        document.AddComponent<IOpenApiSecurityScheme>(
            SchemeName,
            new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.ApiKey,
                In = ParameterLocation.Header,
                Name = "X-API-Key",
                Description =
                    "An API key created with `pipeline keys add`. If a request is rejected, the error names the missing scope.",
            }
        );
        document.Security = [new() { [new OpenApiSecuritySchemeReference(SchemeName, document)] = [] }];
        return Task.CompletedTask;
    }
}
