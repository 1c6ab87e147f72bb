using System.Text;
using System.Text.Json;
using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.AnalysisJobs;

namespace Pipeline.Unit.Tests.Processors.AnalysisJobs;

public sealed class JobSchemaTests
{
    /// <summary>The regular expressions of Go and PCRE have no such escapes, and Go's have no lookaround.</summary>
    [Theory]
    [InlineData("analysis-request.json")]
    [InlineData("analysis-result.json")]
    public void Patterns_have_no_Unicode_escapes_or_lookaround(string schema) =>
        Assert.DoesNotMatch(@"""pattern"":.*(\\u|\(\?[=!<])", JobSchemas.Read(schema));

    [Theory]
    [InlineData(true, "'request_id':null,'priority':null,'input':null,'options':null,'parameters':null")]
    [InlineData(true, "'input':{'values':[1,null],'texts':null}")]
    [InlineData(true, "'input':{'labels':[[1,'w','cat'],[1,2,null]]}")]
    [InlineData(true, "'input':{'labels':{'project_id':'p','question':'q'}}")]
    [InlineData(true, "'input':{'events':{'metric':'m','from':'2024-01-01','to':'now','tz':'UTC'}}")]
    [InlineData(true, "'input':{'events':{'metric':'m','days':7,'skip_empty':true}}")]
    [InlineData(true, "'input':{'events':{'name':'e','filter':{'data.a':1,'data.b':true},'group_by':'tool'}}")]
    [InlineData(true, "'input':{'events':{'name':'e','metric':'p95','value':'data.a','group_by':['tool']}}")]
    [InlineData(false, "'input':{'events':{'metric':'m','value':'data.a'}}")]
    [InlineData(false, "'input':{'events':{'name':'e','filter':{'data.a':null}}}")]
    [InlineData(false, "'input':{'events':{'name':'e','group_by':[1]}}")]
    [InlineData(false, "'request_id':7")]
    [InlineData(false, "'request_id':''")]
    [InlineData(false, "'request_id':'a\\n'")]
    [InlineData(false, "'colour':1")]
    [InlineData(false, "'priority':'urgent'")]
    [InlineData(false, "'parameters':[]")]
    [InlineData(false, "'timeout_seconds':0")]
    [InlineData(false, "'options':{'fast':true}")]
    [InlineData(false, "'options':{'timeout_ms':86400001}")]
    [InlineData(false, "'input':{}")]
    [InlineData(false, "'input':{'values':[1,'x']}")]
    [InlineData(false, "'input':{'values':[1],'texts':[]}")]
    [InlineData(false, "'input':{'columns':{}}")]
    [InlineData(false, "'input':{'texts':[1]}")]
    [InlineData(false, "'input':{'f64le':1}")]
    [InlineData(false, "'input':{'events':{}}")]
    [InlineData(false, "'input':{'events':{'metric':'m','from':'yesterday'}}")]
    [InlineData(false, "'input':{'events':{'metric':'m','days':7,'to':'now'}}")]
    [InlineData(false, "'input':{'labels':[[1,1]]}")]
    [InlineData(false, "'input':{'labels':{'question':'q'}}")]
    public void The_schema_and_the_parser_agree_on_a_request(bool isValid, string fields)
    {
        var json = $"{{'algorithm':'a',{fields}}}".Replace('\'', '"');
        Assert.Equal(isValid, AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(json), out _) is null);
        Assert.Equal(isValid, JobSchemas.IsRequest(json));
    }

    [Fact]
    public void The_schema_describes_the_metadata_of_a_result_over_stored_events()
    {
        string[] days = ["2024-01-01"];
        var metadata = new AnalysisMetadata("python", "1", TimeSpan.FromMilliseconds(1.5), 2, Worker: 1)
        {
            Events = new AnalysedEvents(days, ["ann"], "ann")
            {
                Dates = days,
                Event = new("count", null, null, null, null, null) { Name = "e", GroupBy = ["tool"] },
                Groups = ["cvat"],
                Values = [1, double.NaN],
                IndexRows = days,
                IndexDates = days,
                ForecastRows = days,
                ForecastDates = days,
            },
        };
        var outcome = new AnalysisOutcome("{}"u8.ToArray(), null, metadata);
        var json = Encoding.UTF8.GetString(JobOutcomes.SerializeResult(new("acme", "id"), outcome, 1));
        Assert.True(JobSchemas.IsResult(json), json);
        var schema = JsonElement.Parse(JobSchemas.Read("analysis-result.json"));
        var described = schema.GetProperty("properties").GetProperty("metadata").GetProperty("properties");
        foreach (var field in JsonElement.Parse(json).GetProperty("metadata").EnumerateObject())
            Assert.True(described.TryGetProperty(field.Name, out _), field.Name);
    }

    [Theory]
    [InlineData(true, "'abandoned','error':{'code':'c','message':'','path':''},'metadata':{'schedule':'s'}")]
    [InlineData(false, "'abandoned','result':{}")]
    [InlineData(false, "'completed','metadata':{}")]
    [InlineData(false, "'completed','result':{},'metadata':{'is_complete':'no'}")]
    public void A_result_has_the_fields_of_its_status(bool isValid, string rest) =>
        Assert.Equal(isValid, JobSchemas.IsResult($"{{'request_id':'r','status':{rest}}}".Replace('\'', '"')));
}
