using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Native;
using Pipeline.Analysis.Tests.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;

namespace Pipeline.Analysis.Tests;

/// <summary>
/// An algorithm that exists both natively and in Python gives the same results in both. The engine chooses the
/// implementation, and clients shouldn't notice a difference.
/// </summary>
[Collection(PythonFolder.Collection)]
public sealed class ParityTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// The allowed difference, relative to the larger of the two values. Both solvers get well-conditioned problems.
    /// </summary>
    const double Tolerance = 1e-9;

    static readonly JsonElement NoIntercept = JsonElement.Parse("""{"intercept":false}""");

    static IEnumerable<(string Algorithm, AnalysisInput Input, JsonElement? Parameters)> Cases()
    {
        var random = new Random(20261122);
        foreach (var (rows, features) in ((int, int)[])[(3, 1), (30, 2), (500, 5), (5000, 3)])
        {
            var columns = Enumerable
                .Range(0, features)
                .Select(_ => Enumerable.Range(0, rows).Select(_ => (random.NextDouble() * 200) - 100).ToArray())
                .ToList();
            double[] y =
            [
                .. Enumerable
                    .Range(0, rows)
                    .Select(i => 3 + columns.Select((c, k) => (k + 1) * c[i]).Sum() + random.NextDouble()),
            ];
            var input = new ColumnsInput(
                [.. Enumerable.Range(0, features).Select(k => $"x{k}"), "y"],
                [.. columns.Select(c => (ReadOnlyMemory<double>)c), y]
            );
            yield return ("linear_regression", input, null);
            yield return ("linear_regression", input, NoIntercept);
        }
        yield return ("linear_regression", new ValuesInput(new double[] { 2, 4.5, 5, 9, 10.25 }), null);
        // As many points as coefficients, and a target that does not vary.
        yield return ("linear_regression", new ValuesInput(new double[] { 2, 4.5 }), null);
        yield return (
            "linear_regression",
            new ColumnsInput(["x", "y"], [(double[])[1, 2, 4], (double[])[3, 3, 3]]),
            null
        );
    }

    [Fact]
    public async Task Native_and_Python_implementations_give_the_same_results()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var python = await folder.StartOrSkipAsync(o => o.PythonAlgorithms = "");
        Assert.Equal(
            Cases().Select(c => c.Algorithm).Distinct(),
            python.Catalogue.Entries.Keys.Intersect(NativeAlgorithms.ByName.Keys)
        );
        var settings = new AnalysisSettings { CacheBytesMax = 0 };
        var engine = Engines.New(settings, python);
        foreach (var (algorithm, input, parameters) in Cases())
        {
            var results = new List<JsonElement>();
            foreach (var native in (bool[])[true, false])
            {
                var outcome = await engine.ExecuteAsync(
                    new AnalysisRequest(
                        null,
                        algorithm,
                        parameters,
                        AnalysisPriority.Normal,
                        input,
                        new AnalysisOptions(PreferNative: native)
                    ),
                    Cancellation
                );
                Assert.Null(outcome.Fault);
                Assert.Equal(native ? "native" : "python", outcome.Metadata!.Engine);
                results.Add(JsonElement.Parse(outcome.Result.Span));
            }
            AssertAlike(results[0], results[1], algorithm);
        }
    }

    [Fact]
    public async Task Native_and_Python_implementations_reject_invalid_input_with_the_same_error()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var python = await folder.StartOrSkipAsync(o => o.PythonAlgorithms = "");
        var settings = new AnalysisSettings { CacheBytesMax = 0 };
        var engine = Engines.New(settings, python);
        foreach (
            var (input, code) in ((AnalysisInput, AnalysisFaultCode)[])
                [
                    (new ValuesInput(new double[] { 2 }), AnalysisFaultCode.TooFewValues),
                    (new ValuesInput(new[] { 2, double.NaN, 3, 4 }), AnalysisFaultCode.InvalidInput),
                    (
                        new ColumnsInput(["x", "y"], [(double[])[1, 1, 1], (double[])[3, 4, 5]]),
                        AnalysisFaultCode.InvalidInput
                    ),
                    (
                        new ColumnsInput(["x", "y"], [(double[])[1, 2], (double[])[3, 4, 5]]),
                        AnalysisFaultCode.InvalidInput
                    ),
                ]
        )
        {
            var faults = new List<AnalysisFault?>();
            foreach (var native in (bool[])[true, false])
                faults.Add(
                    (
                        await engine.ExecuteAsync(
                            new AnalysisRequest(
                                null,
                                "linear_regression",
                                null,
                                AnalysisPriority.Normal,
                                input,
                                new AnalysisOptions(PreferNative: native)
                            ),
                            Cancellation
                        )
                    ).Fault
                );
            Assert.Equal([code, code], faults.Select(f => f!.Reason));
            if (input is ValuesInput)
                Assert.Equal(faults[0]!.Message, faults[1]!.Message);
        }
    }

    /// <summary>
    /// Asserts that the Python result has every field of the native result, with the same name and value.
    /// </summary>
    static void AssertAlike(JsonElement native, JsonElement python, string path)
    {
        switch (native.ValueKind)
        {
            case JsonValueKind.Object:
                // After a perfect fit, t and p are ratios of rounding errors. InferenceTests checks the native ones.
                var isPerfect =
                    native.TryGetProperty("standard_error", out var error)
                    && error.ValueKind == JsonValueKind.Number
                    && error.GetDouble() < Tolerance;
                foreach (var field in native.EnumerateObject().Where(f => !(isPerfect && f.Name is "t" or "p")))
                {
                    Assert.True(
                        python.TryGetProperty(field.Name, out var other),
                        $"{path}/{field.Name} is missing from the Python result"
                    );
                    AssertAlike(field.Value, other, $"{path}/{field.Name}");
                }
                break;
            case JsonValueKind.Array:
                Assert.Equal((path, native.GetArrayLength()), (path, python.GetArrayLength()));
                foreach (
                    var (a, b, i) in native
                        .EnumerateArray()
                        .Zip(python.EnumerateArray())
                        .Select((pair, i) => (pair.First, pair.Second, i))
                )
                    AssertAlike(a, b, $"{path}/{i}");
                break;
            case JsonValueKind.Number:
                double ours = native.GetDouble(),
                    theirs = python.GetDouble();
                Assert.True(
                    Math.Abs(ours - theirs) <= Tolerance * Math.Max(1, Math.Max(Math.Abs(ours), Math.Abs(theirs))),
                    $"{path}: {ours:R} natively, {theirs:R} in Python"
                );
                break;
            default:
                Assert.Equal((path, native.ToString()), (path, python.ToString()));
                break;
        }
    }
}
