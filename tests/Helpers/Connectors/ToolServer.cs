using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Helpers.Connectors;

/// <summary>A server on a free loopback port that stands in for an annotation tool.</summary>
sealed class ToolServer : IAsyncDisposable
{
    readonly WebApplication _app;

    ToolServer(WebApplication app) => _app = app;

    public Uri Url => new(_app.Urls.Single());

    /// <summary>The method, path and decoded query of each request so far.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Runs before each request. It returns true if it has responded itself, for example with an error.</summary>
    public Func<HttpContext, Task<bool>>? Intercept { get; set; }

    public static async Task<ToolServer> StartAsync(RequestDelegate respond)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var server = new ToolServer(builder.Build());
        server._app.Run(async http =>
        {
            var request = http.Request;
            server.Requests.Enqueue(
                $"{request.Method} {request.Path}{Uri.UnescapeDataString($"{request.QueryString}")}"
            );
            if (server.Intercept is not { } intercept || !await intercept(http))
                await respond(http);
        });
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Responds to the next matching requests with an error, and then works again.</summary>
    public void Fail(string path, int status, int times = 1, string? retryAfter = null) =>
        Intercept = http =>
        {
            if (!http.Request.Path.Value!.StartsWith(path, StringComparison.Ordinal) || times-- <= 0)
                return Task.FromResult(false);
            http.Response.StatusCode = status;
            http.Response.Headers.RetryAfter = retryAfter;
            return Task.FromResult(true);
        };

    public ToolConnection Connect(
        ToolKind tool,
        string token,
        long[]? projects = null,
        string? organization = null,
        TimeProvider? clock = null
    ) =>
        new()
        {
            Http = new ToolHttp(tool, Url, token, TimeProvider.System),
            Token = token,
            Projects = projects ?? [],
            Organization = organization,
            Clock = clock ?? TimeProvider.System,
        };

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
