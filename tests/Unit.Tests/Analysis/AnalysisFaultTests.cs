using Pipeline.Analysis;
using Pipeline.Helpers.Algorithms;
using static Pipeline.Helpers.Algorithms.NativeEngine;

namespace Pipeline.Unit.Tests.Analysis;

/// <summary>Requests that the native algorithms reject, and the errors that the client receives.</summary>
public sealed class AnalysisFaultTests
{
    static Task<AnalysisOutcome> RunAsync(string json) =>
        NativeEngine
            .New(new AnalysisSettings { CacheFrom = TimeSpan.Zero }, out _)
            .ExecuteAsync(Request(json), TestContext.Current.CancellationToken);

    [Theory]
    [InlineData(
        """{"algorithm":"meen","input":{"values":[1]}}""",
        "unknown_algorithm",
        "/algorithm",
        "Did you mean mean"
    )]
    [InlineData("""{"algorithm":"mean"}""", "invalid_input", "/input", "needs an input")]
    [InlineData("""{"algorithm":"mean","input":{"texts":["a"]}}""", "invalid_input", "/input/texts", "accepts values")]
    [InlineData(
        """{"algorithm":"mean","input":{"events":{"metric":"durations"}}}""",
        "not_allowed",
        "/input/events",
        "no access to stored events"
    )]
    [InlineData("""{"algorithm":"mean","input":{"values":[]}}""", "too_few_values", "/input", "no values")]
    [InlineData(
        """{"algorithm":"variance","input":{"values":[1]}}""",
        "too_few_values",
        "/input",
        "2 values are needed"
    )]
    [InlineData("""{"algorithm":"mean","input":{"values":[1,null]}}""", "invalid_input", "/input", "index 1")]
    [InlineData(
        """{"algorithm":"sum","input":{"values":[1e308,1e308]}}""",
        "invalid_input",
        "/input",
        "too large for a 64-bit float"
    )]
    [InlineData(
        """{"algorithm":"mean","input":{"columns":{"a":[1],"b":[2]}}}""",
        "invalid_input",
        "/input",
        "2 columns"
    )]
    [InlineData(
        """{"algorithm":"correlation","input":{"columns":{"a":[1,2],"b":[2]}}}""",
        "invalid_input",
        "/input/columns",
        "a: 2, b: 1"
    )]
    [InlineData(
        """{"algorithm":"mean","parameters":{"nam":"omit"},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/nam",
        "Valid parameters: nan"
    )]
    [InlineData(
        """{"algorithm":"mean","parameters":{"nan":"skip"},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/nan",
        "one of raise, omit, propagate"
    )]
    [InlineData(
        """{"algorithm":"std","parameters":{"ddof":1.5},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/ddof",
        "whole number"
    )]
    [InlineData(
        """{"algorithm":"std","parameters":{"ddof":-1},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/ddof",
        "at least 0"
    )]
    [InlineData(
        """{"algorithm":"percentile","parameters":{"q":101},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/q",
        "from 0 to 100"
    )]
    [InlineData(
        """{"algorithm":"percentiles","parameters":{"q":[1,-1]},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/q/1",
        "from 0 to 100"
    )]
    [InlineData(
        """{"algorithm":"histogram","parameters":{"bins":1000000000},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/bins",
        "100000"
    )]
    [InlineData(
        """{"algorithm":"histogram","parameters":{"range":[2,1]},"input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/range",
        "lower one first"
    )]
    [InlineData(
        """{"algorithm":"rolling","input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters/window",
        "required"
    )]
    [InlineData(
        """{"algorithm":"rolling","parameters":{"window":5},"input":{"values":[1]}}""",
        "too_few_values",
        "/input",
        "5 values are needed"
    )]
    [InlineData(
        """{"algorithm":"autocorrelation","parameters":{"lags":5},"input":{"values":[1,2]}}""",
        "too_few_values",
        "/input",
        "there are 2"
    )]
    [InlineData(
        """{"algorithm":"autocorrelation","parameters":{"lags":10001},"input":{"values":[1,2]}}""",
        "invalid_parameters",
        "/parameters/lags",
        "10000"
    )]
    [InlineData(
        """{"algorithm":"ewma","input":{"values":[1]}}""",
        "invalid_parameters",
        "/parameters",
        "exactly one of alpha"
    )]
    [InlineData("""{"algorithm":"threshold","input":{"values":[1]}}""", "invalid_parameters", "/parameters", "min")]
    [InlineData(
        """{"algorithm":"threshold","parameters":{"min":2,"max":1},"input":{"values":[]}}""",
        "invalid_parameters",
        "/parameters/min",
        "max"
    )]
    [InlineData(
        """{"algorithm":"threshold","parameters":{"min":2,"nan":"raise"},"input":{"values":[1,null]}}""",
        "invalid_input",
        "/input",
        "finite"
    )]
    [InlineData(
        """{"algorithm":"linear_regression","parameters":{"target":"z"},"input":{"columns":{"x":[1,2],"y":[1,2]}}}""",
        "invalid_parameters",
        "/parameters/target",
        "no column z"
    )]
    [InlineData(
        """{"algorithm":"linear_regression","input":{"columns":{"a":[1,2,3],"b":[2,4,6],"y":[1,2,3]}}}""",
        "invalid_input",
        "/input",
        "is a linear combination of"
    )]
    [InlineData(
        """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1,2]],"matrix_b":[[1,2]]}}""",
        "invalid_input",
        "/input",
        "can't be multiplied"
    )]
    [InlineData(
        """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1,2],[3]],"matrix_b":[[1],[2]]}}""",
        "invalid_parameters",
        "/parameters/matrix_a/1",
        "equal length"
    )]
    [InlineData(
        """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1,2]]}}""",
        "invalid_parameters",
        "/parameters/matrix_b",
        "required"
    )]
    [InlineData(
        """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1]],"matrix_b":[[1]]},"input":{"values":[1]}}""",
        "invalid_input",
        "/input/values",
        "takes only parameters"
    )]
    public async Task An_invalid_request_returns_an_error_with_a_code_and_a_path(
        string request,
        string code,
        string path,
        string message
    )
    {
        var outcome = await RunAsync(request);
        Assert.Equal((code, path), (outcome.Fault!.Code, outcome.Fault.Path));
        Assert.Contains(message, outcome.Fault.Message, StringComparison.Ordinal);
        Assert.True(outcome.Result.IsEmpty);
        Assert.False(outcome.Fault.IsTransient);
    }

    [Fact]
    public async Task A_long_parameter_name_is_truncated_in_the_error()
    {
        var fault = (
            await RunAsync(
                """{"algorithm":"mean","parameters":{"NAME":1},"input":{"values":[1]}}""".Replace(
                    "NAME",
                    new string('n', 10_000),
                    StringComparison.Ordinal
                )
            )
        ).Fault!;
        Assert.Equal(("invalid_parameters", $"/parameters/{new string('n', 64)}…"), (fault.Code, fault.Path));
        Assert.InRange(fault.Message.Length, 1, 300);
    }
}
