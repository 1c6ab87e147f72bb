using System.Text.Json;
using Npgsql;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Hosting.Http.Queries;
using static Pipeline.Features.Tests.Statistics.Events.EventCalls;

namespace Pipeline.Features.Tests.Statistics.Events;

/// <summary>The API and Grafana's function have a parser each, so every case goes through both.</summary>
public sealed class FilterSyntaxTests
{
    static readonly string LongText = new('x', 300);

    /// <summary>An event's label, and its <c>data.v</c> as JSON.</summary>
    static readonly (string Label, string Json)[] Values =
    [
        ("yes", "true"),
        ("no", "false"),
        ("true", "\"true\""),
        ("True", "\"True\""),
        ("TRUE", "\"TRUE\""),
        ("500", "500"),
        ("1500", "1500"),
        ("1.1", "1.1"),
        ("1.10", "\"1.10\""),
        ("null-text", "\"null\""),
        ("None", "\"None\""),
        ("none", "\"none\""),
        ("a", "\"a\""),
        ("quoted", "\"\\\"a\\\"\""),
        ("spaces", "\" a \""),
        ("sign", "\"=a\""),
        ("tag", "\"<b>\""),
        ("backslash", "\"\\\\a\""),
        ("inner", "\"it's a=b\""),
        ("joined", "\"a,data.w=1\""),
        ("empty", "\"\""),
        ("long", $"\"{LongText}\""),
        ("null", "null"),
        ("array", "[1]"),
    ];

    static readonly Lazy<Task<Team>> Shared = new(async () =>
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync([
            .. Values.Select(v => Custom($$"""{"name":"n","label":"{{v.Label}}","v":{{v.Json}}}""")),
            Custom("""{"name":"n","label":"absent","v ":1}"""),
        ]);
        return team;
    });

    static IEnumerable<string> Labels => Values.Select(v => v.Label).Append("absent");

    [Theory]
    [InlineData("data.v=true", "yes true")]
    [InlineData("data.v=True", "yes True")]
    [InlineData("data.v=TRUE", "yes TRUE")]
    [InlineData("data.v=fAlse", "no")]
    [InlineData(@"data.v=\True", "True")]
    [InlineData(@"data.v=\true", "yes true")]
    [InlineData("data.v=null", "null absent")]
    [InlineData(@"data.v=\null", "null-text")]
    [InlineData(@"data.v=\None", "None")]
    [InlineData("data.v=none", "none")]
    [InlineData("data.v=a", "a")]
    [InlineData("data.v=A", "")]
    [InlineData(@"data.v=\a", "a")]
    [InlineData(@"data.v=\\a", "backslash")]
    [InlineData("data.v=\\\"a\"", "quoted")]
    [InlineData(@"data.v=\ a ", "spaces")]
    [InlineData(@"data.v=\=a", "sign")]
    [InlineData(@"data.v=\<b>", "tag")]
    [InlineData(@"data.v=\a,data.w=1", "joined")]
    [InlineData("data.v=it's a=b", "inner")]
    [InlineData("data.v=", "empty")]
    [InlineData(@"data.v=\", "empty")]
    [InlineData("data.v=LONG", "long")]
    [InlineData("data.v=1.10", "1.1 1.10")]
    [InlineData(@"data.v=\1.10", "1.10")]
    [InlineData("data.v=1.5e3", "1500")]
    [InlineData(@"data.v\ =1", "absent")]
    [InlineData("data.v>=1000", "1500")]
    [InlineData("data.v> 1000 ", "1500")]
    [InlineData("data.v<=500", "500 1.1")]
    [InlineData(@"event_type=\user_interaction", "")]
    public async Task A_filter_selects_these_events_and_its_negation_the_others(string filter, string labels)
    {
        filter = filter.Replace("LONG", LongText, StringComparison.Ordinal);
        var expected = labels.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        await AssertSelectsAsync(filter, expected);
        if (KeyFilter.Parse(filter) is { Operator: "=" } parsed)
            await AssertSelectsAsync($"{parsed with { Operator = "!=" }}", Labels.Except(expected));
    }

    [Theory]
    [InlineData("data.v==1500", "data.v=1500")]
    [InlineData("data.v===a", "data.v=a")]
    [InlineData("data.v!==a", "data.v!=a")]
    [InlineData("data.v=!a", "data.v!=a")]
    [InlineData("data.v<>500", "data.v!=500")]
    [InlineData("data.v=>1000", "data.v>=1000")]
    [InlineData("data.v=<1000", "data.v<=1000")]
    [InlineData("data.v>==1000", "data.v>=1000")]
    [InlineData("data.v>>1000", "data.v>1000")]
    [InlineData("data.v = 1500", "data.v=1500")]
    [InlineData("data.v =a", "data.v=a")]
    [InlineData("data.v!= a", "data.v!=a")]
    [InlineData("data.v=\u00a0a", "data.v=a")]
    [InlineData("data.v >= 1000", "data.v>=1000")]
    [InlineData("data.v=a ", "data.v=a")]
    [InlineData("data.v=a\n", "data.v=a")]
    [InlineData("data.v=\"a\"", "data.v=a")]
    [InlineData("data.v!='a'", "data.v!=a")]
    [InlineData("data.v=“a”", "data.v=a")]
    [InlineData("data.v=‘a’", "data.v=a")]
    [InlineData("data.v=„a“", "data.v=a")]
    [InlineData("data.v=「a」", "data.v=a")]
    [InlineData("data.v=`a`", "data.v=a")]
    [InlineData("data.v=\"a", "data.v=a")]
    [InlineData("data.v == \"a\"", "data.v=a")]
    [InlineData("tool=='cvat'", "tool=cvat")]
    [InlineData("data.v=NULL", "data.v=null")]
    [InlineData("data.v!=None", "data.v!=null")]
    [InlineData("data.v==null", "data.v=null")]
    [InlineData("data.v=undefined", "data.v=null")]
    [InlineData("data.v=(none)", "data.v=null")]
    [InlineData("data.v=<b>", "backslash")]
    [InlineData("data.v=~a.*", "backslash")]
    [InlineData("data.v=a,data.w=1", "backslash")]
    [InlineData("data.v=a AND data.w>1", "backslash")]
    [InlineData("data.v>null", "number")]
    [InlineData(@"data.v>\5", "number")]
    [InlineData("data.v>'5'", "number")]
    [InlineData("data.v> =5", "number")]
    [InlineData("data.v", "data.ms>=1000")]
    [InlineData("event_type=Custom", "user_interaction")]
    [InlineData("event_type=null", "user_interaction")]
    public async Task A_mistyped_filter_is_an_error_that_shows_the_right_spelling(string filter, string advice)
    {
        var team = await Shared.Value;
        foreach (
            var (route, parameter) in ((string, string)[])
                [("series", "filter"), ("series", "share"), ("rows", "filter")]
        )
        {
            var response = await team.SendAsync(
                "GET",
                $"stats/events/{route}?name=n&{parameter}={Uri.EscapeDataString(filter)}"
            );
            response.AssertProblem(400, "invalid_parameter");
            Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
            Assert.Contains(advice, response.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
        foreach (var argument in (string[])["p_conditions => ARRAY[$2]", "p_share => ARRAY[$2]"])
            Assert.Contains(advice, await PanelErrorAsync(argument, filter), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_in_a_mapping_selects_exactly_its_group()
    {
        var rows = (await SeriesAsync(await Shared.Value, "name=n&group_by=data.v,data.label"))["rows"]!.AsArray();
        var groups = rows.ToLookup(row => (string?)row!["group"]!["data.v"], row => $"{row!["group"]!["data.label"]}");

        foreach (var group in groups)
        {
            await AssertSelectsAsync(
                group.Key is null ? "data.v=null" : $"{KeyFilter.Exact("data.v", group.Key)}",
                group.Except(["array"])
            );
            if (group.Key is not null)
                Assert.Equivalent(
                    group.ToList(),
                    await PanelAsync("p_filters => jsonb_build_object('data.v', $2::text)", group.Key),
                    strict: true
                );
        }
        Assert.Equal(["1.1", "1500"], await PanelAsync("p_filters => $2::jsonb", """{"data.v":[1.100,1500.0]}"""));
        await PanelErrorAsync("p_filters => $2::jsonb", """{"data.v":null}""");
    }

    [Fact]
    public async Task Several_values_for_one_key_mean_one_of_them()
    {
        const string Both = "p_conditions => string_to_array($2, ' ')";
        var team = await Shared.Value;

        Assert.Equal(["2"], await RowsAsync(team, "name=n&filter=data.v=null&filter=data.v=null&filter=data.v!=a"));
        Assert.Equal(["3"], await RowsAsync(team, "name=n&filter=data.v=null&filter=data.v=a"));
        Assert.Equal(["absent", "null"], await PanelAsync(Both, "data.v=null data.v=null data.v!=a"));
        Assert.Equal(["a", "absent", "null"], await PanelAsync(Both, "data.v=null data.v=a"));
        Assert.Equal(["1500", "a"], await PanelAsync(Both, "data.v=a data.v=1500"));
    }

    [Fact]
    public async Task Null_selects_the_group_null_of_every_key_and_reveals_no_hidden_text()
    {
        var team = await Team.CreateAsync();
        var full = JsonSerializer.SerializeToNode(Custom("""{"name":"n","v":"shown"}"""))!;
        (full["task_id"], full["session_id"], full["tool"]) = ("t", "s", "editor");
        await team.OkAsync("POST", "events/batch", new { metadata = new { version = "1" }, events = new[] { full } });
        await team.TrackAsync(
            Custom("""{"action":"n","v":"hidden"}""", type: "user_interaction"),
            Custom("""{"action":"n"}""", type: "user_interaction")
        );

        foreach (var key in (string[])["data.v", "tool", "version", "task_id", "session_id"])
        {
            var query = $"name=n&group_by={key}";
            var groups = (await RowsAsync(team, query)).ToLookup(row =>
                row.StartsWith("null", StringComparison.Ordinal)
            );
            Assert.Equal(groups[true], await RowsAsync(team, $"{query}&filter={key}=null"));
            Assert.Equal(groups[false], await RowsAsync(team, $"{query}&filter={key}!=null"));
        }
        Assert.Equal(["2"], await RowsAsync(team, "name=n&filter=data.v=null"));
        Assert.Contains("texts_hidden", Reasons(await SeriesAsync(team, "name=n&filter=data.v!=null")));
    }

    [Fact]
    public async Task A_field_that_only_holds_arrays_has_a_value_and_is_not_missing()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Custom("""{"name":"n","errors":["a"]}"""), Custom("""{"name":"n","errors":null}"""));

        var series = await SeriesAsync(team, "name=n&filter=data.errors!=null");

        Assert.Equal((1, 0), ((int)series["rows"]![0]!["count"]!, series["missing_fields"]!.AsArray().Count));
    }

    static async Task AssertSelectsAsync(string filter, IEnumerable<string> labels)
    {
        var (team, escaped) = (await Shared.Value, Uri.EscapeDataString(filter));
        var expected = labels.Order(StringComparer.Ordinal).ToList();

        var filtered = await RowsAsync(team, $"name=n&group_by=data.label&filter={escaped}");
        var shares = await RowsAsync(team, $"name=n&group_by=data.label&share={escaped}", "share");
        var rows = (await team.OkAsync("GET", $"stats/events/rows?name=n&filter={escaped}"))["rows"]!.AsArray();

        Assert.Equal(expected.Select(label => $"{label} 1"), filtered);
        Assert.Equal(filtered, shares.Where(row => row.EndsWith(" 1", StringComparison.Ordinal)));
        Assert.Equal(expected, rows.Select(row => $"{row!["data"]!["label"]}").Order(StringComparer.Ordinal));
        Assert.Equal(expected, await PanelAsync("p_conditions => ARRAY[$2]", filter));
        Assert.Equal(expected, await PanelAsync("p_share => ARRAY[$2]", filter));
    }

    /// <param name="argument">A named argument of Grafana's function, in which $2 is <paramref name="text"/>.</param>
    /// <returns>The labels of the matching events.</returns>
    static async Task<List<string>> PanelAsync(string argument, string text)
    {
        var team = await Shared.Value;
        return await team.Stores.Database.RowsAsync(
            $"""
            SELECT part FROM set_config('pipeline.tenant', $1, true) AS tenant, pipeline.panel_event_series('2025-11-01Z',
                '2025-12-01Z', 'window', 'UTC', CASE tenant WHEN $1 THEN 'n' END, p_group_by => ARRAY['data.label'], {argument})
            WHERE share IS DISTINCT FROM 0 ORDER BY part COLLATE "C"
            """,
            row => row.GetString(0),
            team.Tenant,
            text
        );
    }

    static async Task<string> PanelErrorAsync(string argument, string text)
    {
        var error = await Assert.ThrowsAsync<PostgresException>(() => PanelAsync(argument, text));
        Assert.Equal(PostgresErrorCodes.InvalidParameterValue, error.SqlState);
        return error.MessageText;
    }
}
