using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Hosting;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Pipeline.Hosting.Access;

namespace Pipeline.Hosting.Telemetry;

static class TelemetryServices
{
    /// <summary>
    /// The text format that every Prometheus version reads. With OpenMetrics, the label <c>le="1"</c> would become
    /// <c>le="1.0"</c>.
    /// </summary>
    const string TextFormat = "text/plain; version=0.0.4";

    const string OtlpEndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>Collects all Pipeline metrics and adds the Prometheus exporter.</summary>
    /// <param name="others">The names of additional meters to collect, such as those of .NET.</param>
    public static void AddTelemetry(this IServiceCollection services, params string[] others) =>
        services
            .AddOpenTelemetry()
            .WithMetrics(metrics =>
            {
                metrics.AddMeter(["Pipeline.*", .. others]).AddPrometheusExporter(ConfigureExporter);
                ((IDeferredMeterProviderBuilder)metrics).Configure(
                    (provider, builder) =>
                    {
                        var meters = provider.GetRequiredService<IMeterFactory>();
                        builder.AddView(i =>
                            BelongsToAnotherHost(i, meters) ? MetricStreamConfiguration.Drop : AddTotalSuffix(i)
                        );
                    }
                );
            });

    /// <summary>Detects another host's instrument. Meter listeners receive all instruments in the process.</summary>
    static bool BelongsToAnotherHost(Instrument instrument, IMeterFactory hostFactory) =>
        instrument.Meter.Scope is IMeterFactory factory && factory != hostFactory;

    /// <summary>
    /// Exports traces, metrics and logs over OTLP if <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> is set. Otherwise tracing is
    /// disabled and has no overhead.
    /// </summary>
    /// <param name="sendsTraces">False for a process's second host, because spans are collected per process.</param>
    public static void AddOtlp(this IServiceCollection services, string name, string version, bool sendsTraces = true)
    {
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable(OtlpEndpointVariable)))
            return;
        var telemetry = services
            .AddOpenTelemetry()
            .ConfigureResource(r => r.AddService(name, "pipeline", version))
            .WithMetrics(metrics => metrics.AddOtlpExporter())
            .WithLogging(logs => logs.AddOtlpExporter());
        services.AddSingleton<IStartupFilter, RequestTraces>();
        if (sendsTraces)
            telemetry.WithTracing(traces =>
                traces
                    .AddSource(Traces.SourceName, RequestTraces.SourceName, "Npgsql")
                    .SetSampler(Traces.CreateSampler())
                    .AddOtlpExporter()
            );
    }

    /// <summary>
    /// Exports each metric under its instrument's name, without a unit suffix or scope labels. Dashboards and alerts
    /// depend on these names.
    /// </summary>
    static void ConfigureExporter(PrometheusAspNetCoreOptions options)
    {
        options.TranslationStrategy = PrometheusAspNetCoreTranslationStrategy.UnderscoreEscapingWithoutSuffixes;
        (options.ScopeInfoEnabled, options.TargetInfoEnabled) = (false, false);
        options.ScrapeResponseCacheDurationMilliseconds = 0;
    }

    static MetricStreamConfiguration? AddTotalSuffix(Instrument instrument)
    {
        var isCounter =
            instrument.GetType().Name.StartsWith("Counter", StringComparison.Ordinal)
            || instrument.GetType().Name.StartsWith("ObservableCounter", StringComparison.Ordinal);
        return isCounter && !instrument.Name.EndsWith("_total", StringComparison.Ordinal)
            ? new MetricStreamConfiguration { Name = instrument.Name + "_total" }
            : null;
    }

    /// <summary>Maps <c>/metrics</c> and <c>/api/v1/metrics</c>.</summary>
    public static void MapMetrics(this IEndpointRouteBuilder app)
    {
        foreach (var path in (string[])["/metrics", "/api/v1/metrics"])
            app.MapPrometheusScrapingEndpoint(path)
                .Needs(Scope.Metrics, forAllTenants: true)
                .Add(endpoint =>
                {
                    var handler = endpoint.RequestDelegate!;
                    endpoint.RequestDelegate = context =>
                    {
                        context.Request.Headers.Accept = TextFormat;
                        return handler(context);
                    };
                });
    }
}
