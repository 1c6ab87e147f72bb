using System.Text;
using System.Text.Json;
using Pipeline.Analysis.EventInputs;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.EventInputs;

public sealed class EventQueryRequestTests
{
    static readonly EventsInput Count = new("count", null, null, null, null, null) { Name = "n" };

    static AnalysisFault Reject(EventsInput input) =>
        Assert.Throws<AnalysisException>(() => EventQueryRequest.CreateQuery("t", input)).Fault;

    [Theory]
    [InlineData("data.by==ada", "data.by=VALUE")]
    [InlineData("data.by<>ada", "data.by!=VALUE")]
    [InlineData("data.by = ada", "data.by=VALUE")]
    [InlineData("data.by='ada'", "data.by=VALUE")]
    [InlineData("data.by=>ada", @"data.by=\TEXT")]
    [InlineData("data.by!='ada'", @"data.by!=\TEXT")]
    [InlineData("data.by=ada,data.to=ada", "separately")]
    [InlineData("data.by>ada", "number")]
    [InlineData("ada", "data.sensor=front")]
    [InlineData("data.ms=>1000", "data.ms>=1000")]
    [InlineData("data.ok==True", "data.ok=True")]
    [InlineData("data.by!=None", "data.by!=null")]
    public void The_error_of_a_job_shows_the_right_spelling_but_no_personal_value(string filter, string advice)
    {
        var (ofFilter, ofShare) = (
            Reject(Count with { Conditions = [filter] }),
            Reject(Count with { Metric = "share", Share = [filter] })
        );

        Assert.Equal(("/input/events/filter", "/input/events/share"), (ofFilter.Path, ofShare.Path));
        Assert.All([ofFilter, ofShare], fault => Assert.Contains(advice, fault.Message, StringComparison.Ordinal));
        Assert.All([ofFilter, ofShare], fault => Assert.DoesNotContain("ada", fault.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_value_that_the_metric_ignores_is_rejected() =>
        Assert.All(
            [
                Count,
                Count with
                {
                    Metric = "share",
                    Share = ["tool=a"],
                },
                Count with
                {
                    Metric = "distinct_count",
                    Distinct = "tool",
                },
            ],
            input => Assert.Equal("/input/events/value", Reject(input with { Value = "data.ms" }).Path)
        );

    [Theory]
    [InlineData("front", "front")]
    [InlineData("true", "true")]
    [InlineData("True", @"\True")]
    [InlineData("1.10", @"\1.10")]
    [InlineData("null", @"\null")]
    [InlineData("=x", @"\=x")]
    [InlineData("\"a\"", "\\\"a\"")]
    [InlineData(@"\a", @"\\a")]
    public void A_mapping_stays_literal_when_a_job_lists_it_with_other_filters(string value, string written)
    {
        var input = Count with
        {
            Conditions = ["data.v!=null", "data.v=null", "data.v=replaced"],
            Filter = new Dictionary<string, string> { ["data.v"] = value },
        };
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartObject();
            EventQueryRequest.WriteFields(json, input);
            json.WriteEndObject();
        }
        var job = $$"""{"algorithm":"sum","input":{"events":{{Encoding.UTF8.GetString(stream.ToArray())}} } }""";

        Assert.Null(AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(job), out var request));
        Assert.Equal(
            ["data.v!=null", $"data.v={written}"],
            EventQueryRequest.CreateQuery("t", (EventsInput)request!.Input!).Filters.Select(filter => $"{filter}")
        );
    }
}
