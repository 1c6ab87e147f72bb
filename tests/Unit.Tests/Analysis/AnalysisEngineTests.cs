using System.Text;
using System.Text.Json;
using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;
using static Pipeline.Helpers.Algorithms.NativeEngine;

namespace Pipeline.Unit.Tests.Analysis;

/// <summary>
/// Runs JSON requests through the engine with its native algorithms. The Python algorithms have their own tests.
/// </summary>
public sealed class AnalysisEngineTests
{
    readonly AnalysisSettings _settings = new() { CacheFrom = TimeSpan.Zero };

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    Task<AnalysisOutcome> RunAsync(string json) =>
        NativeEngine.New(_settings, out _).ExecuteAsync(Request(json), Cancellation);

    [Theory]
    [InlineData("sum", "{}", "[1,2,3,4]", """{"value":10,"n":4}""")]
    [InlineData("mean", "{}", "[1,2,3,4]", """{"value":2.5,"n":4}""")]
    [InlineData("variance", "{}", "[1,2,3,4,5]", """{"value":2.5,"n":5}""")]
    [InlineData("variance", """{"ddof":0}""", "[1,2,3,4,5]", """{"value":2,"n":5}""")]
    [InlineData("std", """{"ddof":0}""", "[2,4,4,4,5,5,7,9]", """{"value":2,"n":8}""")]
    [InlineData("min", "{}", "[3,1,2]", """{"value":1,"n":3}""")]
    [InlineData("max", "{}", "[3,1,2]", """{"value":3,"n":3}""")]
    [InlineData("skewness", "{}", "[1,1,1]", """{"value":null,"n":3}""")]
    [InlineData("kurtosis", "{}", "[1,2]", """{"value":-2,"n":2}""")]
    [InlineData("median", "{}", "[5,1,3,2]", """{"value":2.5,"n":4}""")]
    [InlineData("mean", """{"nan":"omit"}""", "[1,null,3]", """{"value":2,"n":2}""")]
    [InlineData("mean", """{"nan":"propagate"}""", "[1,null,3]", """{"value":null,"n":3}""")]
    [InlineData("mad", "{}", "[1,1,2,2,4,6,9]", """{"value":1,"n":7}""")]
    [InlineData("iqr", "{}", "[1,2,3,4,5]", """{"value":2,"n":5}""")]
    [InlineData("percentile", """{"q":90}""", "[1,2,3,4,5,6,7,8,9,10,11]", """{"value":10,"n":11}""")]
    [InlineData("percentile", """{"q":50,"method":"R-1"}""", "[1,2,3,4]", """{"value":2,"n":4}""")]
    [InlineData("percentiles", """{"q":[0,50,100]}""", "[1,2,3]", """{"q":[0,50,100],"values":[1,2,3],"n":3}""")]
    [InlineData("histogram", """{"bins":2}""", "[0,1,2,3,4]", """{"counts":[2,3],"edges":[0,2,4],"n":5}""")]
    [InlineData("histogram", """{"bins":2,"range":[0,2]}""", "[0,1,2,3]", """{"counts":[1,2],"edges":[0,1,2],"n":3}""")]
    [InlineData("autocorrelation", """{"lags":2}""", "[1,2,3,4]", """{"values":[0.25,-0.3],"lags":2,"n":4}""")]
    [InlineData("ewma", """{"alpha":0.5,"adjust":false}""", "[1,3,5]", """{"values":[1,2,3.5],"n":3}""")]
    [InlineData("ewma", """{"span":3,"adjust":false}""", "[1,3,5]", """{"values":[1,2,3.5],"n":3}""")]
    [InlineData("rolling", """{"window":2}""", "[1,3,5]", """{"values":[2,4],"window":2,"n":3}""")]
    [InlineData(
        "rolling",
        """{"window":3,"statistic":"median"}""",
        "[1,9,5,2]",
        """{"values":[5,5],"window":3,"n":4}"""
    )]
    [InlineData("correlation", "{}", "[1,2,3,4]", """{"value":0.25,"lag":1,"n":4}""")]
    [InlineData(
        "anomalies",
        """{"method":"iqr"}""",
        "[1,2,3,4,5,100]",
        """{"indexes":[5],"values":[100],"scores":[38.1],"low":-1.5,"high":8.5,"n":6}"""
    )]
    [InlineData("threshold", """{"min":2,"max":4}""", "[1,2,4,5]", """{"anomalies":[0,3],"low":2,"high":4,"n":4}""")]
    [InlineData("threshold", """{"min":2,"max":2}""", "[1,2,3]", """{"anomalies":[0,2],"low":2,"high":2,"n":3}""")]
    [InlineData("threshold", """{"min":2}""", "[null,9,null,1]", """{"anomalies":[3],"low":2,"high":null,"n":2}""")]
    [InlineData("threshold", """{"max":0}""", "[-1,0,1]", """{"anomalies":[2],"low":null,"high":0,"n":3}""")]
    [InlineData("threshold", """{"min":2}""", "[null,null]", """{"anomalies":[],"low":2,"high":null,"n":0}""")]
    [InlineData("threshold", """{"min":2}""", "[]", """{"anomalies":[],"low":2,"high":null,"n":0}""")]
    public async Task A_native_algorithm_returns_the_expected_result(
        string algorithm,
        string parameters,
        string values,
        string result
    )
    {
        var outcome = await RunAsync(
            $$$"""{"algorithm":"{{{algorithm}}}","parameters":{{{parameters}}},"input":{"values":{{{values}}}}}"""
        );
        Assert.Null(outcome.Fault);
        Assert.Equal(result, Encoding.UTF8.GetString(outcome.Result.Span));
        Assert.Equal(
            ("native", algorithm is "correlation" or "autocorrelation" or "rolling" ? "1.1" : "1.0"),
            (outcome.Metadata!.Engine, outcome.Metadata.AlgorithmVersion)
        );
    }

    [Theory]
    [InlineData(
        """{"algorithm":"correlation","input":{"columns":{"x":[0,0,2,2],"y":[1,1,5,5]}}}""",
        """{"value":1,"standard_error":0,"t":null,"p":0,"low":1,"high":1,"n":4}"""
    )]
    [InlineData(
        """{"algorithm":"correlation","input":{"columns":{"x":[1,2,3],"y":[2,4,6],"z":[3,2,1]}}}""",
        """{"columns":["x","y","z"],"matrix":[[1,1,-1],[1,1,-1],[-1,-1,1]],"n":3}"""
    )]
    [InlineData(
        """{"algorithm":"linear_regression","input":{"columns":{"x":[1,2,3],"y":[3,5,7]}}}""",
        """{"coefficients":[{"name":"intercept","estimate":1,"standard_error":0,"t":null,"p":null,"low":1,"high":1},{"name":"x","estimate":2,"standard_error":0,"t":null,"p":null,"low":2,"high":2}],"r_squared":1,"adjusted_r_squared":1,"residual_deviation":0,"degrees_of_freedom":1,"n":3}"""
    )]
    [InlineData(
        """{"algorithm":"linear_regression","parameters":{"intercept":false},"input":{"values":[0,2,4]}}""",
        """{"coefficients":[{"name":"index","estimate":2,"standard_error":0,"t":null,"p":null,"low":2,"high":2}],"r_squared":1,"adjusted_r_squared":1,"residual_deviation":0,"degrees_of_freedom":2,"n":3}"""
    )]
    [InlineData("""{"algorithm":"mean","input":{"f64le":"AAAAAAAA8D8AAAAAAAAIQA=="}}""", """{"value":2,"n":2}""")]
    [InlineData(
        """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1,2],[3,4]],"matrix_b":[[5,6],[7,8]]},"timeout_seconds":30}""",
        """{"matrix":[[19,22],[43,50]],"rows":2,"columns":2}"""
    )]
    public async Task Columns_raw_floats_and_matrices_give_the_expected_result(string request, string result)
    {
        var outcome = await RunAsync(request);
        Assert.Null(outcome.Fault);
        AssertClose(JsonDocument.Parse(result).RootElement, JsonDocument.Parse(outcome.Result).RootElement);
    }

    /// <summary>Asserts that two JSON values are equal, except for rounding errors in numbers.</summary>
    static void AssertClose(JsonElement expected, JsonElement actual)
    {
        Assert.Equal(expected.ValueKind, actual.ValueKind);
        switch (expected.ValueKind)
        {
            case JsonValueKind.Object:
                Assert.Equal(
                    expected.EnumerateObject().Select(f => f.Name),
                    actual.EnumerateObject().Select(f => f.Name)
                );
                foreach (var (one, other) in expected.EnumerateObject().Zip(actual.EnumerateObject()))
                    AssertClose(one.Value, other.Value);
                break;
            case JsonValueKind.Array:
                Assert.Equal(expected.GetArrayLength(), actual.GetArrayLength());
                foreach (var (one, other) in expected.EnumerateArray().Zip(actual.EnumerateArray()))
                    AssertClose(one, other);
                break;
            case JsonValueKind.Number:
                Assert.Equal(expected.GetDouble(), actual.GetDouble(), 1e-14);
                break;
            default:
                Assert.Equal(expected.ToString(), actual.ToString());
                break;
        }
    }

    [Fact]
    public async Task A_cached_result_is_reused_regardless_of_parameter_order_until_it_is_purged()
    {
        var engine = NativeEngine.New(_settings, out var cache);
        var first = await engine.ExecuteAsync(
            Request("""{"algorithm":"std","parameters":{"ddof":0,"nan":"omit"},"input":{"values":[1,2]}}"""),
            Cancellation
        );
        var again = await engine.ExecuteAsync(
            Request("""{"algorithm":"std","parameters":{"nan":"omit", "ddof":0},"input":{"values":[1,2]}}"""),
            Cancellation
        );
        var other = await engine.ExecuteAsync(
            Request("""{"algorithm":"std","parameters":{"nan":"omit","ddof":0},"input":{"values":[1,3]}}"""),
            Cancellation
        );
        Assert.Equal(
            (false, true, false),
            (first.Metadata!.IsCached, again.Metadata!.IsCached, other.Metadata!.IsCached)
        );
        Assert.Equal(first.Result.ToArray(), again.Result.ToArray());
        Assert.Equal((2, 1L, 2L), (cache.Statistics.Entries, cache.Statistics.Hits, cache.Statistics.Misses));
        Assert.Equal((0, 2), (cache.Purge("mean"), cache.Statistics.Entries));
        Assert.Equal((2, 0, 0L), (cache.Purge("std"), cache.Statistics.Entries, cache.Statistics.Bytes));
        Assert.Equal(0, cache.Purge(null));
        Assert.False(
            (
                await engine.ExecuteAsync(
                    Request("""{"algorithm":"std","parameters":{"ddof":0,"nan":"omit"},"input":{"values":[1,2]}}"""),
                    Cancellation
                )
            )
                .Metadata!
                .IsCached
        );
    }

    [Fact]
    public async Task Values_and_a_column_named_values_have_separate_cache_entries()
    {
        var engine = NativeEngine.New(_settings, out var cache);
        await engine.ExecuteAsync(Request("""{"algorithm":"mean","input":{"values":[1,2]}}"""), Cancellation);
        Assert.False(
            (
                await engine.ExecuteAsync(
                    Request("""{"algorithm":"mean","input":{"columns":{"values":[1,2]}}}"""),
                    Cancellation
                )
            )
                .Metadata!
                .IsCached
        );
        Assert.Equal(2, cache.Statistics.Entries);
    }

    [Fact]
    public async Task A_correlation_matrix_with_too_many_columns_is_rejected()
    {
        var columns = string.Join(',', Enumerable.Range(0, 1001).Select(i => $"\"c{i}\":[1,2]"));
        Assert.Equal(
            "too_large",
            (await RunAsync("""{"algorithm":"correlation","input":{"columns":{""" + columns + "}}}")).Fault!.Code
        );
    }

    [Fact]
    public async Task Cached_results_are_evicted_by_age_and_by_size()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        _settings.CacheBytesMax = 1500;
        var engine = NativeEngine.New(_settings, out var cache, clock);
        Task<AnalysisOutcome> RunAsync(int value) =>
            engine.ExecuteAsync(Request($$$"""{"algorithm":"mean","input":{"values":[{{{value}}}]}}"""), Cancellation);
        for (var i = 0; i < 20; i++)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            await RunAsync(i);
            Assert.True(cache.Statistics.Bytes <= _settings.CacheBytesMax);
        }
        // A full cache makes room in the background.
        await Until.TrueAsync("the newest result is cached", TimeSpan.FromSeconds(60), async () =>
            (await RunAsync(19)).Metadata!.IsCached
        );
        Assert.NotEqual(0, cache.Statistics.Evicted);
        Assert.False((await RunAsync(0)).Metadata!.IsCached);
        clock.Advance(_settings.CacheFor);
        Assert.False((await RunAsync(19)).Metadata!.IsCached);
    }

    [Fact]
    public async Task An_error_is_not_cached()
    {
        var engine = NativeEngine.New(_settings, out var cache);
        await engine.ExecuteAsync(Request("""{"algorithm":"mean","input":{"values":[]}}"""), Cancellation);
        Assert.Equal(0, cache.Statistics.Entries);
    }

    [Fact]
    public async Task A_slow_request_times_out_and_its_slot_is_freed_when_the_kernel_finishes()
    {
        _settings.MaxConcurrent = 1;
        var engine = NativeEngine.New(_settings, out _);
        var (values, series) = (new double[2_000_000], new Random(1));
        for (var i = 0; i < values.Length; i++)
            values[i] = series.NextDouble();
        var parameters = JsonDocument.Parse("""{"window":100000,"statistic":"median"}""").RootElement;
        var slow = new AnalysisRequest(
            null,
            "rolling",
            parameters,
            AnalysisPriority.Normal,
            new ValuesInput(values),
            new AnalysisOptions(TimeoutMs: 50)
        );
        Assert.Equal("timeout", (await engine.ExecuteAsync(slow, Cancellation)).Fault!.Code);
        // The kernel checks its cancellation token only between chunks, and keeps its slot until then.
        await Until.TrueAsync("the kernel has finished", TimeSpan.FromSeconds(60), async () =>
        {
            var next = await engine.ExecuteAsync(
                Request("""{"algorithm":"mean","input":{"values":[1]}}"""),
                Cancellation
            );
            Assert.True(next.Fault is null or { Code: "overloaded" });
            return next.Fault is null;
        });
        Assert.Equal(0, engine.Running);
    }

    [Fact]
    public async Task A_cancelled_request_returns_the_cancelled_error()
    {
        using var cancellation = new CancellationTokenSource();
        await cancellation.CancelAsync();
        Assert.Equal(
            "cancelled",
            (
                await NativeEngine
                    .New(_settings, out _)
                    .ExecuteAsync(Request("""{"algorithm":"mean","input":{"values":[1]}}"""), cancellation.Token)
            )
                .Fault!
                .Code
        );
    }

    [Fact]
    public void Every_native_algorithm_has_a_summary_and_described_parameters()
    {
        var algorithms = NativeEngine.New(_settings, out _).Algorithms;
        string[] expected =
        [
            "mean",
            "median",
            "std",
            "variance",
            "percentile",
            "percentiles",
            "correlation",
            "summary",
            "min",
            "max",
            "sum",
            "skewness",
            "kurtosis",
            "mad",
            "iqr",
            "histogram",
            "autocorrelation",
            "ewma",
            "rolling",
            "linear_regression",
            "anomalies",
            "threshold",
            "matrix_multiply",
            "krippendorff_alpha",
            "majority_vote",
            "dawid_skene",
            "iou_matching",
        ];
        Assert.Equal(expected.Order(StringComparer.Ordinal), algorithms.Select(a => a.Name));
        Assert.All(algorithms, a =>
        {
            Assert.EndsWith(".", a.Summary, StringComparison.Ordinal);
            Assert.Equal("object", a.Parameters.GetProperty("type").GetString());
            Assert.All(a.Parameters.GetProperty("properties").EnumerateObject(), p =>
                Assert.NotEmpty(p.Value.GetProperty("description").GetString()!)
            );
        });
    }

    [Fact]
    public async Task A_Python_only_algorithm_is_unknown_while_Python_is_off_and_the_error_names_the_setting()
    {
        var outcome = await RunAsync("""{"algorithm":"kmeans","input":{"values":[1,2]}}""");
        Assert.Equal("unknown_algorithm", outcome.Fault!.Code);
        Assert.Contains("Pipeline:Analysis:Python is off", outcome.Fault.Message, StringComparison.Ordinal);
    }
}
