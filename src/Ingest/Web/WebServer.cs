using Microsoft.AspNetCore.Server.Kestrel.Core;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Ingest.Web;

/// <summary>Configures Kestrel, JSON and parameter binding.</summary>
static class WebServer
{
    public static void AddWebServer(this WebApplicationBuilder builder)
    {
        builder.Services.ConfigureHttpJsonOptions(o =>
            o.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower
        );
        // QueryFilter reports a value that doesn't bind. In development, ASP.NET would throw before the filter runs.
        builder.Services.Configure<RouteHandlerOptions>(o => o.ThrowOnBadRequest = false);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // RequestBody enforces the limit, so that it applies to the decompressed size and the error has our format.
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.ConfigureEndpointDefaults(AbortConnectionsAfterStopBudget);
        });
    }

    /// <summary>Prevents a client that never finishes sending its body from delaying the shutdown.</summary>
    static void AbortConnectionsAfterStopBudget(ListenOptions endpoint)
    {
        if (endpoint.ApplicationServices.GetService<GracefulStop>() is { } shutdown)
            endpoint.Use(next =>
                async connection =>
                {
                    await using var _ = shutdown.Abandoning.Register(connection.Abort);
                    await next(connection);
                }
            );
    }
}
