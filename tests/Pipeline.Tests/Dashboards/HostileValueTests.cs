using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Senders choose the ids, and a link can set any variable. Neither can break a query or add to it.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class HostileValueTests(LoadedQuarter quarter)
{
    const string Tenant = "hostile";

    static readonly string[] Ids =
    [
        "$x()",
        "$__timeFrom()",
        "$__unixEpochFilter(x)",
        "$__timeFilter(",
        "); SELECT 1 / 0; --",
        "{a,b}",
        @"$__interval ${person} [[tool]] '\"" %27%27 雷达",
    ];

    Viewer Viewer => quarter.Viewer.With($"pipeline.tenant={Tenant}");

    /// <summary>Each id is a project, a person, a tool, an event's name and a field.</summary>
    internal static IEnumerable<TraceEvent> Events() =>
        from id in Ids
        from sent in new (string Type, string Data)[]
        {
            ("task_status", """{"type":"submit","taskId":"1"}"""),
            ("custom", JsonSerializer.Serialize(new Dictionary<string, object> { ["name"] = id, [id] = 7 })),
        }
        let json = JsonEncodedText.Encode(id).Value
        select Raw.Event("2026-08-05T09:00:00Z", sent.Type, sent.Data, json, json) with
        {
            Tenant = Tenant,
            BatchTool = id,
        };

    [Fact]
    public async Task Every_dashboard_opens_with_a_hostile_id_as_its_first_option()
    {
        foreach (var uid in DashboardFiles.Efficiency)
            Assert.NotEmpty((await Viewer.OpenAsync(uid)).Panels);
        Assert.StartsWith("$", (await Viewer.OpenAsync("pipeline-project")).Variable("project")!.Value);
    }

    [Fact]
    public async Task Panels_find_the_rows_of_each_hostile_id()
    {
        foreach (var id in Ids)
        {
            var annotator = await Viewer.OpenAsync("pipeline-annotator", ("project", id), ("person", id));
            Assert.Equal("1", annotator["How many tasks were submitted?"].Stat.Text);
            var tools = await Viewer.OpenAsync("pipeline-tools", ("project", id), ("tool", id));
            Assert.Equal(id, Assert.Single(tools["Which tools are slow or failing?"].Column("Tool")).Text);
            var events = await Viewer.OpenAsync("pipeline-events", ("name", id), ("project", id));
            Assert.Equal("7", Assert.Single(events["How do the groups compare?"].Column("Sum")).Text);
        }
    }

    /// <summary>An unclosed macro consumes its string's closing quote, so the next value would be read as SQL.</summary>
    [Theory]
    [InlineData("$__timeFilter(", "); SELECT 1 / 0; --")]
    [InlineData("a$b(c)\0", "0xff")]
    public async Task No_value_in_a_link_makes_a_panel_fail(string even, string odd)
    {
        foreach (var (uid, board) in DashboardFiles.All)
        {
            var lists = DashboardFiles.Variables(board).Where(v => DashboardFiles.Text(v, "type") == "query");
            var values = lists.Select((list, i) => (DashboardFiles.Text(list, "name"), i % 2 == 0 ? even : odd));
            Assert.NotEmpty((await Viewer.OpenAsync(uid, [.. values, ("statistic", even), ("timezone", even)])).Panels);
        }
    }

    [Fact]
    public void Every_variable_in_SQL_is_passed_through_panel_variable_and_in_InfluxQL_as_a_regex()
    {
        Assert.All(DashboardFiles.Queries("sql"), query =>
            AssertOnly(query, @"pipeline\.panel_variable\('\$\{\w+:percentencode\}', true\)|\$__time(From|To|Filter)\(")
        );
        Assert.All(DashboardFiles.Queries("influxql"), query =>
            AssertOnly(query, @"/\^\$\{\w+:regex\}\$/|'\$\{\w+:percentencode\}'|\$timeFilter|\$__interval")
        );

        static void AssertOnly(BoardQuery query, string allowed) =>
            Assert.DoesNotMatch(@"\$[{\w]|\[\[", Regex.Replace(query.Text, allowed, ""));
    }
}
