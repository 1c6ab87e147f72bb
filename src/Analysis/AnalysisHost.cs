using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.EventInputs;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Python;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Previews;
using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Settings;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Queries;

namespace Pipeline.Analysis;

/// <summary>The memory budget that float64 bodies and gRPC messages share.</summary>
sealed class BinaryBodyBudget(AnalysisSettings settings) : InFlightBytes(settings.InFlightBytesMax);

/// <summary>Registers the analysis engine for the roles <c>engine</c> and <c>analysis</c>.</summary>
static class AnalysisHost
{
    const int BlockBytes = 64 * 1024;

    /// <summary>The HTTP/2 flow control window. Kestrel's default, 768 KiB, stalls an 8 MB upload ten times.</summary>
    const int WindowBytes = 2 * 1024 * 1024;

    /// <summary>Registers the settings, unless another role has already done so.</summary>
    public static void AddAnalysisSettings(this IServiceCollection services)
    {
        if (!services.Any(s => s.ServiceType == typeof(AnalysisSettings)))
            services.AddArea<AnalysisSettings>(AnalysisSettings.Section);
    }

    public static void AddEngine(this IServiceCollection services)
    {
        services.AddAnalysisSettings();
        services.AddSingleton<PythonOptions>(p => p.GetRequiredService<AnalysisSettings>());
        services.AddSingleton<PythonEngine>().AddHostedService(p => p.GetRequiredService<PythonEngine>());
        services.AddSingleton<AlgorithmRegistry>().AddSingleton<AlgorithmRunner>();
        services.AddSingleton<TransformRunner>();
        services.AddSingleton<ResultCache>().AddSingleton<SharedCache>().AddSingleton<TieredResultCache>();
        services.TryAddSingleton<CachedResults>();
        services
            .AddSingleton<MetricsReader>()
            .AddSingleton<MemberReader>()
            .AddSingleton<DurationReader>()
            .AddSingleton<EventQueryReader>()
            .AddSingleton<StoredQueries>()
            .AddSingleton<EventQueryInputs>()
            .AddSingleton<StoredInputs>()
            .TryAddSingleton<StoredReadFaults>();
        services.AddSingleton<AnalysisMetrics>();
        services
            .AddSingleton<AnalysisEngine>()
            .AddSingleton<IAnalysisEngine>(p => p.GetRequiredService<AnalysisEngine>());
        services.AddSingleton<PreviewRunner>().AddSingleton<SchedulePreview>().AddSingleton<DraftPreview>();
        services.AddScheduleJudges();
        services.AddSingleton<JsonBodyReader>().AddSingleton<BinaryBodyBudget>().AddSingleton<Float64BodyReader>();
    }

    /// <summary>Tunes Kestrel for request bodies of several megabytes.</summary>
    public static void ConfigureForLargeBodies(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(new LargeBlocks(BlockBytes));
        builder.WebHost.ConfigureKestrel(kestrel =>
            (kestrel.Limits.Http2.InitialConnectionWindowSize, kestrel.Limits.Http2.InitialStreamWindowSize) = (
                WindowBytes,
                WindowBytes
            )
        );
    }
}
