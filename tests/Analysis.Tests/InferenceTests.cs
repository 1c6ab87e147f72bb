using System.Text.Json;
using Pipeline.Analysis.Tests.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;

namespace Pipeline.Analysis.Tests;

/// <summary>Compares native standard errors, p-values and confidence intervals with scipy and statsmodels.</summary>
[Collection(PythonFolder.Collection)]
public sealed class InferenceTests
{
    /// <summary>Relative, also for p-values such as 1e-200. scipy's own t quantiles have about eight digits.</summary>
    const double Tolerance = 1e-7;

    const string Reference = """
        import numpy as np
        import statsmodels.api as sm
        from scipy import stats
        from pipeline_algorithms import algorithm

        @algorithm(version="1", parameters={"confidence": {"type": "number"}})
        def reference(given, params):
            "What scipy and statsmodels compute. The last column is y."
            points, level = given.matrix()[1], params["confidence"]
            x, y = points[:, :-1], points[:, -1]
            fit = sm.OLS(y, sm.add_constant(x)).fit()
            coefficients = [
                {"standard_error": e, "t": t, "p": p, "low": low, "high": high}
                for e, t, p, (low, high) in zip(fit.bse, fit.tvalues, fit.pvalues, fit.conf_int(1 - level))
            ]
            result = {"ols": {"coefficients": coefficients, "adjusted_r_squared": fit.rsquared_adj}}
            if x.shape[1] == 1:
                line, r = stats.linregress(x[:, 0], y), stats.pearsonr(x[:, 0], y)
                low, high = r.confidence_interval(level)
                result["pearsonr"] = {"value": r.statistic, "p": r.pvalue, "low": low, "high": high}
                result["linregress"] = {
                    "coefficients": [
                        {"standard_error": line.intercept_stderr},
                        {"standard_error": line.stderr, "p": line.pvalue},
                    ]
                }
            return result
        """;

    readonly AnalysisEngine _native = NativeEngine.New(new AnalysisSettings { CacheBytesMax = 0 }, out _);

    [Fact]
    public async Task Regression_and_correlation_agree_with_scipy_and_statsmodels()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("reference.py", Reference);
        var python = Engines.New(new AnalysisSettings { CacheBytesMax = 0 }, await folder.StartOrSkipAsync());
        var (random, smallestP) = (new Random(20261226), 1.0);
        (int Rows, int Regressors, double Slope, double Confidence)[] cases =
        [
            (3, 1, 1, 0.95),
            (3, 1, 1, 0.9999),
            (4, 1, -1, 0.9),
            (12, 1, 0.3, 0.5),
            (30, 1, 0, 0.99),
            (200, 1, 10, 0.95),
            (100_000, 1, 0.001, 0.95),
            (100_000, 1, 0.05, 0.95),
            (6, 3, 2, 0.95),
            (500, 5, 1, 0.999),
        ];
        foreach (var (rows, regressors, slope, confidence) in cases)
        {
            double[] Noise() => [.. Enumerable.Range(0, rows).Select(_ => random.NextDouble())];
            var x = Enumerable.Range(0, regressors).Select(_ => Noise()).ToList();
            double[][] columns = [.. x, [.. Noise().Select((noise, i) => 2 + (slope * x.Sum(c => c[i])) + noise)]];
            var parameters = JsonSerializer.Serialize(new { confidence });
            var expected = await RunAsync(python, "reference", parameters, columns);
            var regression = await RunAsync(_native, "linear_regression", parameters, columns);
            AssertContains(expected.GetProperty("ols"), regression, $"{rows} rows, ols");
            if (regressors > 1)
                continue;
            var correlation = await RunAsync(_native, "correlation", parameters, columns);
            AssertContains(expected.GetProperty("linregress"), regression, $"{rows} rows, linregress");
            AssertContains(expected.GetProperty("pearsonr"), correlation, $"{rows} rows, pearsonr");
            var t = regression.GetProperty("coefficients")[1].GetProperty("t");
            AssertContains(t, correlation.GetProperty("t"), $"{rows} rows, t");
            smallestP = Math.Min(smallestP, correlation.GetProperty("p").GetDouble());
        }
        Assert.InRange(smallestP, double.Epsilon, 1e-100);
    }

    /// <summary>In order: standard_error, t, p, low and high, of the correlation or of the slope.</summary>
    [Theory]
    [InlineData("correlation", new[] { 1.0, 2 }, new[] { 5.0, 3 }, "null null 1 -1 1")]
    [InlineData("correlation", new[] { 0.0, 0, 2, 2 }, new[] { 1.0, 1, 5, 5 }, "0 null 0 1 1")]
    [InlineData("correlation", new[] { 1.0, 2, 3, 4 }, new[] { 7.0, 7, 7, 7 }, "null null null null null")]
    [InlineData("linear_regression", new[] { 1.0, 2 }, new[] { 5.0, 3 }, "null null null null null")]
    [InlineData("linear_regression", new[] { 1.0, 2, 3 }, new[] { 3.0, 5, 7 }, "0 null null 2 2")]
    [InlineData("linear_regression", new[] { 1.0, 2, 4 }, new[] { 3.0, 3, 3 }, "0 null null 0 0")]
    public async Task Two_points_a_perfect_fit_and_constant_input_give_the_limit_or_null(
        string algorithm,
        double[] x,
        double[] y,
        string expected
    )
    {
        var result = await RunAsync(_native, algorithm, "{}", x, y);
        var estimate = result.TryGetProperty("coefficients", out var all) ? all[1] : result;
        string[] fields = ["standard_error", "t", "p", "low", "high"];
        Assert.Equal(expected, string.Join(' ', fields.Select(f => Rounded(estimate.GetProperty(f)))));

        // Adding zero turns -0 into 0.
        static string Rounded(JsonElement value) =>
            value.ValueKind == JsonValueKind.Null ? "null" : $"{Math.Round(value.GetDouble(), 12) + 0.0}";
    }

    [Theory]
    [InlineData("correlation")]
    [InlineData("linear_regression")]
    public async Task Omitted_rows_add_no_degrees_of_freedom(string algorithm)
    {
        var complete = await RunAsync(_native, algorithm, "{}", [1, 2, 3, 4, 5], [2, 1, 5, 4, 9]);
        double[] x = [1, double.NaN, 2, 3, 4, 8, 5],
            y = [2, 6, 1, 5, 4, double.NaN, 9];
        Assert.Equal(
            complete.GetRawText(),
            (await RunAsync(_native, algorithm, """{"nan":"omit"}""", x, y)).GetRawText()
        );
        Assert.Contains(
            "\"p\":null",
            (await RunAsync(_native, algorithm, """{"nan":"propagate"}""", x, y)).GetRawText()
        );
    }

    [Theory]
    [InlineData("0", false)]
    [InlineData("1e-300", true)]
    [InlineData("0.9999999999999999", true)]
    [InlineData("1", false)]
    public async Task Confidence_is_any_number_strictly_between_0_and_1(string confidence, bool isValid)
    {
        foreach (var algorithm in (string[])["correlation", "linear_regression"])
        foreach (var rows in (int[])[3, 1000])
        {
            double[] x = [.. Enumerable.Range(0, rows).Select(i => (double)i)];
            var parameters = $$"""{"confidence":{{confidence}}}""";
            var outcome = await ExecuteAsync(_native, algorithm, parameters, [x, [.. x.Select(Math.Sin)]]);
            Assert.Equal(isValid ? null : AnalysisFaultCode.InvalidParameters, outcome.Fault?.Reason);
        }
    }

    static Task<AnalysisOutcome> ExecuteAsync(
        AnalysisEngine engine,
        string algorithm,
        string parameters,
        double[][] columns
    ) =>
        engine.ExecuteAsync(
            new AnalysisRequest(
                null,
                algorithm,
                JsonElement.Parse(parameters),
                AnalysisPriority.Normal,
                new ColumnsInput(
                    [.. columns.Select((_, i) => $"c{i}")],
                    [.. columns.Select(c => (ReadOnlyMemory<double>)c)]
                ),
                AnalysisOptions.Default
            ),
            TestContext.Current.CancellationToken
        );

    static async Task<JsonElement> RunAsync(
        AnalysisEngine engine,
        string algorithm,
        string parameters,
        params double[][] columns
    )
    {
        var outcome = await ExecuteAsync(engine, algorithm, parameters, columns);
        Assert.Null(outcome.Fault);
        return JsonElement.Parse(outcome.Result.Span);
    }

    static void AssertContains(JsonElement expected, JsonElement actual, string path)
    {
        if (expected.ValueKind == JsonValueKind.Object)
            foreach (var field in expected.EnumerateObject())
                AssertContains(field.Value, actual.GetProperty(field.Name), $"{path}/{field.Name}");
        else if (expected.ValueKind == JsonValueKind.Array)
            foreach (var (i, item) in expected.EnumerateArray().Index())
                AssertContains(item, actual[i], $"{path}/{i}");
        else
            Assert.True(
                Math.Abs(expected.GetDouble() - actual.GetDouble()) <= Tolerance * Math.Abs(expected.GetDouble()),
                $"{path}: expected {expected}, but got {actual}"
            );
    }
}
