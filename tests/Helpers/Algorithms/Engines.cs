using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Python;

namespace Pipeline.Helpers.Algorithms;

/// <summary>Creates analysis engines without a host, for tests and benchmarks.</summary>
static class Engines
{
    /// <param name="cache">If null, the engine gets a new cache.</param>
    public static AnalysisEngine New(
        AnalysisSettings settings,
        PythonEngine python,
        ResultCache? cache = null,
        TimeProvider? clock = null,
        SharedCache? shared = null
    )
    {
        clock ??= TimeProvider.System;
        return new AnalysisEngine(
            new AlgorithmRegistry(python),
            new AlgorithmRunner(settings, python, clock, NullLogger<AlgorithmRunner>.Instance),
            new TieredResultCache(cache ?? new ResultCache(settings, clock), shared)
        );
    }
}
