using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Reference;

/// <summary>Builds a host in this process and maps its routes, but doesn't start it.</summary>
static class UnstartedHost
{
    /// <summary>
    /// Together these enable every route. The demo needs authentication off, and key management needs it on.
    /// </summary>
    public static readonly (string Host, string[] Settings)[] Configurations =
    [
        ("Ingest", ["--Pipeline:Ingest:Operations=true", "--Pipeline:Ingest:Demo=true"]),
        ("Ingest", ["--Pipeline:Auth:Mode=Keys"]),
        ("Processors", ["--Pipeline:Processors:Roles=engine", "--Pipeline:Analysis:Python=off"]),
    ];

    public static async Task<WebApplication> BuildAsync(string host, string[] settings, PipelineUnderTest pipeline)
    {
        WebApplication? built = null;
        var program = ProductAssemblies.Host(host);
        var exitsAfterMapping = program with
        {
            Map = app =>
            {
                app.UseRouting();
                program.Map(app);
                // Publishes the routes to EndpointDataSource and OpenAPI, as starting the host would.
                app.UseEndpoints(_ => { });
                built = app;
                throw new OperationCanceledException();
            },
        };
        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            exitsAfterMapping.RunAsync([
                $"--Pipeline:Kafka:BootstrapServers={pipeline.Topic.Servers}",
                $"--Pipeline:Postgres:ConnectionString={pipeline.Database.Uri}",
                "--urls=http://127.0.0.1:0",
                "--Logging:LogLevel:Default=None",
                .. settings,
            ])
        );
        return built!;
    }

    public static IEnumerable<RouteEndpoint> Routes(this WebApplication app) =>
        app.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();

    /// <summary>Ingest's OpenAPI document with authentication on, which has the most routes.</summary>
    public static async Task<JsonElement> OpenApiAsync(PipelineUnderTest pipeline)
    {
        await using var app = await BuildAsync("Ingest", ["--Pipeline:Auth:Mode=Keys"], pipeline);
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestServices = app.Services };
        http.Request.RouteValues["documentName"] = "v1";
        http.Response.Body = body;
        var endpoint = app.Routes().Single(e => e.RoutePattern.RawText!.Contains("openapi/", StringComparison.Ordinal));
        await endpoint.RequestDelegate!(http);
        await http.Response.CompleteAsync();
        return JsonElement.Parse(body.ToArray());
    }
}
