using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Hosting;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Pipeline.Hosting.Access;

namespace Pipeline.Hosting;

public static class TelemetryServices
{
    /// <summary>
    /// The text format that every Prometheus version reads. With OpenMetrics, the label <c>le="1"</c> would become
    /// <c>le="1.0"</c>.
    /// </summary>
    const string TextFormat = "text/plain; version=0.0.4";

    const string OtlpAddress = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>Collects all Pipeline metrics and adds the Prometheus exporter.</summary>
    /// <param name="others">The names of additional meters to collect, such as those of .NET.</param>
    public static void AddTelemetry(this IServiceCollection services, params string[] others) =>
        services
            .AddOpenTelemetry()
            .WithMetrics(metrics =>
            {
                metrics.AddMeter(["Pipeline.*", .. others]).AddPrometheusExporter(AsNamed);
                ((IDeferredMeterProviderBuilder)metrics).Configure(
                    (provider, own) =>
                    {
                        var meters = provider.GetRequiredService<IMeterFactory>();
                        own.AddView(i => OfAnother(i, meters) ? MetricStreamConfiguration.Drop : WithTotal(i));
                    }
                );
            });

    /// <summary>Meter listeners receive every instrument in the process, including those of another host.</summary>
    static bool OfAnother(Instrument instrument, IMeterFactory own) =>
        instrument.Meter.Scope is IMeterFactory factory && factory != own;

    /// <summary>
    /// Exports traces, metrics and logs over OTLP if <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> is set. Otherwise tracing is
    /// disabled and has no overhead.
    /// </summary>
    /// <param name="sendsTraces">
    /// False for the second host in a process, because spans are collected per process.
    /// </param>
    public static void AddOtlp(this IServiceCollection services, string name, string version, bool sendsTraces = true)
    {
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable(OtlpAddress)))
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
                    .SetSampler(Traces.Sampler())
                    .AddOtlpExporter()
            );
    }

    /// <summary>
    /// Exports each metric under its instrument's name, without a unit suffix or scope labels. Dashboards and alerts
    /// depend on these names.
    /// </summary>
    static void AsNamed(PrometheusAspNetCoreOptions options)
    {
        options.TranslationStrategy = PrometheusAspNetCoreTranslationStrategy.UnderscoreEscapingWithoutSuffixes;
        (options.ScopeInfoEnabled, options.TargetInfoEnabled) = (false, false);
        options.ScrapeResponseCacheDurationMilliseconds = 0;
    }

    static MetricStreamConfiguration? WithTotal(Instrument instrument)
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
                    var answer = endpoint.RequestDelegate!;
                    endpoint.RequestDelegate = context =>
                    {
                        context.Request.Headers.Accept = TextFormat;
                        return answer(context);
                    };
                });
    }
}
