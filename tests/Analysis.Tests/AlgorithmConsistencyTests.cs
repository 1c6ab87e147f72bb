using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;
using Pipeline.Analysis.Tests.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;

namespace Pipeline.Analysis.Tests;

/// <summary>A method or field with the same name has the same meaning in every algorithm and engine.</summary>
[Collection(PythonFolder.Collection)]
public sealed class AlgorithmConsistencyTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// Uses few distinct values, so that ties, zero interquartile ranges and equal halves are common.
    /// </summary>
    static IEnumerable<double[]> Series(Random random)
    {
        yield return [5, 5, 5, 6];
        yield return [5, 5, 5, 5, 5, 5, 5, 5, 5, 6];
        yield return [7];
        yield return [1, 2];
        // One value is exactly 1.5 interquartile ranges beyond the quartile, which is still inside the fence.
        yield return [1, 2, 3, 4, 5, 6, 7, 13, 14];
        for (var i = 0; i < 60; i++)
            yield return
            [
                .. Enumerable
                    .Range(0, random.Next(3, 60))
                    .Select(_ => random.Next(4) == 0 ? random.Next(-40, 41) : random.Next(0, 6) / 2.0),
            ];
    }

    [Theory]
    [InlineData("zscore")]
    [InlineData("mad")]
    [InlineData("iqr")]
    public async Task A_rule_finds_the_same_anomalies_natively_and_in_Python(string method)
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var engine = Engine(await folder.StartOrSkipAsync(o => o.PythonAlgorithms = ""));
        var (random, found) = (CurrentTest.NewRandom(), 0);
        foreach (var x in Series(random).Where(x => method != "zscore" || x.Length > 1))
        {
            var parameters = JsonElement.Parse($$"""{"method":"{{method}}"}""");
            var native = await ResultAsync(engine, "anomalies", x, parameters);
            var python = await ResultAsync(engine, "anomaly_detection", x, parameters);
            var (ours, theirs) = (Numbers(native, "indexes"), Numbers(python, "anomalies"));
            Assert.True(
                ours.SequenceEqual(theirs),
                $"{method} of [{string.Join(", ", x)}]: {string.Join(", ", ours)} natively, {string.Join(", ", theirs)} in Python"
            );
            var scores = Numbers(python, "scores");
            foreach (var (index, score) in ours.Zip(Numbers(native, "scores")))
                Assert.Equal(scores[(int)index], Math.Abs(score), 1e-9 * Math.Abs(score));
            Assert.Equal(
                (x.Length, x.Length),
                (native.GetProperty("n").GetInt32(), python.GetProperty("n").GetInt32())
            );
            found += ours.Length;
        }
        Assert.True(found > 10, $"only {found} anomalies");
    }

    /// <summary>The parameters that some algorithms require.</summary>
    static readonly Dictionary<string, string> RequiredParameters = new()
    {
        ["kmeans"] = """{"k":2}""",
        ["ewma"] = """{"span":3}""",
        ["rolling"] = """{"window":2}""",
    };

    [Fact]
    public async Task Every_algorithm_returns_the_same_error_for_empty_input()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var engine = Engine(await folder.StartOrSkipAsync(o => o.PythonAlgorithms = ""));
        var requests = 0;
        // threshold accepts empty input, which AnalysisEngineTests checks.
        foreach (var algorithm in engine.Algorithms.Where(a => a.Reads.Length > 0 && a.Name != "threshold"))
        foreach (var input in Empty(algorithm.Reads))
        foreach (var native in (bool[])[true, false])
        {
            var parameters = RequiredParameters.TryGetValue(algorithm.Name, out var json)
                ? JsonElement.Parse(json)
                : (JsonElement?)null;
            var outcome = await engine.ExecuteAsync(
                new AnalysisRequest(
                    null,
                    algorithm.Name,
                    parameters,
                    AnalysisPriority.Normal,
                    input,
                    new AnalysisOptions(PreferNative: native)
                ),
                Cancellation
            );
            Assert.Equal(
                (algorithm.Name, AnalysisFaultCode.TooFewValues, "There are no values."),
                (algorithm.Name, outcome.Fault?.Reason, outcome.Fault?.Message)
            );
            requests++;
        }
        Assert.True(requests > 50, $"only {requests} requests were made");
    }

    /// <summary>Returns an empty input of each kind that the algorithm accepts.</summary>
    static IEnumerable<AnalysisInput> Empty(string[] reads)
    {
        if (reads.Contains("values"))
            yield return new ValuesInput(Array.Empty<double>());
        if (reads.Contains("columns"))
            yield return new ColumnsInput(["x"], [Array.Empty<double>()]);
        if (reads.Contains("texts"))
            yield return new TextsInput([]);
    }

    [Fact]
    public async Task N_is_the_number_of_values_that_were_used()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var engine = Engine(folder.Begin(o => o.Python = PythonUse.Off));
        double[] x = [1, double.NaN, 3, 8];
        foreach (
            var (algorithm, parameters) in ((string, string)[])
                [
                    ("mean", ""),
                    ("sum", ""),
                    ("variance", ""),
                    ("min", ""),
                    ("median", ""),
                    ("mad", ""),
                    ("iqr", ""),
                    ("percentile", ""),
                    ("percentiles", ""),
                    ("anomalies", ""),
                    ("histogram", ""),
                    ("autocorrelation", ""),
                    ("correlation", ""),
                    ("ewma", ""","span":3"""),
                    ("rolling", ""","window":2"""),
                ]
        )
        {
            var result = await ResultAsync(
                engine,
                algorithm,
                x,
                JsonElement.Parse($$"""{"nan":"omit"{{parameters}}}""")
            );
            Assert.Equal((algorithm, 3), (algorithm, result.GetProperty("n").GetInt32()));
        }
        Assert.Equal(
            2,
            (await ResultAsync(engine, "histogram", x, JsonElement.Parse("""{"nan":"omit","range":[0,5]}""")))
                .GetProperty("n")
                .GetInt32()
        );
        Assert.Equal(
            4,
            (await ResultAsync(engine, "mean", x, JsonElement.Parse("""{"nan":"propagate"}""")))
                .GetProperty("n")
                .GetInt32()
        );
        var pairs = new ColumnsInput(["a", "b"], [x, (double[])[2, 5, double.NaN, 7]]);
        var outcome = await engine.ExecuteAsync(
            new AnalysisRequest(
                null,
                "correlation",
                JsonElement.Parse("""{"nan":"omit"}"""),
                AnalysisPriority.Normal,
                pairs,
                AnalysisOptions.Default
            ),
            Cancellation
        );
        Assert.Equal(2, JsonElement.Parse(outcome.Result.Span).GetProperty("n").GetInt32());
    }

    static AnalysisEngine Engine(PythonEngine python)
    {
        var settings = new AnalysisSettings { CacheBytesMax = 0 };
        return Engines.New(settings, python);
    }

    static async Task<JsonElement> ResultAsync(
        AnalysisEngine engine,
        string algorithm,
        double[] x,
        JsonElement parameters
    )
    {
        var outcome = await engine.ExecuteAsync(
            new AnalysisRequest(
                null,
                algorithm,
                parameters,
                AnalysisPriority.Normal,
                new ValuesInput(x),
                AnalysisOptions.Default
            ),
            Cancellation
        );
        Assert.True(outcome.Fault is null, $"{algorithm} of [{string.Join(", ", x)}]: {outcome.Fault?.Message}");
        return JsonElement.Parse(outcome.Result.Span);
    }

    /// <summary>A null is infinite.</summary>
    static double[] Numbers(JsonElement result, string name) =>
        [
            .. result
                .GetProperty(name)
                .EnumerateArray()
                .Select(v => v.ValueKind == JsonValueKind.Null ? double.PositiveInfinity : v.GetDouble()),
        ];
}
