using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Pipeline.Support;

/// <summary>
/// Answers as releases of InfluxDB that cannot be started here do, by their documentation and source. What is asked
/// beyond that is not found, as there.
/// </summary>
public sealed class DescribedInflux : IAsyncDisposable
{
    readonly WebApplication _server;

    DescribedInflux(WebApplication server) => _server = server;

    public Uri Url => new(_server.Urls.Single() + "/");

    /// <summary>Method, path and query of what was asked, in order.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    /// <summary>What the write API answers. Default: stored.</summary>
    public (int Status, string Body) Write { get; set; } = (204, "");

    /// <summary>What the query API of InfluxDB 3 answers.</summary>
    public string Rows { get; set; } = "[]";

    /// <summary>The status of that response.</summary>
    public int QueryStatus { get; set; } = 200;

    /// <summary>Replaces every response if set.</summary>
    public RequestDelegate? Respond { get; set; }

    /// <param name="version">As the header of <c>/ping</c> has it: 3.4.1, v2.7.12 or 1.12.2.</param>
    public static async Task<DescribedInflux> StartAsync(string version)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var influx = new DescribedInflux(builder.Build());
        influx._server.Run(async context =>
        {
            var request = context.Request;
            influx.Asked.Enqueue($"{request.Method} {request.Path}{request.QueryString}");
            if (influx.Respond is { } respond)
            {
                await respond(context);
                return;
            }
            var isThree = version.StartsWith('3');
            var (status, body) = (request.Method, request.Path.Value) switch
            {
                ("GET", "/ping") => isThree
                    ? (200, $$"""{"version":"{{version}}","revision":"0","process_id":"0"}""")
                    : (204, ""),
                ("POST", "/api/v2/write" or "/write") => influx.Write,
                ("GET", "/api/v3/query_influxql") when isThree => (influx.QueryStatus, influx.Rows),
                _ => (404, "not found"),
            };
            context.Response.StatusCode = status;
            context.Response.Headers["X-Influxdb-Build"] = isThree ? "Core" : "OSS";
            context.Response.Headers["X-Influxdb-Version"] = version;
            if (body.Length > 0)
                await context.Response.WriteAsync(body);
        });
        await influx._server.StartAsync();
        return influx;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
