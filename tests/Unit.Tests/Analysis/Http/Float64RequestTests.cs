using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Analysis.Http;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.Http;

public sealed class Float64RequestTests
{
    [Theory]
    [InlineData("parameters=", "/parameters")]
    [InlineData("parameters={", "/parameters")]
    [InlineData("options=x", "/options")]
    public void A_query_parameter_with_invalid_JSON_is_rejected_with_its_path(string query, string path)
    {
        var parameters = new QueryCollection(QueryHelpers.ParseQuery($"algorithm=mean&{query}"));
        var fault = Assert.Throws<AnalysisException>(() => Float64Request.Read(parameters)).Fault;
        Assert.Equal((AnalysisFaultCode.MalformedRequest, path), (fault.Reason, fault.Path));
    }
}
