using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Helpers.Algorithms;

/// <summary>Creates engines that have only the native algorithms, and requests for them.</summary>
static class NativeEngine
{
    /// <summary>Creates an engine without Python.</summary>
    public static AnalysisEngine New(AnalysisSettings settings, out ResultCache cache, TimeProvider? clock = null)
    {
        cache = new ResultCache(settings, clock ?? TimeProvider.System);
        var python = new PythonEngine(
            new PythonOptions { Python = PythonUse.Off },
            TimeProvider.System,
            NullLogger<PythonEngine>.Instance
        );
        return Engines.New(settings, python, cache, clock);
    }

    /// <summary>Parses a request from the JSON that a client would send.</summary>
    public static AnalysisRequest Request(string json)
    {
        Assert.Null(AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(json), out var request));
        return request!;
    }
}
