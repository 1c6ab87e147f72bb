using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

[Slow]
public sealed class WorkEventScheduleTests
{
    static JsonNode Box(int person, int ms, string fields = "", double hoursAgo = 1.5)
    {
        var box = Event(
            "box",
            hoursAgo,
            $"'type':'create','annotationType':'box','success':true,'duration':{ms}{fields}",
            "annotation"
        );
        box["user_id"] = $"u{person}";
        return box;
    }

    static async Task<JsonElement> AnalyzeAsync(AlertingHosts hosts, string algorithm, string events) =>
        (
            await hosts.CallAsync(
                HttpMethod.Post,
                "analyze",
                Json($"{{'algorithm':'{algorithm}','input':{{'events':{{'to':'now',{events}}}}}}}")
            )
        ).Body;

    [Fact]
    public async Task A_schedule_watches_each_of_1000_people_and_waits_for_the_blocks_after_an_upgrade()
    {
        await using var hosts = await StartAsync();
        await hosts.SendAsync(
            Enumerable.Range(0, 1000).Select(i => Box(i, i == 777 ? 5000 : i, i < 10 ? $",'points':{3 * i}" : ""))
        );
        await hosts.Pipeline.WaitUntilStoredAsync();

        var correlation = await AnalyzeAsync(
            hosts,
            "correlation",
            "'type':'annotation','value':['data.duration','data.points']"
        );
        Assert.Equal(1, correlation.GetProperty("result").GetProperty("value").GetDouble(), 1e-9);
        Assert.Contains("are left out: 990", $"{correlation.GetProperty("metadata").GetProperty("warnings")}");
        // The other hour has smaller maxima of both fields.
        await hosts.SendAsync(Box(0, 1, ",'points':1", hoursAgo: 3));
        await hosts.Pipeline.WaitUntilStoredAsync();
        var hourly = await AnalyzeAsync(
            hosts,
            "linear_regression",
            "'type':'annotation','metric':'max','bucket':'hour','skip_empty':true,'value':['data.points','data.duration']"
        );
        Assert.True(hourly.TryGetProperty("result", out var fit), $"{hourly}");
        Assert.Equal(4999.0 / 26, fit.GetProperty("coefficients")[1].GetProperty("estimate").GetDouble(), 1e-9);
        Assert.Contains(
            "/input/events/value",
            $"{await AnalyzeAsync(hosts, "correlation", "'type':'annotation','value':['data.duration','data.point']")}"
        );

        // The lock keeps the processors from building the blocks.
        await hosts.Pipeline.Database.UnbuildBlocksAsync();
        await using (var session = await hosts.Pipeline.Database.OpenLiveAsync())
        {
            await using var hold = new Npgsql.NpgsqlCommand("BEGIN; SELECT FROM unbuilt_events FOR UPDATE", session);
            await hold.ExecuteNonQueryAsync();
            Assert.Contains("still preparing", $"{await AnalyzeAsync(hosts, "sum", "'type':'annotation'")}");
            await hosts.PutAsync(
                "slow",
                Limit("'type':'annotation','metric':'max','value':'data.duration','each':'user'")
            );
            await hosts.PutAsync(
                "work",
                Json(
                    $"{{'algorithm':'sum','cron':'{Rarely}','input':{{'metric':'events','project_id':'p','window':'2d'}}}}"
                )
            );
            await hosts.JudgedAsync("work");
            Assert.Equal("new", $"{(await hosts.GetAsync("schedules/slow")).GetProperty("state")}");
        }

        var judged = await hosts.JudgedAsync("slow");
        Assert.Equal("firing", $"{judged.GetProperty("state")}");
        Assert.Contains("1 of 1000", $"{judged.GetProperty("reason")}");
        Assert.Equal(1000, await hosts.Pipeline.CountAsync("control.scheduled_runs WHERE schedule = 'slow'"));
    }
}
