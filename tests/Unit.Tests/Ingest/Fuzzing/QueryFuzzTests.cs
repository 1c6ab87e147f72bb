using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Features.Common;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;
using Pipeline.Metrics;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Unit.Tests.Ingest.Fuzzing;

/// <summary>
/// Any query string becomes either a query that PostgreSQL can run or an error that explains the problem.
/// </summary>
public sealed class QueryFuzzTests
{
    static readonly DateTime Now = new(2026, 12, 1, 9, 7, 0, DateTimeKind.Utc);

    static readonly ServiceProvider Services = new ServiceCollection()
        .AddSingleton(new Pseudonyms(new PrivacyOptions { PseudonymKey = new string('5', 64) }))
        .BuildServiceProvider();

    static DefaultHttpContext CreateContext(string query) =>
        new() { Request = { Query = new QueryCollection(QueryHelpers.ParseQuery(query)) }, RequestServices = Services };

    [Fact]
    public Task Any_statistics_query_is_parsed_or_rejected() =>
        Fuzz.TextAsync(
            [
                "from=2026-10-01&to=2026-11-01&tz=Europe/Berlin&bucket=day&user=ann&tool=t&annotation_type=box&gap_s=100",
                "from=2026-10-01T00:00:00%2B02:00&to=now&bucket=month",
                "days=30&bucket=hour&tz=Asia/Kathmandu",
                "from=1704067200",
            ],
            text =>
            {
                var http = CreateContext(text);
                string? Given(string name) => http.Request.Query[name];
                int? Number(string name) => Given(name) is { } number ? int.Parse(number) : null;
                // As in the host, the query filter checks each value first.
                foreach (var property in typeof(StatisticsQuery).GetProperties())
                    if (
                        property.GetCustomAttribute<FromQueryAttribute>()?.Name is { } name
                        && Given(name) is { } value
                        && new QueryRule(name, property.PropertyType, [.. property.GetCustomAttributes()]).Check(value)
                            is { } invalid
                    )
                        return IsExplained(invalid);
                var query = new StatisticsQuery
                {
                    From = Given("from"),
                    To = Given("to"),
                    Days = Number("days"),
                    Zone = Given("tz"),
                    Tool = Given("tool"),
                    AnnotationType = Given("annotation_type"),
                    Gap = Number("gap_s"),
                    Bucket = Given("bucket"),
                    Pseudonyms = Services.GetRequiredService<Pseudonyms>(),
                    Http = http,
                };
                if (query.Read(Given("user"), null, out var read) is { } problem)
                    return IsExplained(problem);
                Assert.InRange(read.Edges.Count, 2, TimeBuckets.BucketsMax + 1);
                Assert.Equal(read.Edges.Order(), read.Edges);
                return true;
            }
        );

    [Fact]
    public Task Any_series_window_is_parsed_or_rejected() =>
        Fuzz.TextAsync(
            ["range=90d", "from=2026-10-01T00:00:00Z&to=2026-11-01T00:00:00+02:00", "from=1793491200000"],
            text =>
            {
                var parameters = CreateContext(text).Request.Query;
                if (
                    SeriesWindow.Read(parameters["range"], parameters["from"], parameters["to"], Now, out var window) is
                    { } problem
                )
                    return IsExplained(problem);
                Assert.True(window.From < window.To);
                Assert.InRange((window.To - window.From) / window.Step, 0, SeriesWindow.PointsMax + 1);
                return true;
            },
            inputs: 5000
        );

    [Fact]
    public Task Any_table_mapping_is_parsed_or_rejected() =>
        Fuzz.TextAsync(
            [
                "user_id=Annotator&default_project_id=p&duration_unit=min&date_order=dmy&decimal_sign=comma&time_zone=Europe/Berlin",
                "count=3&default_count=1&dry_run=true",
            ],
            text =>
                TableMapping.Read(CreateContext(text).Request.Query, out _) is not { } problem || IsExplained(problem)
        );

    [Fact]
    public async Task Any_page_cursor_round_trips_or_is_rejected()
    {
        var position = new DeadLetterPosition("events-postgres", "AAAAAAAAAAAAAAAAAAAAAQ", 3, long.MaxValue);
        await Fuzz.TextAsync(
            [
                new Cursor<DeadLetterCursor>(new(Now, position)).ToString(),
                new Cursor<DeadLetterCursor>(new(Now, position, Now.AddDays(1))).ToString(),
            ],
            text =>
            {
                if (!Cursor<DeadLetterCursor>.TryParse(text, out var cursor))
                    return false;
                Assert.True(Cursor<DeadLetterCursor>.TryParse(cursor!.ToString(), out var again));
                Assert.Equal(cursor, again);
                return true;
            },
            inputs: 5000
        );
        await Fuzz.TextAsync(
            [new Cursor<MemberKey>(new("ann")).ToString(), new Cursor<MemberKey>(new("é😀")).ToString()],
            text =>
            {
                if (!Cursor<MemberKey>.TryParse(text, out var cursor))
                    return false;
                Assert.True(Cursor<MemberKey>.TryParse(cursor!.ToString(), out var again));
                Assert.Equal(cursor, again);
                return true;
            },
            inputs: 5000
        );
    }

    [Fact]
    public Task Any_event_patch_produces_valid_JSON_or_is_rejected() =>
        Fuzz.TextAsync(
            [
                """[{"op":"add","path":"/project_id","value":"p"},{"op":"replace","path":"/data/fps","value":7.10}]""",
                """[{"op":"move","from":"/data/l/0","path":"/data/x~1y"},{"op":"copy","from":"/a","path":"/data/l/-"}]""",
                """[{"op":"test","path":"/a","value":1.5},{"op":"remove","path":"/a"}]""",
            ],
            text =>
            {
                JsonNode? json;
                try
                {
                    json = JsonNode.Parse(text);
                }
                catch (JsonException)
                {
                    return false;
                }
                if (EventPatch.TryRead(json, out var patch) is not null || patch is null)
                    return false;
                if (
                    patch.TryApply("""{"a":1.50,"data":{"fps":60,"l":[1,2.0]}}"""u8.ToArray(), out var patched)
                    is not null
                )
                    return false;
                JsonDocument.Parse(patched).Dispose();
                return true;
            }
        );

    /// <returns>Always false, which tells the fuzzer that the input was rejected.</returns>
    static bool IsExplained(Problem problem)
    {
        Assert.InRange(problem.Status, 400, 499);
        Assert.NotEmpty(problem.Detail);
        return false;
    }
}
