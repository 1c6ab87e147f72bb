using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>A silent sender fires until it returns or is dismissed.</summary>
[Slow]
public sealed class SilenceTests
{
    static JsonNode Stops(string name, string limit = "2h") =>
        Json(
            $"{{'cron':'{Rarely}','input':{{'name':'{name}','each':'data.sensor','silent_for':'{limit}','window':'3d'}}}}"
        );

    static async Task<string> FiringAsync(AlertingHosts hosts, string name) =>
        string.Join(
            ' ',
            (await hosts.JudgedAsync(name))
                .GetProperty("groups")
                .EnumerateArray()
                .Select(g => $"{g.GetProperty("group")}")
                .Order()
        );

    [Fact]
    [Release]
    public async Task Neither_time_nor_a_new_limit_a_failure_or_an_erasure_forgets_a_silent_sender_or_a_dismissal()
    {
        await using var hosts = await StartAsync();
        var eves = Event("beat", 30, "'sensor':'eves'");
        eves["user_id"] = "eve";
        await hosts.SendAsync(Event("beat", 26, "'sensor':'dead'"), Event("beat", 28, "'sensor':'retired'"), eves);
        await hosts.Pipeline.WaitUntilStoredAsync();
        await ChangeEventsAsync("UPDATE rev_1.events SET occurred_at = occurred_at - interval '480 hours'");
        await hosts.PutAsync("stops", Stops("beat"));
        Assert.Equal("no_data", await hosts.StateAsync("stops"));
        // The schedule was created when those events were new, and the processors were down since.
        await hosts.ExecuteAsync(
            "UPDATE control.schedules SET watched_since = watched_since - interval '480 hours', judged_due_at = judged_due_at - interval '480 hours'"
        );
        await hosts.SendAsync(Event("beat", 0, "'sensor':'alive'"));
        await hosts.RunAsync("stops");
        Assert.Equal("data.sensor=dead data.sensor=eves data.sensor=retired", await FiringAsync(hosts, "stops"));
        await hosts.DismissAsync("stops", "{'group':'data.sensor=retired'}");
        await hosts.DismissAsync("stops", "{'group':'data.sensor=eves'}");
        Assert.Equal("data.sensor=dead", await FiringAsync(hosts, "stops"));

        var (_, erasure) = await hosts.CallAsync(HttpMethod.Delete, "events/events/eve");
        await Until.DoneAsync(
            "the erasure is done",
            () => hosts.GetAsync($"erasures/{erasure.GetProperty("erasure_id")}"),
            receipt => $"{receipt.GetProperty("status")}" == "done"
        );
        Assert.Equal("data.sensor=dead", await FiringAsync(hosts, "stops"));
        Assert.Equal(1, await hosts.Pipeline.CountAsync("control.schedules, unnest(dismissed)"));

        // From here on, retention has left only the schedule to know the sender.
        await ChangeEventsAsync("DELETE FROM rev_1.events WHERE occurred_at < now() - interval '10 days'");
        await hosts.PutAsync("stops", Stops("beat", "3h"));
        Assert.Equal("data.sensor=dead", await FiringAsync(hosts, "stops"));
        await hosts.SendAsync(Event("beat", 0, "'sensor':['a','b']"));
        await hosts.RunAsync("stops");
        Assert.Equal("failing", await hosts.StateAsync("stops"));
        await ChangeEventsAsync("DELETE FROM rev_1.events WHERE strpos(packed, '[') > 0");
        await hosts.RunAsync("stops");
        Assert.Equal(
            ("data.sensor=dead", "firing"),
            (await FiringAsync(hosts, "stops"), await hosts.StateAsync("stops"))
        );

        async Task ChangeEventsAsync(string sql)
        {
            await hosts.ExecuteAsync(sql);
            await hosts.Pipeline.Database.RebuildBlocksAsync();
        }
    }

    [Fact]
    public async Task Silent_senders_beyond_the_limit_are_counted_and_all_can_be_dismissed()
    {
        await using var hosts = await StartAsync();
        foreach (var batch in Enumerable.Range(0, 1200).Chunk(1000))
            await hosts.SendAsync(batch.Select(i => Event("beat", 3 + (i / 100.0), $"'sensor':'s{i}'")));
        await hosts.SendAsync(Event("beat", 0, "'sensor':'alive'"), Event("beat", 9));
        await hosts.PutAsync("stops", Stops("beat"));

        var schedule = await hosts.JudgedAsync("stops");
        Assert.Equal(1000, schedule.GetProperty("groups").GetArrayLength());
        Assert.EndsWith("1200 of 1201.", $"{schedule.GetProperty("reason")}", StringComparison.Ordinal);
        var alerts = await hosts.Alertmanager.UntilAsync("the rest is counted", all =>
            all.Any(a => a.Labels.ContainsKey("overflow"))
        );
        Assert.EndsWith(
            ": 1150",
            alerts.Single(a => a.Labels.ContainsKey("overflow")).Annotations["summary"],
            StringComparison.Ordinal
        );
        foreach (
            var (body, status) in ((string, HttpStatusCode)[])
                [
                    ("{}", HttpStatusCode.BadRequest),
                    ("{'all':true,'group':'data.sensor=s1'}", HttpStatusCode.BadRequest),
                    ("{'grup':'data.sensor=s1'}", HttpStatusCode.BadRequest),
                    ("{'group':'data.sensor=alive'}", HttpStatusCode.Conflict),
                ]
        )
            Assert.Equal(
                status,
                (await hosts.CallAsync(HttpMethod.Post, "schedules/stops/dismissals", Json(body))).Status
            );

        await hosts.DismissAsync("stops", "{'all':true}");
        Assert.Equal("ok", await hosts.StateAsync("stops"));
        await hosts.AlertsAreAsync();
        await hosts.SendAsync(Event("beat", 2.5, "'sensor':'s7'"));
        await hosts.RunAsync("stops");
        Assert.Equal("data.sensor=s7", await FiringAsync(hosts, "stops"));
    }
}
