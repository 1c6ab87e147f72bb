using System.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;

namespace Pipeline.Hosting.Telemetry;

/// <summary>
/// Adds OpenTelemetry's HTTP attributes to the request spans that ASP.NET Core creates. The built-in tagging and
/// OpenTelemetry's instrumentation package cost as much per request as all metrics together. This filter does the work
/// only for sampled requests.
/// </summary>
sealed class RequestTraces : IStartupFilter
{
    /// <summary>The name of ASP.NET Core's activity source.</summary>
    public const string SourceName = "Microsoft.AspNetCore";

    /// <summary>The methods allowed in span names. Clients can send any method, so this limits cardinality.</summary>
    static readonly string[] KnownMethods =
    [
        "GET",
        "POST",
        "PUT",
        "DELETE",
        "PATCH",
        "HEAD",
        "OPTIONS",
        "CONNECT",
        "TRACE",
    ];

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
        {
            app.Use(nextMiddleware =>
                context =>
                    Activity.Current is { IsAllDataRequested: true } span
                        ? TraceAsync(span, context, nextMiddleware)
                        : nextMiddleware(context)
            );
            next(app);
        };

    static async Task TraceAsync(Activity span, HttpContext context, RequestDelegate next)
    {
        AddRequestTags(span, context.Request);
        // Wait for completion, because Kestrel may still change the status of an aborted or rejected request.
        context.Response.OnCompleted(() =>
        {
            AddResponseTags(span, context);
            return Task.CompletedTask;
        });
        try
        {
            await next(context);
        }
        catch (Exception e) when (!IsClientDisconnect(e, context))
        {
            span.SetTag("error.type", e.GetType().FullName).SetStatus(ActivityStatusCode.Error);
            throw;
        }
    }

    static bool IsClientDisconnect(Exception e, HttpContext context) =>
        e is ConnectionResetException or ConnectionAbortedException
        || (e is OperationCanceledException && context.RequestAborted.IsCancellationRequested);

    static void AddRequestTags(Activity span, HttpRequest request)
    {
        var isKnown = KnownMethods.Contains(request.Method);
        span.DisplayName = isKnown ? request.Method : "HTTP";
        span.SetTag("http.request.method", isKnown ? request.Method : "_OTHER")
            .SetTag("http.request.method_original", isKnown ? null : request.Method)
            .SetTag("url.scheme", request.Scheme)
            .SetTag("url.path", $"{request.PathBase}{request.Path}")
            .SetTag("server.address", request.Host.Host)
            .SetTag("server.port", request.Host.Port)
            .SetTag("network.protocol.version", request.Protocol[(request.Protocol.IndexOf('/') + 1)..])
            .SetTag("user_agent.original", request.Headers.UserAgent is [{ Length: > 0 } agent, ..] ? agent : null);
    }

    static void AddResponseTags(Activity span, HttpContext context)
    {
        // A route may be mapped without its leading slash. ASP.NET Core's metrics use the route as it was mapped.
        if ((context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText is { Length: > 0 } route)
        {
            var rooted = "/" + route.TrimStart('/');
            span.SetTag("http.route", rooted);
            span.DisplayName += " " + rooted;
        }
        span.SetTag("http.response.status_code", context.Response.StatusCode);
        if (context.Response.StatusCode >= 500)
            span.SetStatus(ActivityStatusCode.Error);
    }
}
