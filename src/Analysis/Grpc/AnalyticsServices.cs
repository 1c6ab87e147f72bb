using Grpc.AspNetCore.HealthChecks;
using Grpc.AspNetCore.Server;
using Grpc.Net.Compression;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Analysis.Grpc;

/// <summary>Registers and maps the gRPC services: the engine, health checks and server reflection.</summary>
static class AnalyticsServices
{
    /// <summary>The message size limit of every service except the engine.</summary>
    const int SmallMessageBytesMax = 64 * 1024;

    static readonly string[] HealthServiceNames = ["", AnalyticsGrpcService.Name, "grpc.health.v1.Health"];

    public static void AddAnalytics(this IServiceCollection services)
    {
        services.AddSingleton<AnalyticsGrpcService>().AddSingleton<MessageLimits>();
        services.AddGrpc();
        services.PostConfigure<GrpcServiceOptions>(o =>
        {
            o.MaxReceiveMessageSize = SmallMessageBytesMax;
            o.CompressionProviders = new List<ICompressionProvider> { new BudgetedGzipProvider() };
            o.ResponseCompressionAlgorithm = BudgetedGzipProvider.Name;
        });
        services
            .AddOptions<GrpcServiceOptions<AnalyticsGrpcService>>()
            .Configure<AnalysisSettings>((o, settings) => o.MaxReceiveMessageSize = settings.GrpcMessageBytesMax);
        services.AddGrpcReflection();
        services.AddGrpcHealthChecks(o =>
        {
            foreach (var name in HealthServiceNames)
                o.Services.Map(name, _ => true);
        });
        // Clients of the health service's Watch method see a change within a second.
        services.Configure<HealthCheckPublisherOptions>(o =>
            (o.Delay, o.Period) = (TimeSpan.Zero, TimeSpan.FromSeconds(1))
        );
        // These logs are redundant: /health/ready reports readiness, and a rejected call gets a status.
        services.AddLogging(l =>
            l.AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None)
                .AddFilter("Grpc", LogLevel.Error)
        );
    }

    /// <summary>Maps the services. They need an HTTP/2-only address, because protocol negotiation needs TLS.</summary>
    public static void MapAnalytics(this IEndpointRouteBuilder app)
    {
        app.MapGrpcService<AnalyticsGrpcService>()
            .Needs(Scope.Analyses)
            .Add(app.ServiceProvider.GetRequiredService<MessageLimits>().Apply);
        app.MapGrpcHealthChecksService().AllowAnonymous();
        var reflection = app.MapGroup("");
        ((IEndpointConventionBuilder)reflection).Add(endpoint => AbortOnShutdown(endpoint, app.ServiceProvider));
        reflection.MapGrpcReflectionService().Needs(Scope.None);
    }

    /// <summary>Aborts open calls, so that a client can't delay shutdown by keeping a stream open.</summary>
    static void AbortOnShutdown(EndpointBuilder endpoint, IServiceProvider services)
    {
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = async context =>
        {
            var stopping = services.GetService<GracefulStop>()?.Refusing
                ?? services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await using var registration = stopping.Register(context.Abort);
            await next(context);
        };
    }
}
