using System.Text;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Alerts;

public sealed class ScheduleApiTests
{
    const string Valid = """{"cron":"*/5 * * * *","input":{"name":"beat","silent_for":"30m"}}""";

    [Fact]
    [Smoke]
    public async Task A_schedule_belongs_to_its_tenant_and_its_changes_are_audited()
    {
        var (team, other) = (await Team.CreateAsync(), await Team.CreateAsync());
        var path = $"schedules/{team.Tenant}";

        Assert.Equal(201, (await team.SendAsync("PUT", path, Valid)).Status);
        Assert.Equal(200, (await team.SendAsync("PUT", path, Valid)).Status);

        var list = await team.OkAsync("GET", "schedules");
        var schedule = Assert.Single(list["schedules"]!.AsArray())!;
        Assert.Equal(("new", Valid), ($"{schedule["state"]}", schedule["definition"]!.ToJsonString()));
        Assert.False((bool)list["notifications"]!["is_set_up"]!);
        Assert.Empty((await other.OkAsync("GET", "schedules"))["schedules"]!.AsArray());
        foreach (
            var (method, route) in ((string, string)[])
                [("GET", path), ("GET", $"{path}/details"), ("POST", $"{path}/run"), ("DELETE", path)]
        )
            (await other.SendAsync(method, route)).AssertProblem(404, "unknown_schedule");
        await team.OkAsync("DELETE", path);
        (await team.SendAsync("GET", path)).AssertProblem(404, "unknown_schedule");
        Assert.Equal(
            ["PUT 201", "PUT 200", "DELETE 404", "DELETE 200"],
            await team.Stores.Database.RowsAsync(
                "SELECT e.method || ' ' || o.status FROM control.audit e JOIN control.audit o ON o.about = e.id WHERE e.path = $1 ORDER BY e.id",
                r => r.GetString(0),
                $"/api/v1/{path}"
            )
        );
    }

    [Fact]
    public async Task A_tenant_can_replace_a_schedule_at_the_limit_but_not_add_one()
    {
        var team = await Team.CreateAsync();
        for (var i = 0; i < 50; i++)
            await team.SendAsync("PUT", $"schedules/s{i}", Valid);

        (await team.SendAsync("PUT", "schedules/extra", Valid)).AssertProblem(409, "too_many_schedules");
        Assert.Equal(200, (await team.SendAsync("PUT", "schedules/s49", Valid.Replace("30m", "1h"))).Status);
    }

    [Fact]
    public async Task A_bad_body_is_rejected_and_a_body_with_a_byte_order_mark_is_read()
    {
        var team = await Team.CreateAsync();
        string Changed(string text) => Valid.Replace("\"name\":\"beat\"", text);
        string[] bodies =
        [
            "",
            "[]",
            "null",
            "{}",
            "{",
            """{"input":null,"cron":[]}""",
            Changed("\"name\":\"a\",\"name\":\"b\""),
            Changed("\"name\":\"\\ud800\""),
            Changed("\"\\ud800\":1"),
            Changed("\"name\":\"a\\u0000\""),
            Changed("\"name\":\"a\",\"user_id\":\"\\u0000\""),
            Changed("\"name\":\"a\",\"filter\":{\"data.k\":\"\\u0000\"}"),
            Changed("\"name\":\"a\",\"each\":{}"),
            Changed($"\"name\":{new string('[', 61)}{new string(']', 61)}"),
            Valid.Replace("\"cron\"", "\"tenant\":\"default\",\"cron\""),
            Valid.Replace("\"cron\"", "\"time_zone\":\"../../etc/passwd\",\"cron\""),
            """{"cron":"0 * * * *","algorithm":"sum","points":{"rows":["\u0000"]},"input":{"name":"a","window":"1d"}}""",
        ];
        foreach (var body in bodies)
            Assert.Equal((body, 400), (body, (await team.SendAsync("PUT", "schedules/s", body)).Status));
        (await team.SendAsync("PUT", "schedules/a%20b", Valid)).AssertProblem(400, "invalid_schedule");
        Assert.Equal(413, (await team.SendAsync("PUT", "schedules/s", Valid + new string(' ', 20_000))).Status);
        Assert.Empty((await team.OkAsync("GET", "schedules"))["schedules"]!.AsArray());

        Assert.Equal(
            201,
            (await team.SendAsync("PUT", "schedules/s", Encoding.UTF8.GetBytes($"\uFEFF{Valid}"))).Status
        );
    }
}
