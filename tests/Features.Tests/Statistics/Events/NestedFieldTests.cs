using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Statistics.Events.EventCalls;

namespace Pipeline.Features.Tests.Statistics.Events;

public sealed class NestedFieldTests
{
    [Theory]
    [InlineData("""  "a":{"name":"x","b":{"c":{"d":{"e":1,"f":{"g":2}}}}}  """, """{"a.name":"x","a.b.c.d.e":1}""")]
    [InlineData("""  "a":{"b":1,"c":2},"a.b":"top"  """, """{"a.b":"top","a.c":2}""")]
    [InlineData("""  "a.b":null,"a":{"b":1}  """, "{}")]
    [InlineData("""  "a":{"b":1},"a":{"c":2,"c":null,"d":true}  """, """{"a.d":true}""")]
    [InlineData(
        """  "a":[{"b":1}],"c":{"\n":1},"assignee":{"id":"eve"},"r":{"user_id":{"id":"eve"}}  """,
        """{"a":[{"b":1}]}"""
    )]
    public async Task A_nested_field_is_stored_under_its_path(string fields, string expected)
    {
        var team = await Team.CreateAsync();

        await team.TrackAsync(Custom($$"""{"name":"n",{{fields}}}"""));

        var page = await team.OkAsync("GET", "stats/events/rows?name=n");
        Assert.Equal(expected, page["rows"]![0]!["data"]!.ToJsonString());
    }

    [Fact]
    public async Task Nested_texts_of_interactions_are_hidden_from_every_query()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Custom("""{"action":"type","box":{"text":"secret","x":3}}""", type: "user_interaction"));

        Assert.Equal(["type 1: box.x number 1"], await NamesAsync(team));
        string[] paths =
        [
            "series?name=type&group_by=data.box.text",
            "series?name=type&filter=data.box.text!=secret",
            "series?name=type&share=data.box.text=secret",
            "series?name=type&distinct=data.box.text",
            "rows?name=type",
        ];
        foreach (var path in paths)
        {
            var response = await team.OkAsync("GET", $"stats/events/{path}");
            Assert.Contains("texts_hidden", Reasons(response));
            Assert.Single(response["rows"]!.AsArray());
            Assert.DoesNotContain("secret", response.ToJsonString(), StringComparison.Ordinal);
        }
        Assert.Equal(["0"], await RowsAsync(team, "name=type&share=data.box.text=secret", "share"));

        await team.OkAsync("PUT", "ops/interaction-texts");
        Assert.Equal(["secret 1"], await RowsAsync(team, "name=type&group_by=data.box.text"));
    }

    [Fact]
    public async Task A_query_says_when_it_may_need_a_field_beyond_the_limit()
    {
        var team = await Team.CreateAsync();
        string Wide(int count) => string.Join(',', Enumerable.Range(1, count).Select(i => $"\"f{i}\":{i}"));
        await team.TrackAsync(
            Custom($$"""{"name":"fits","wide":{ {{Wide(1000)}} } }"""),
            Custom($$"""{"name":"cut","wide":{ {{Wide(1001)}} },"top":1 }"""),
            Custom($$"""{"name":"long","{{new string('x', 100)}}":{ {{Wide(400)}} } }""")
        );

        Assert.Contains("too_many_fields", Reasons(await SeriesAsync(team, "name=cut&value=data.wide.f1001")));
        Assert.Contains("too_many_fields", Reasons(await team.OkAsync("GET", "stats/events/rows?name=long")));
        foreach (
            var query in (string[])["fits&value=data.wide.f1001", "cut&value=data.wide.f1000", "cut&value=data.top"]
        )
            Assert.DoesNotContain("too_many_fields", Reasons(await SeriesAsync(team, $"name={query}")));
        Assert.StartsWith(
            "cut 1: top number 1, wide.f1 number 1",
            (await NamesAsync(team))[0],
            StringComparison.Ordinal
        );
    }
}
