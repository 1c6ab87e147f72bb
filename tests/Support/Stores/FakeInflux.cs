using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Pipeline.Support;

/// <summary>
/// Imitates InfluxDB releases that can't be started here, based on their documentation and source code. Other requests
/// get 404, as they would from the real server.
/// </summary>
public sealed class FakeInflux : IAsyncDisposable
{
    readonly WebApplication _server;

    FakeInflux(WebApplication server) => _server = server;

    public Uri Url => new(_server.Urls.Single() + "/");

    /// <summary>The method, path and query of each request, in order.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>The response of the write API. The default reports success.</summary>
    public (int Status, string Body) Write { get; set; } = (204, "");

    /// <summary>The response body of the InfluxDB 3 query API.</summary>
    public string Rows { get; set; } = "[]";

    /// <summary>The status of that response.</summary>
    public int QueryStatus { get; set; } = 200;

    /// <summary>Replaces every response if set.</summary>
    public RequestDelegate? Respond { get; set; }

    /// <param name="version">As in the response header of <c>/ping</c>: 3.4.1, v2.7.12 or 1.12.2.</param>
    public static async Task<FakeInflux> StartAsync(string version)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var influx = new FakeInflux(builder.Build());
        influx._server.Run(async context =>
        {
            var request = context.Request;
            influx.Requests.Enqueue($"{request.Method} {request.Path}{request.QueryString}");
            if (influx.Respond is { } respond)
            {
                await respond(context);
                return;
            }
            var isV3 = version.StartsWith('3');
            var (status, body) = (request.Method, request.Path.Value) switch
            {
                ("GET", "/ping") => isV3
                    ? (200, $$"""{"version":"{{version}}","revision":"0","process_id":"0"}""")
                    : (204, ""),
                ("POST", "/api/v2/write" or "/write") => influx.Write,
                ("GET", "/api/v3/query_influxql") when isV3 => (influx.QueryStatus, influx.Rows),
                _ => (404, "not found"),
            };
            context.Response.StatusCode = status;
            context.Response.Headers["X-Influxdb-Build"] = isV3 ? "Core" : "OSS";
            context.Response.Headers["X-Influxdb-Version"] = version;
            if (body.Length > 0)
                await context.Response.WriteAsync(body);
        });
        await influx._server.StartAsync();
        return influx;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
