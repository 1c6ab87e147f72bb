using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Statistics.Events.EventCalls;

namespace Pipeline.Features.Tests.Statistics.Events;

public sealed class WorkEventQueryTests
{
    static object Box(string fields, string user = "ada", int minute = 0) =>
        Custom($$"""{"annotationType":"box","success":true,{{fields}}}""", user, minute, "annotation");

    [Fact]
    public async Task Durations_are_measured_by_label_with_synonyms_normalized_and_outliers_kept()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Box("""  "type":"Created","duration":"1000","label":"car","source":"AI"  """),
            Box("""  "type":"create","duration":90000000,"label":"car","source":"model"  """),
            Box("""  "type":"add","duration":0,"durationUnknown":true,"label":"bus","source":"auto"  """),
            Custom("""{"name":"annotation","duration":5}"""),
            Custom("""{"action":"heartbeat"}""", type: "user_interaction"),
            Custom("""{"action":"zoom"}""", type: "user_interaction")
        );

        Assert.Equal(
            ["bus create model 1 1 null", "car create model 2 0 90001000"],
            await RowsAsync(
                team,
                "type=annotation&value=data.duration&group_by=data.label,data.type,data.source",
                "count missing sum"
            )
        );
        Assert.Equal(["1 5"], await RowsAsync(team, "name=annotation&value=data.duration", "count sum"));
        Assert.Equal(["zoom 1"], await RowsAsync(team, "type=user_interaction&group_by=data.action"));
        Assert.Equal(
            "annotation 3",
            Team.Fields(Assert.Single((await team.OkAsync("GET", "stats/events"))["types"]!.AsArray()), "name count")
        );
    }

    [Fact]
    public async Task A_text_of_a_work_event_is_hidden_until_an_operator_opens_its_field()
    {
        var (team, other) = (await Team.CreateAsync(), await Team.CreateAsync());
        const string Open = "ops/event-texts?type=task_status&field=data.reason";
        await team.TrackAsync(
            Custom(
                """{"type":"mark_invalid","taskId":"t","reason":"secret","assignee":4711,"notes":["secret"],"box":[1,2]}""",
                type: "task_status"
            )
        );
        await other.OkAsync("PUT", Open);
        await team.OkAsync("PUT", "ops/event-texts?type=annotation&field=data.reason");
        await AssertHiddenAsync();

        (await (team with { Role = "events,team" }).SendAsync("PUT", Open)).AssertProblem(403, "scope_missing");
        await team.OkAsync("PUT", Open);
        Assert.Equal(["secret 1"], await RowsAsync(team, "type=task_status&group_by=data.reason"));
        Assert.Equal(
            """{"type":"mark_invalid","reason":"secret","box":[1,2]}""",
            (await team.OkAsync("GET", "stats/events/rows?type=task_status"))["rows"]![0]!["data"]!.ToJsonString()
        );

        await team.OkAsync("DELETE", Open);
        await AssertHiddenAsync();
        (await team.SendAsync("DELETE", "ops/event-texts?type=annotation&field=data.label")).AssertProblem(
            400,
            "invalid_parameter"
        );

        async Task AssertHiddenAsync()
        {
            foreach (
                var path in (string[])
                    [
                        "series?group_by=data.reason,data.assignee&",
                        "series?filter=data.reason>0&distinct=data.reason&",
                        "rows?sort=data.reason&",
                    ]
            )
            {
                var response = await team.OkAsync("GET", $"stats/events/{path}type=task_status");
                Assert.Equal("data.reason", (string?)response["hidden_fields"]![0]);
                Assert.Empty(response["missing_fields"]!.AsArray());
                Assert.Contains("ops/event-texts", response["incomplete_reasons"]!.ToJsonString());
                Assert.DoesNotMatch("secret|\"4711|:4711", response.ToJsonString());
            }
            var file = await team.SendAsync("GET", "stats/events/rows?type=task_status&format=csv");
            Assert.DoesNotContain("secret", file.Text);
            Assert.Contains("data.notes", file.Header("X-Hidden-Fields"));
            Assert.Contains(
                "reason",
                (await team.OkAsync("GET", "stats/events"))["types"]![0]!["hidden_fields"]!.ToJsonString()
            );
        }
    }

    [Fact]
    public async Task A_team_is_the_persons_team_now_and_several_values_mean_one_of()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync([
            .. ((string[])["ada", "bo", "cy"]).Select(user => Box(""" "type":"create","duration":1 """, user)),
        ]);
        Assert.Equal(["null 3"], await RowsAsync(team, "type=annotation&group_by=team"));

        await team.OkAsync("PUT", "team/people/ada", new { team = "red" });
        await team.OkAsync("PUT", "team/people/bo", new { team = "blue" });

        Assert.Equal(["blue 1", "red 1", "null 1"], await RowsAsync(team, "type=annotation&group_by=team"));
        Assert.Equal(
            ["ada 1", "cy 1"],
            await RowsAsync(team, "type=annotation&group_by=user_id&filter=team=red&filter=team=null")
        );
    }

    [Fact]
    public async Task The_query_chooses_how_many_groups_get_rows_and_which()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync([.. Enumerable.Range(0, 300).Select(i => Custom($$"""{"name":"n","i":{{i}}}"""))]);

        Assert.Equal(300, (await RowsAsync(team, "name=n&group_by=data.i&groups=10000")).Length);
        Assert.Equal(
            ["298 1", "299 1", "null 298"],
            await RowsAsync(team, "name=n&group_by=data.i&value=data.i&groups=2&top_by=p95")
        );
    }
}
