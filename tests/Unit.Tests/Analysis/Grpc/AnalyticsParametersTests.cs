using System.Text.Json;
using Pipeline.Analysis.Grpc;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

public sealed class AnalyticsParametersTests
{
    /// <summary>
    /// The rules for JSON requests apply, because an unpaired surrogate would throw when the string is read.
    /// </summary>
    [Theory]
    [InlineData("[\"\\ud83d\"]")]
    [InlineData("[\"\\u0000\"]")]
    [InlineData("[1")]
    public void A_list_parameter_that_is_invalid_in_a_JSON_request_is_rejected(string text)
    {
        using var schema = JsonDocument.Parse("""{"properties":{"list":{"type":"array"}}}""");
        var given = new Dictionary<string, string> { ["list"] = text };
        Assert.Equal(
            "/parameters/list",
            Assert.Throws<AnalysisException>(() => AnalyticsParameters.Read(given, schema.RootElement)).Fault.Path
        );
    }
}
