using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Operations.Discovery;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>The HTTP routes of both hosts, from their routing tables, which also have those that OpenAPI omits.</summary>
static class HttpNames
{
    /// <summary>OpenAPI now describes their responses, but their fields were first recorded from the handlers.</summary>
    static readonly string[] ReleasedWithoutSchema =
    [
        "/api/v1/metrics/definitions",
        "/api/v1/ops/queues",
        "/api/v1/ops/workers",
    ];

    public static async Task<(List<string> Routes, List<string> OpenApi)> ReadAsync(PipelineUnderTest pipeline)
    {
        var (routes, openApi) = (new List<string>(), new List<string>());
        foreach (var (host, settings) in UnstartedHost.Configurations)
        {
            await using var app = await UnstartedHost.BuildAsync(host, settings, pipeline);
            // No worker runs here, so each analysis route would wait ten seconds for the first lookup.
            app.Services.GetService<EngineDirectory>()?.FinishLookup();
            foreach (
                var endpoint in app.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            )
            {
                var path = "/" + endpoint.RoutePattern.RawText!.Trim('/');
                // The gRPC library adds these fallback routes.
                if (path.Contains("{unimplemented", StringComparison.Ordinal))
                    continue;
                var methods = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["*"];
                var http = new DefaultHttpContext { RequestServices = app.Services };
                List<string> details = [""];
                if (path.StartsWith("/openapi/", StringComparison.Ordinal))
                    openApi.AddRange(OfferedNames.OfCalls(await OpenApiAsync(endpoint, http)));
                else if (host != "Ingest" || !HasOpenApiResponse(endpoint) || ReleasedWithoutSchema.Contains(path))
                    details.AddRange(await UndocumentedAsync(endpoint, http, isGet: methods is ["GET"]));
                routes.AddRange(
                    methods.SelectMany(_ => details, (method, detail) => $"{host} {method} {path}{detail}")
                );
            }
        }
        return (routes, openApi);
    }

    /// <summary>Ingest's OpenAPI document with authentication on, which has the most routes.</summary>
    public static async Task<JsonElement> OpenApiAsync(PipelineUnderTest pipeline)
    {
        await using var app = await UnstartedHost.BuildAsync("Ingest", ["--Pipeline:Auth:Mode=Keys"], pipeline);
        var endpoint = app
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Single(e => e.RoutePattern.RawText!.Contains("openapi/", StringComparison.Ordinal));
        return await OpenApiAsync(endpoint, new DefaultHttpContext { RequestServices = app.Services });
    }

    static bool HasOpenApiResponse(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IExcludeFromDescriptionMetadata>() is null
        && endpoint.Metadata.OfType<IProducesResponseTypeMetadata>().Any(r => r.StatusCode < 300);

    static async Task<JsonElement> OpenApiAsync(RouteEndpoint endpoint, HttpContext http)
    {
        using var body = new MemoryStream();
        http.Request.RouteValues["documentName"] = "v1";
        http.Response.Body = body;
        await endpoint.RequestDelegate!(http);
        await http.Response.CompleteAsync();
        return JsonElement.Parse(body.ToArray());
    }

    /// <summary>
    /// Parameters and response fields of a route that OpenAPI omits, such as <c>/health</c>. Its handler is called only
    /// to learn the type of the response, so the state of the servers does not matter.
    /// </summary>
    static async Task<IEnumerable<string>> UndocumentedAsync(RouteEndpoint endpoint, HttpContext http, bool isGet)
    {
        if (endpoint.Metadata.GetMetadata<MethodInfo>() is not { } handler)
            return [];
        var parameters = handler.GetParameters();
        var query = parameters.Where(p => p.ParameterType == typeof(string)).Select(p => $" ?{p.Name}");
        // The handlers that serve files capture variables, which cannot be supplied here. They return no JSON.
        if (!isGet || (!handler.IsStatic && handler.DeclaringType!.GetFields().Any(f => !f.IsStatic)))
            return query;
        object? Argument(Type type) =>
            type == typeof(HttpContext) ? http
            : type == typeof(HttpResponse) ? http.Response
            : http.RequestServices.GetService(type);
        var result = handler.Invoke(
            handler.IsStatic ? null : RuntimeHelpers.GetUninitializedObject(handler.DeclaringType!),
            [.. parameters.Select(p => Argument(p.ParameterType))]
        );
        if (result is Task task)
        {
            await task;
            result = task.GetType().GetProperty("Result")?.GetValue(task);
        }
        if (result is not IValueHttpResult { Value: { } value })
            return query;
        var options = result.GetType().GetProperty("JsonSerializerOptions")?.GetValue(result) as JsonSerializerOptions;
        options ??= JsonSerializerOptions.Web;
        options.MakeReadOnly(populateMissingResolver: true);
        return query.Concat(Fields(value.GetType(), value, " answers", options));
    }

    /// <summary>
    /// Walks declared types, so nulls and empty lists hide nothing. The value is used only for <c>object</c>.
    /// </summary>
    static IEnumerable<string> Fields(Type type, object? value, string path, JsonSerializerOptions options)
    {
        type = type == typeof(object) && value is not null ? value.GetType() : Nullable.GetUnderlyingType(type) ?? type;
        var info = options.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Enumerable => Fields(info.ElementType!, null, path + "[]", options),
            JsonTypeInfoKind.Dictionary => Fields(info.ElementType!, null, path + ".*", options),
            _ => info
                .Properties.Where(p => p.Get is not null)
                .SelectMany(p =>
                    Fields(p.PropertyType, value is null ? null : p.Get!(value), $"{path}.{p.Name}", options)
                        .Prepend($"{path}.{p.Name}")
                ),
        };
    }
}
