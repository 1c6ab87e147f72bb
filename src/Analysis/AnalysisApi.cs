using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Gateway;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Replays;
using Pipeline.Hosting.Settings;

namespace Pipeline.Analysis;

/// <summary>The analysis endpoints that Ingest mounts. The engines run in the processors.</summary>
static class AnalysisApi
{
    public static void AddAnalysisApi(this IServiceCollection services)
    {
        services.AddArea<EngineOptions>(EngineOptions.Section);
        services.AddSingleton<EnginePool>().AddSingleton<CachedResults>().AddJobApi().AddJobReplayApi();
    }
}
