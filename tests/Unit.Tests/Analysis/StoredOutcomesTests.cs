using System.Buffers;
using System.Text;
using System.Text.Json;
using Pipeline.Analysis;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Native;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis;

public sealed class StoredOutcomesTests
{
    static readonly AnalysedEvents Days = new(["2026-03-01T16:00:00Z", "2026-03-04T16:00:00Z"], null, null)
    {
        Dates = ["2026-03-02", "2026-03-05"],
        Values = [double.NaN, 1.5],
    };

    [Theory]
    [InlineData("""{"indexes":[1]}""", """["2026-03-05"]""")]
    [InlineData("""{"anomalies":[1,0]}""", """["2026-03-05","2026-03-02"]""")]
    [InlineData("""{"indexes":[]}""", "[]")]
    [InlineData("""{"indexes":[2]}""", null)]
    [InlineData("""{"indexes":[-1]}""", null)]
    [InlineData("""{"indexes":[0.5]}""", null)]
    [InlineData("""{"indexes":[0,0,0]}""", null)]
    [InlineData("""{"anomalies":[true,null]}""", null)]
    [InlineData("""{"anomalies":1}""", null)]
    public void Only_valid_indexes_get_dates(string result, string? dates) =>
        Assert.Equal(dates, MetadataField(Days, result, "index_dates"));

    [Theory]
    [InlineData("values", "[null,1.5]")]
    [InlineData("index_rows", """["2026-03-04T16:00:00Z"]""")]
    [InlineData("index_dates", null)]
    public void An_hourly_series_has_values_and_times_but_no_dates(string field, string? expected) =>
        Assert.Equal(expected, MetadataField(Days with { Dates = null }, """{"indexes":[1]}""", field));

    [Fact]
    public void Anomalies_take_precedence_over_indexes() =>
        Assert.Equal(
            $"[\"{Days.Dates![1]}\"]",
            MetadataField(Days, """{"indexes":[0],"anomalies":[1]}""", "index_dates")
        );

    [Theory]
    [InlineData(20_000, 20_000)]
    [InlineData(40_000, null)]
    public void A_job_keeps_its_result_if_the_times_of_its_durations_do_not_fit(int outliers, int? times)
    {
        var result = JsonSerializer.Serialize(new { indexes = Enumerable.Range(0, outliers) });

        var outcome = JobLimits.EnforceSizeLimit(
            Complete(new(null, null, null) { EventTimes = new DateTime[outliers] }, result)
        );

        Assert.Equal(result, Encoding.UTF8.GetString(outcome.Result.Span));
        Assert.Equal(times, outcome.Metadata!.Events!.IndexRows?.Count);
        Assert.Null(outcome.Metadata.Events.EventTimes);
    }

    [Theory]
    [InlineData("""{"nan":{"enum":["raise","omit"]}}""", "parameters.nan")]
    [InlineData("""{"nan":{"enum":["raise","propagate"]}}""", "input.skip_empty")]
    [InlineData("""{"missing":{"type":"number"}}""", "input.skip_empty")]
    public void A_missing_value_advises_only_a_setting_that_the_algorithm_accepts(string properties, string setting)
    {
        var outcome = StoredOutcomes.Enrich(
            AnalysisOutcome.Failed(AnalysisFaultCode.InvalidInput, "The value is not a finite number.") with
            {
                Metadata = new("python", "1.0", TimeSpan.Zero, 2) { Events = Days },
            },
            NativeAlgorithms.ByName["mean"].Description with
            {
                Parameters = JsonElement.Parse($$"""{"properties":{{properties}} }"""),
            }
        );

        Assert.Equal(
            [setting],
            ((string[])["parameters.nan", "parameters.missing", "input.skip_empty"]).Where(
                outcome.Fault!.Message.Contains
            )
        );
    }

    static AnalysisOutcome Complete(AnalysedEvents events, string result) =>
        StoredOutcomes.Enrich(
            new(Encoding.UTF8.GetBytes(result), null, new("native", "1.0", TimeSpan.Zero, 2) { Events = events }),
            NativeAlgorithms.ByName["anomalies"].Description
        );

    static string? MetadataField(AnalysedEvents events, string result, string field)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
            AnalysisResponseWriter.Write(json, null, Complete(events, result), withMetadata: false);
        var metadata = JsonElement.Parse(buffer.WrittenSpan).GetProperty("metadata");
        return metadata.TryGetProperty(field, out var value) ? value.GetRawText() : null;
    }
}
