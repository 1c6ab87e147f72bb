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
    public void What_is_no_JSON_is_refused_by_its_name(string query, string path)
    {
        var asked = new QueryCollection(QueryHelpers.ParseQuery($"algorithm=mean&{query}"));
        var fault = Assert.Throws<AnalysisException>(() => Float64Request.Read(asked)).Fault;
        Assert.Equal((AnalysisFaultCode.MalformedRequest, path), (fault.Reason, fault.Path));
    }
}
