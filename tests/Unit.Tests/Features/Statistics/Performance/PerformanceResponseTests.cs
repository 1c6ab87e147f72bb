using System.Text;
using System.Text.Json;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Sinks.Influx;

namespace Pipeline.Unit.Tests.Features.Statistics.Performance;

/// <summary>Parses InfluxDB's responses, without a server.</summary>
public sealed class PerformanceResponseTests
{
    static readonly TimeSpan Step = TimeSpan.FromMinutes(5);
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void InfluxQL_responses_are_read_by_column_name()
    {
        var series = InfluxQlPerformance.Read(
            """
            {"results":[{"statement_id":0,"series":[{"name":"efficiency_events","columns":["time","load_time","fps"],
             "values":[[1714564800000,null,60],[1714565100000,12.5,1e2]]}]}]}
            """u8.ToArray(),
            Step
        );
        Assert.Equal([new(Noon, 60), new(Noon + Step, 100)], series.Fps);
        Assert.Equal([new(Noon + Step, 12.5)], series.LoadTime);
        Assert.Empty(InfluxQlPerformance.Read("""{"results":[{"statement_id":0}]}"""u8.ToArray(), Step).Fps);
    }

    [Theory]
    [InlineData("""{"error":"database not found: x"}""", "database not found")]
    [InlineData("""{"results":[{"statement_id":0,"error":"timeout"}]}""", "timeout")]
    [InlineData("json: unsupported value: +Inf", "+Inf")]
    [InlineData("", "cannot be read")]
    [InlineData("{}", "cannot be read")]
    [InlineData("[]", "cannot be read")]
    [InlineData("""{"results":[{"series":[{"columns":["time","frames"],"values":[]}]}]}""", "cannot be read")]
    [InlineData("""{"results":[{"series":[{"columns":["time","fps"],"values":[[1e15,1]]}]}]}""", "cannot be read")]
    [InlineData("""{"results":[{"series":[{"columns":["time"],"values":[],"partial":true}]}]}""", "row limit")]
    public void An_InfluxQL_error_or_a_malformed_response_throws(string json, string message) =>
        Assert.Contains(
            message,
            Assert
                .Throws<InfluxUnavailableException>(() => InfluxQlPerformance.Read(Encoding.UTF8.GetBytes(json), Step))
                .Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Rows_of_CSV_are_read_by_their_header_and_sorted_by_time()
    {
        var series = InfluxQlPerformance.ReadCsv(
            """
            name,tags,time,load_time,fps
            efficiency_events,,1714565100000,12.5,3e1
            efficiency_events,,1714564800000,,-60

            """u8,
            Step
        );
        Assert.Equal([new(Noon, -60), new(Noon + Step, 30)], series.Fps);
        Assert.Equal([new(Noon + Step, 12.5)], series.LoadTime);
        Assert.Empty(series.CpuUsage);
    }

    [Fact]
    public void A_step_that_starts_before_the_window_keeps_its_own_start_time() =>
        Assert.Equal(
            [new(Noon, 1)],
            InfluxQlPerformance.ReadCsv("name,tags,time,fps\nefficiency_events,,1714564987500,1\n"u8, Step).Fps
        );

    [Theory]
    [InlineData("+Inf")]
    [InlineData("-Inf")]
    [InlineData("NaN")]
    public void A_mean_that_is_not_finite_is_a_point_without_a_value(string value) =>
        Assert.Equal(
            [new(Noon, null)],
            InfluxQlPerformance
                .ReadCsv(
                    Encoding.UTF8.GetBytes($"name,tags,time,fps\nefficiency_events,,1714564800000,{value}\n"),
                    Step
                )
                .Fps
        );

    [Theory]
    [InlineData("json: unsupported value: +Inf\n", true)]
    [InlineData("json: error calling MarshalJSON for type *query.Result: json: unsupported value: NaN\n", true)]
    [InlineData("""{"error":"json: unsupported value: +Inf"}""", false)]
    [InlineData("json: something else", false)]
    [InlineData("", false)]
    public void Only_an_error_about_a_non_finite_value_causes_a_retry_as_CSV(string response, bool expected) =>
        Assert.Equal(expected, InfluxQlPerformance.IsNonFiniteError(Encoding.UTF8.GetBytes(response)));

    /// <summary>In CSV, a failed statement gives an empty response.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    [InlineData("error\ndatabase not found: x\n")]
    [InlineData("name,tags,time,frames\nefficiency_events,,1714564800000,1\n")]
    [InlineData("name,tags,time,fps\nefficiency_events,,noon,1\n")]
    [InlineData("name,tags,time,fps\nefficiency_events,,17145")]
    [InlineData("name,tags,time,fps\nefficiency_events,,999999999999999,1\n")]
    [InlineData("<html>")]
    public void Malformed_CSV_is_reported_as_unreadable(string csv) =>
        Assert.Contains(
            "cannot be read",
            Assert
                .Throws<InfluxUnavailableException>(() =>
                    InfluxQlPerformance.ReadCsv(Encoding.UTF8.GetBytes(csv), Step)
                )
                .Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("""{"results":[{"statement_id":0,"error":"not executed"}]}""", "not executed")]
    [InlineData("<html>", "cannot be read")]
    [InlineData("""{"results":{}}""", "cannot be read")]
    public void A_delete_that_may_have_failed_throws(string response, string message)
    {
        InfluxErasure.ThrowIfError("""{"results":[{"statement_id":0}]}"""u8.ToArray());
        Assert.Contains(
            message,
            Assert
                .Throws<InfluxUnavailableException>(() => InfluxErasure.ThrowIfError(Encoding.UTF8.GetBytes(response)))
                .Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(InfluxApi.V1, "plain", "db=plain")]
    [InlineData(InfluxApi.V1, "a/b", "db=a%2Fb")]
    [InlineData(InfluxApi.V2, "plain", "db=plain&rp=autogen")]
    [InlineData(InfluxApi.V2, "a b/c&d/e", "db=a%20b&rp=c%26d%2Fe")]
    internal void A_bucket_is_queried_by_its_mapped_database_and_policy(
        InfluxApi api,
        string bucket,
        string expected
    ) =>
        Assert.StartsWith(
            $"query?{expected}&epoch=ms&q=",
            InfluxQlPerformance.Path(new PerformanceQuery("p", Noon, Noon.AddDays(1), Step), Of(api, bucket)),
            StringComparison.Ordinal
        );

    static InfluxOptions Of(InfluxApi api, string bucket) => new() { Api = api, Bucket = bucket };

    [Theory]
    [InlineData(InfluxApi.V1)]
    [InlineData(InfluxApi.V2)]
    internal void The_callers_values_are_never_part_of_a_statement(InfluxApi api)
    {
        const string given = "given\") |> drop() //'; DROP";
        var query = new PerformanceQuery(given, Noon, Noon.AddDays(1), Step) { UserId = given, Tool = given };
        var path = InfluxQlPerformance
            .Path(query, Of(api, "given&q=DROP"))
            .Split('?')[1]
            .Split('&')
            .Select(p => p.Split('=', 2))
            .ToDictionary(p => p[0], p => Uri.UnescapeDataString(p[1]));
        Assert.DoesNotContain("given", path["q"], StringComparison.Ordinal);
        using var parameters = JsonDocument.Parse(path["params"]);
        Assert.Equal(
            ["project_id", "since", "tool", "until", "user_id"],
            parameters.RootElement.EnumerateObject().Select(p => p.Name).Order()
        );
        Assert.Equal(given, parameters.RootElement.GetProperty("project_id").GetString());
    }
}
