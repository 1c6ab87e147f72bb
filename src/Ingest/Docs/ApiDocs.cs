using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Ingest.Docs;

/// <summary>Serves the OpenAPI document and Swagger UI (<c>/docs</c>). The UI loads no external resources.</summary>
static class ApiDocs
{
    const string ContentSecurityPolicy = "default-src 'self'; img-src 'self' data:; form-action 'none'";

    public static void AddApiDocs(this IServiceCollection services) => services.AddOpenApi("v1", api =>
        {
            // The default is 3.2, which many client generators reject.
            api.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
            // Query values such as cursors and times are sent as strings, so their C# properties aren't in the API.
            api.CreateSchemaReferenceId = type =>
                IsQueryValue(type) ? null : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
            api.AddSchemaTransformer(DescribeQueryValueAsync)
                .AddOperationTransformer(RequestBodyTransformer.TransformAsync)
                .AddDocumentTransformer(EventSchemaTransformer.TransformAsync)
                .AddDocumentTransformer(ApiKeyTransformer.TransformAsync)
                .AddDocumentTransformer(ApiSections.TransformAsync);
        });

    public static void MapApiDocs(this IEndpointRouteBuilder app)
    {
        var docs = app.MapGroup("").AllowAnonymous().ExcludeFromDescription();
        // The constraint makes any other document name a plain 404.
        docs.MapOpenApi("/openapi/{documentName:regex(^v1$)}.json");
        var (page, script) = (ReadResource("docs.html"), ReadResource("docs.js"));
        docs.MapLazyGet("/docs", (HttpContext http) =>
        {
            http.Response.Headers.ContentSecurityPolicy = ContentSecurityPolicy;
            return TypedResults.Text(page.Replace("{root}", GetPathToRoot(http.Request)), "text/html; charset=utf-8");
        });
        docs.MapLazyGet("/docs.js", () => TypedResults.Text(script, "text/javascript; charset=utf-8"));
        docs.MapLazyGet("/redoc", (HttpContext http) => TypedResults.Redirect($"{GetPathToRoot(http.Request)}docs"));

        // Serve only Swashbuckle's script and style sheet. Its HTML page would need a redirect from /docs.
        var assets = app.CreateApplicationBuilder().UseSwaggerUI(ui => ui.RoutePrefix = "docs").Build();
        foreach (var file in (string[])["swagger-ui-bundle.js", "swagger-ui.css"])
            docs.MapGet($"/docs/{file}", assets);
    }

    static bool IsQueryValue(JsonTypeInfo info) =>
        (Nullable.GetUnderlyingType(info.Type) ?? info.Type).IsAssignableTo(typeof(IQueryValue));

    static Task DescribeQueryValueAsync(
        OpenApiSchema schema,
        OpenApiSchemaTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        if (IsQueryValue(context.JsonTypeInfo))
            (schema.Type, schema.Properties, schema.Required) = (JsonSchemaType.String, null, null);
        return Task.CompletedTask;
    }

    /// <summary>Returns a relative path, so that links also work behind a proxy that adds a path prefix.</summary>
    static string GetPathToRoot(HttpRequest request) => request.Path.Value?.EndsWith('/') == true ? "../" : "./";

    static string ReadResource(string name)
    {
        using var reader = new StreamReader(typeof(ApiDocs).Assembly.GetManifestResourceStream(typeof(ApiDocs), name)!);
        return reader.ReadToEnd();
    }
}
