using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Statistics.Events.EventCalls;

namespace Pipeline.Features.Tests.Statistics.Events;

public sealed class EventApiTests
{
    [Fact, Smoke]
    public async Task A_timer_is_measured_and_earns_no_hours()
    {
        var team = await Team.CreateAsync();

        await team.TrackAsync([
            .. Enumerable
                .Range(0, 481)
                .Select(i =>
                    Custom($$"""{"name":"loaded","points":{{i}},"sensor":"front","duration":60000}""", minute: i)
                ),
        ]);

        Assert.Equal(["loaded 481: duration number 481, points number 481, sensor text 481"], await NamesAsync(team));
        Assert.Equal(
            ["front 481 115440 0 480 240 240 456"],
            await RowsAsync(
                team,
                "name=loaded&value=data.points&group_by=data.sensor",
                "count sum min max mean p50 p95"
            )
        );
        Assert.Equal(0, await team.HoursAsync());
        Assert.Empty(await team.ListAsync("users"));
        var other = await Team.CreateAsync();
        Assert.Empty(await NamesAsync(other));
        Assert.Empty(await RowsAsync(other, "name=loaded&group_by=tool"));
    }

    [Fact]
    public async Task Any_JSON_value_is_stored_and_counted_according_to_its_type()
    {
        var team = await Team.CreateAsync();
        string[] values =
        [
            "1",
            "1.0",
            "\"x\",\"v\":10e-1",
            "-0",
            "5e-324",
            "1e-99999",
            "1e308",
            "1e308",
            "\"7\"",
            "true",
            "[1]",
            "{}",
            "null",
            $"\"{string.Concat(Enumerable.Repeat("😀", 20_000))}\"",
        ];

        await team.TrackAsync([
            .. values.Select(v => Custom($$"""{"name":"n","v":{{v}},"duration":"long","success":3}""")),
        ]);

        Assert.Equal(
            ["14 1 7 3 0.5"],
            await RowsAsync(team, "name=n&value=data.v", "count missing non_numeric sum mean")
        );
        Assert.Equal(
            ["0 3", "1 3", "1E+308 2", "7 1", "true 1", $"{string.Concat(Enumerable.Repeat("😀", 256))}… 1", "null 3"],
            await RowsAsync(team, "name=n&group_by=data.v")
        );
    }

    [Theory]
    [InlineData("');DROP TABLE x;--")]
    [InlineData("%s %1$L $1 $sql$ {revision}")]
    [InlineData("=1,\"a\"\\,{b}\\")]
    [InlineData("雷达 😀")]
    [InlineData("NULL")]
    [InlineData("a!=b>c<=d!")]
    public async Task Names_fields_and_values_are_treated_as_plain_text(string text)
    {
        var team = await Team.CreateAsync();
        var json = JsonSerializer.Serialize(text);
        await team.TrackAsync(
            Custom($$"""{"name":{{json}},{{json}}:{{json}}}"""),
            Custom($$"""{"name":{{json}},{{json}}:5}""")
        );
        var (escaped, key) = (
            Uri.EscapeDataString(text),
            Uri.EscapeDataString(Regex.Replace(text, @"[\\,=<>!]", @"\$0"))
        );
        var query = $"name={escaped}&value=data.{escaped}&group_by=data.{key}";

        Assert.Equal(["5 5"], await RowsAsync(team, $"{query}&filter=data.{key}=5", "sum"));
        Assert.Equal(
            ["5 1"],
            await RowsAsync(team, $"{query}&filter=data.{key}!=%5C{escaped}&share=data.{key}>4", "share")
        );
        Assert.Single(
            (await team.OkAsync("GET", $"stats/events/rows?name={escaped}&filter=data.{key}=%5C{escaped}"))[
                "rows"
            ]!.AsArray()
        );
        query += $"&filter=data.{key}=%5C{escaped}";
        Assert.Equal([$"{text} 1"], await RowsAsync(team, query, "non_numeric"));
        var csv = Csv.Read((await team.SendAsync("GET", $"stats/events/series?{query}&format=csv")).Text);
        Assert.Equal([$"data.{text}", text], csv[..^1].Select(row => row[2]));
        Assert.Equal(200, (await team.SendAsync("GET", $"stats/events/series?{query}&format=xlsx")).Status);
    }

    [Fact]
    public async Task Texts_of_interactions_are_readable_only_while_an_operator_allows_it()
    {
        var (team, other) = (await Team.CreateAsync(), await Team.CreateAsync());
        await team.TrackAsync(
            Custom("""{"action":"zoom","name":"secret","count":"3","fast":true}""", type: "user_interaction"),
            Custom("""{"action":"heartbeat","duration":1000}""", type: "user_interaction")
        );
        await other.OkAsync("PUT", "ops/interaction-texts");
        await AssertHiddenAsync();

        (await (team with { Role = "events,team" }).SendAsync("PUT", "ops/interaction-texts")).AssertProblem(
            403,
            "scope_missing"
        );
        await team.OkAsync("PUT", "ops/interaction-texts");
        Assert.Equal(["secret 1"], await RowsAsync(team, "name=zoom&group_by=data.name&filter=data.name=secret"));
        Assert.DoesNotContain("texts_hidden", Reasons(await SeriesAsync(team, "name=zoom&group_by=data.name")));

        await team.OkAsync("DELETE", "ops/interaction-texts");
        await AssertHiddenAsync();

        async Task AssertHiddenAsync()
        {
            Assert.Equal(["zoom 1: count number 1, fast boolean 1"], await NamesAsync(team));
            Assert.Equal(
                ["null true 3"],
                await RowsAsync(team, "name=zoom&value=data.count&group_by=data.name,data.fast", "sum")
            );
            var filtered = await SeriesAsync(team, "name=zoom&filter=data.name=secret");
            Assert.Empty(filtered["rows"]!.AsArray());
            Assert.Contains("texts_hidden", Reasons(filtered));
        }
    }

    [Fact]
    public async Task A_dead_letter_makes_only_the_series_incomplete()
    {
        var team = await Team.CreateAsync();
        var id = Guid.NewGuid();
        foreach (var name in (string[])["first", "conflicting"])
        {
            var sent = JsonSerializer.SerializeToNode(Custom($$"""{"name":"{{name}}"}"""))!;
            sent["event_id"] = id;
            await team.TrackAsync(sent);
        }

        Assert.Equal(["first 1: "], await NamesAsync(team));
        Assert.Contains("open_dead_letters", Reasons(await SeriesAsync(team, "name=conflicting")));
        Assert.DoesNotContain(
            "open_dead_letters",
            Reasons(await team.OkAsync("GET", $"stats/timesheet/summary?{Team.November}"))
        );
    }

    [Theory]
    [InlineData("", "name")]
    [InlineData("name=%00", "name")]
    [InlineData("name=n&value=points", "value")]
    [InlineData("name=n&group_by=sensor", "group_by")]
    [InlineData("name=n&group_by=tool,tool", "group_by")]
    [InlineData("name=n&group_by=tool,data.a,data.b,data.c", "group_by")]
    [InlineData("name=n&filter=", "filter")]
    [InlineData("name=n&filter=data.a=%00", "filter")]
    [InlineData("type=label", "type")]
    [InlineData("type=annotation&name=create", "name")]
    [InlineData("name=n&groups=0", "groups")]
    [InlineData("name=n&groups=10001", "groups")]
    [InlineData("name=n&top_by=p95", "top_by")]
    [InlineData("name=n&filter=event_type=label", "filter")]
    [InlineData("name=n&filter=user_id=ben", "filter")]
    [InlineData("name=n&filter=data.a~1", "filter")]
    [InlineData("name=n&filter=>1", "filter")]
    [InlineData("name=n&filter=data.a>x", "filter")]
    [InlineData("name=n&filter=data.a<>1", "filter")]
    [InlineData("name=n&filter=data.a>NaN", "filter")]
    [InlineData("name=n&filter=data.a>1e999", "filter")]
    [InlineData("name=n&filter=data.a>1,000", "filter")]
    [InlineData("name=n&filter=version>=2", "filter")]
    [InlineData("name=n&share=data.failed", "share")]
    [InlineData("name=n&share=failed=true", "share")]
    [InlineData("name=n&distinct=people", "distinct")]
    [InlineData("name=n&bucket=day", "bucket")]
    public async Task An_invalid_query_names_its_parameter(string query, string parameter)
    {
        var response = await (await Team.CreateAsync()).SendAsync("GET", $"stats/events/series?{query}");

        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
    }

    [Theory]
    [InlineData("bucket=minute&days=2", "too_many_buckets")]
    [InlineData("from=2025-11-03T09:01:30Z", "unaligned_time")]
    public async Task A_window_needs_whole_minutes_and_at_most_a_day_of_them(string query, string code) =>
        (await (await Team.CreateAsync()).SendAsync("GET", $"stats/events/series?name=n&{query}")).AssertProblem(
            400,
            code
        );

    [Fact]
    public async Task A_response_names_the_fields_that_no_event_of_the_window_has()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Custom("""{"name":"n","ms":"9000","ok":true}"""),
            Custom("""{"name":"n","late":1}""", minute: 1),
            Custom("""{"name":"other","sensor":"front"}""")
        );
        const string Query =
            "name=n&to=2025-11-03T09:01:00Z&value=data.late&group_by=data.ok,version&filter=data.ms>5&distinct=data.sensor&share=data.雷!=x";

        Assert.Equal(
            ["data.late", "version", "data.ms", "data.sensor", "data.雷"],
            (await SeriesAsync(team, Query))["missing_fields"]!.AsArray().Select(key => (string?)key)
        );
        var file = await team.SendAsync("GET", $"stats/events/series?{Query}&format=csv");
        Assert.Equal("data.late,version,data.ms,data.sensor,data.%E9%9B%B7", file.Header("X-Missing-Fields"));
    }

    [Fact]
    public async Task Text_that_the_database_cannot_encode_is_escaped_instead_of_dead_lettered()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(
            1,
            databaseOptions: "TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'"
        );
        await stores.StartProcessorsAsync();
        var team = new Team(stores, (await stores.StartIngestAsync()).Url, "default");

        await team.TrackAsync(Custom("""{"action":"雷","达":1,"text":"😀"}""", type: "user_interaction"));

        await team.OkAsync(
            "POST",
            "events/batch",
            new { metadata = new { version = "2β" }, events = new[] { Custom("""{"name":"v"}""") } }
        );

        Assert.Equal(["%E9%9B%B7 1: %E8%BE%BE number 1", "v 1: "], await NamesAsync(team));
        Assert.Equal(["2%CE%B2 1"], await RowsAsync(team, "name=v&group_by=version"));
    }

    [Fact]
    public async Task An_exported_series_has_the_local_date_of_each_bucket()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Custom("""{"name":"n"}"""));
        const string Path = "stats/events/series?name=n&bucket=month&from=2024-01-01&tz=Asia/Tokyo";

        var file = Csv.Read((await team.SendAsync("GET", $"{Path}&format=csv")).Text);

        Assert.Equal(["start", "end", "is_other", "count", "date"], file[0]);
        // Midnight in Tokyo is still the previous month in UTC.
        var nextDay = DateOnly.ParseExact(file[1][0][..10], "O", null).AddDays(1);
        Assert.Equal((1, $"{nextDay:O}"), (nextDay.Day, file[1][^1]));
    }

    [Fact]
    public async Task A_file_for_a_spreadsheet_keeps_small_numbers_and_escapes_formulas()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Custom("""{"name":"n","v":0.00003,"t":"=1"}"""));

        var file = await team.SendAsync(
            "GET",
            "stats/events/series?name=n&value=data.v&group_by=data.t&format=csv&bom=true"
        );

        Assert.Equal(["'=1", "false", "1", "0", "0", "3E-05"], Csv.Read(file.Text)[1][2..8]);
    }

    [Fact]
    public async Task The_commands_of_the_guide_send_an_event_and_measure_it()
    {
        const string Queries = "docs/analyze/query-events.md";
        var team = await Team.CreateAsync();
        async Task<string> RunGuideSectionAsync(string heading, string page = "docs/send/custom-events.md")
        {
            var script = $$"""
                INGEST_URL={{team.Url.GetLeftPart(UriPartial.Authority)}}
                curl() { command curl -H 'X-API-Key: {{TeamHosts.Keys[
                    "admin"
                ].Text}}' -H 'X-Tenant: {{team.Tenant}}' "$@"; }
                {{Documentation.Commands(page, heading)}}
                """;
            return (await Bash.RunAsync(script, TimeSpan.FromMinutes(1))).Output;
        }

        await RunGuideSectionAsync("Send an event");
        await team.Stores.WaitUntilStoredAsync();

        Assert.Matches("\"data.sensor\":\"front\".*\"p95\":120000", await RunGuideSectionAsync("Query it"));
        Assert.Equal("""{"is_readable":true}""", await RunGuideSectionAsync("Query interactions", Queries));

        var box = Custom(
            """{"type":"create","annotationType":"box","duration":750,"success":true,"label":"car"}""",
            type: "annotation"
        );
        var returned = Custom("""{"type":"invalid","taskId":"t","reason":"blurred"}""", type: "task_status");
        await team.TrackAsync([
            .. new[] { box, returned }.Select(e =>
            {
                var now = JsonSerializer.SerializeToNode(e)!;
                now["timestamp"] = DateTime.UtcNow;
                return now;
            }),
        ]);
        Assert.Matches(
            "\"data.label\":\"car\".*\"p50\":750.*\"team\":null.*\"p50\":750.*\"data.reason\":\"blurred\"",
            await RunGuideSectionAsync("Query work events", Queries)
        );
    }

    [Theory]
    [InlineData("0.00001", "1E-05 1")]
    [InlineData("1e-5", "1E-05 1")]
    [InlineData("2.0", "2 1")]
    [InlineData("1.10", "1.10 1")]
    [InlineData("9007199254740993", "9007199254740993 1")]
    public async Task A_filter_matches_any_notation_of_a_number_but_only_the_exact_text(string filter, string row)
    {
        var team = await Team.CreateAsync();
        string[] values = ["0.00001", "2", "\"1.1\"", "\"1.10\"", "9007199254740992", "9007199254740993"];
        await team.TrackAsync([.. values.Select(v => Custom($$"""{"name":"n","v":{{v}}}"""))]);

        Assert.Equal([row], await RowsAsync(team, $"name=n&group_by=data.v&filter=data.v={filter}"));
    }

    [Fact]
    public async Task Rejected_and_dropped_custom_events_are_counted_but_not_as_missing_work()
    {
        var team = await Team.CreateAsync();
        object[] events =
        [
            Custom("""{"name":"n"}"""),
            Custom("{}"),
            Custom("""{"action":"a"}""", type: "user_interaction"),
        ];

        await team.OkAsync("POST", "events/batch", new { metadata = new { dropped = 5 }, events = events[..2] });
        await team.OkAsync("POST", "events/batch", new { metadata = new { dropped = 2 }, events });

        await Until.DoneAsync(
            "all are counted",
            () => team.OkAsync("GET", "stats/quality"),
            quality => (int?)quality["client_dropped"] == 7 && (int?)quality["rejected"]!["invalid_custom_event"] == 2
        );
        Assert.Equal(2, (int)(await team.OkAsync("GET", "stats/timesheet/summary?days=2"))["events_not_accepted"]!);
    }
}
