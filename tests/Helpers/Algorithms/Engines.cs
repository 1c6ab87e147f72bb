using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Python;

namespace Pipeline.Helpers.Algorithms;

/// <summary>Engines without a host: of tests and benchmarks.</summary>
static class Engines
{
    /// <param name="cache">Null for one of its own.</param>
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
