using System.Text.Json;
using Pipeline.Contracts.Ids;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Sinks.Influx;
using Pipeline.Unit.Tests.Sinks.Influx;
using static Pipeline.Helpers.Samples.Points;

namespace Pipeline.Unit.Tests.Sinks.Fuzzing;

/// <summary>
/// User input stays data in writes and queries, and every InfluxDB response is either parsed or reported as unreadable.
/// </summary>
public sealed class InfluxFuzzTests
{
    static readonly TimeSpan Step = TimeSpan.FromMinutes(5);
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    static readonly string[] Texts =
    [
        "ann",
        "a b,c=d",
        @"back\slash\",
        "say \"hi\"",
        "x\") |> drop() //'; DROP MEASUREMENT y",
        "é漢😀",
        "a user_id=b 1",
    ];

    static bool IsParsed(Func<PerformanceSeries> read)
    {
        try
        {
            return !read().IsEmpty;
        }
        catch (InfluxUnavailableException)
        {
            return false;
        }
    }

    [Fact]
    public async Task Any_response_is_parsed_or_reported_as_unavailable()
    {
        await Fuzz.Utf8Async(
            [
                """{"results":[{"statement_id":0,"series":[{"name":"efficiency_events","columns":["time","load_time","fps"],"values":[[1714564800000,null,60],[1714565100000,12.5,1e2]]}]}]}""",
            ],
            response => IsParsed(() => InfluxQlPerformance.Read(response, Step))
        );
        await Fuzz.Utf8Async(
            [
                "name,tags,time,load_time,fps\nefficiency_events,,1714565100000,12.5,3e1\nefficiency_events,,1714564800000,,+Inf\n",
            ],
            response => IsParsed(() => InfluxQlPerformance.ReadCsv(response, Step))
        );
        await Fuzz.Utf8Async(
            ["""[{"time":"2024-05-01T12:00:00","fps":60.5},{"time":"2024-05-01T12:05:00Z","load_time":1e3}]"""],
            response => IsParsed(() => Influx3Performance.Read(response, Step))
        );
    }

    [Fact]
    public Task Any_text_stays_within_its_own_tag_or_field_of_a_point() =>
        Fuzz.TextAsync(
            Texts,
            text =>
            {
                if (!IsId(text))
                    return false;
                var line = ParsedLine.Read(
                    LineOf(Event($$"""{"action":{{Json(text)}},{{Json("n" + text)}}:5}""", text, text, text))
                );
                var id = LineProtocol.TagAsStored(IdText.Normal(text) is { Length: > 0 } normal ? normal : text);
                Assert.Equal("efficiency_events", line.Measurement);
                Assert.Equal(["event_type", "project_id", "tool", "user_id"], line.Tags.Keys.Order());
                Assert.Equal(
                    (id, id, LineProtocol.TagAsStored(text)),
                    (line.Tags["user_id"], line.Tags["project_id"], line.Tags["tool"])
                );
                Assert.Equal('"' + text, line.Fields["action"]);
                Assert.Equal(4, line.Fields.Count);
                return true;
            },
            inputs: 300
        );

    [Fact]
    public Task The_query_text_does_not_depend_on_user_input() =>
        Fuzz.TextAsync(
            Texts,
            text =>
            {
                if (!IsId(text))
                    return false;
                var (plain, fuzzed) = (Parameters("ann"), Parameters(text));
                Assert.Equal(plain.Keys, fuzzed.Keys);
                Assert.Equal(plain["q"], fuzzed["q"]);
                using var given = JsonDocument.Parse(fuzzed["params"]);
                Assert.Equal(LineProtocol.TagAsStored(text), given.RootElement.GetProperty("user_id").GetString());
                return true;
            },
            inputs: 300
        );

    static Dictionary<string, string> Parameters(string text) =>
        InfluxQlPerformance
            .Path(
                new PerformanceQuery(text, Noon, Noon.AddDays(1), Step) { UserId = text, Tool = text },
                new InfluxOptions { Api = InfluxApi.V2, Bucket = "b" }
            )
            .Split('?')[1]
            .Split('&')
            .Select(p => p.Split('=', 2))
            .ToDictionary(p => p[0], p => Uri.UnescapeDataString(p[1]));

    /// <summary>Applies the event contract's rules for ids.</summary>
    static bool IsId(string text) =>
        text.EnumerateRunes().Count() is >= 1 and <= 128 && !text.Any(c => c is < ' ' or '\u007f');
}
