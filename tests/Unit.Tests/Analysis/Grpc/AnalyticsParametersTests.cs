using System.Text.Json;
using Pipeline.Analysis.Grpc;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

public sealed class AnalyticsParametersTests
{
    /// <summary>As a request in JSON has them: half a character would fail where its text is needed.</summary>
    [Theory]
    [InlineData("[\"\\ud83d\"]")]
    [InlineData("[\"\\u0000\"]")]
    [InlineData("[1")]
    public void A_list_that_JSON_requests_may_not_hold_is_refused(string text)
    {
        using var schema = JsonDocument.Parse("""{"properties":{"list":{"type":"array"}}}""");
        var given = new Dictionary<string, string> { ["list"] = text };
        Assert.Equal(
            "/parameters/list",
            Assert.Throws<AnalysisException>(() => AnalyticsParameters.Read(given, schema.RootElement)).Fault.Path
        );
    }
}
