using System.Net;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>An alert ends when its cause or its schedule is gone, and at no other time.</summary>
[Slow]
public sealed class AlertEndTests
{
    const string Frames = "'name':'frame','metric':'max','value':'data.ms'";

    [Fact]
    public async Task A_silent_sensor_fires_until_it_returns_and_an_erasure_resolves_nothing()
    {
        await using var hosts = await StartAsync();
        await hosts.SendAsync([
            Event("frame", 1, "'ms':9000,'sensor':'front'"),
            Event("beat", 26, "'sensor':'silent'"),
            Event("beat", 3, "'sensor':'returns'"),
            Event("beat", 100, "'sensor':'before the window'"),
            Event("beat", 0, "'sensor':'new'"),
            .. Enumerable.Range(0, 220).Select(i => Event("beat", 0.1, $"'sensor':'busy{i % 110}'")),
        ]);
        await hosts.PutAsync(
            "stops",
            Json(
                $"{{'cron':'{Rarely}','input':{{'name':'beat','each':'data.sensor','silent_for':'2h','window':'3d'}}}}"
            )
        );
        await hosts.PutAsync("sensors", Limit($"{Frames},'each':'data.sensor'"));
        await hosts.PutAsync("spared", Limit($"{Frames},'filter':['event_type=custom']"));
        await hosts.PutAsync("of-eve", Limit($"{Frames},'filter':{{'data.owner.user_id':'eve'}}"));
        string[] lasting =
        [
            "AnalysisAnomaly stops data.sensor=silent",
            "AnalysisAnomaly sensors data.sensor=front",
            "AnalysisAnomaly spared",
        ];
        await hosts.AlertsAreAsync([.. lasting, "AnalysisAnomaly stops data.sensor=returns", "ScheduleFailing of-eve"]);

        await hosts.SendAsync(Event("beat", 0, "'sensor':'returns'"));
        await hosts.RunAsync("stops");
        var before = await hosts.AlertsAreAsync([.. lasting, "ScheduleFailing of-eve"]);

        var (_, erasure) = await hosts.CallAsync(HttpMethod.Delete, "events/events/eve");
        await Until.DoneAsync(
            "the erasure is done",
            () => hosts.GetAsync($"erasures/{erasure.GetProperty("erasure_id")}"),
            receipt => $"{receipt.GetProperty("status")}" == "done"
        );
        Assert.Equal(("firing", "firing"), (await hosts.StateAsync("stops"), await hosts.StateAsync("sensors")));
        // An alert that had resolved in between would have a new start.
        Assert.Subset(
            before.Select(a => a.StartsAt).ToHashSet(),
            (await hosts.AlertsAreAsync(lasting)).Select(a => a.StartsAt).ToHashSet()
        );
        Assert.Equal(
            ["sensors 1 true", "spared 1 false"],
            await hosts.Pipeline.Database.RowsAsync(
                $"""
                SELECT schedule || ' ' || count(*) || ' ' || (min(finished_at) > (SELECT min(verified_at) FROM control.erasure_steps))
                FROM pipeline.scheduled_results GROUP BY schedule ORDER BY 1
                """,
                r => r.GetString(0)
            )
        );
        Assert.Equal(0, await hosts.Pipeline.CountAsync("control.stored_schedules WHERE name = 'of-eve'"));
    }

    [Fact]
    public async Task The_file_wins_and_a_schedule_that_no_processor_has_stops_alerting()
    {
        await using var hosts = await StartAsync();
        await hosts.SendAsync(Event("frame", 1, "'ms':9000"));
        await hosts.PutAsync("shared", Limit("'name':'other'"));
        var entry = Limit(Frames, more: "'name':'shared',");
        // The latest run must be due in this hour, so that the event's hour is complete.
        entry["cron"] = $"0 {DateTime.UtcNow.Hour} * * *";
        var only = entry.DeepClone();
        only["name"] = "only";
        hosts.WriteFile($"[{entry.ToJsonString()},{only.ToJsonString()}]");

        await hosts.AlertsAreAsync("AnalysisAnomaly shared", "AnalysisAnomaly only");
        foreach (var method in (HttpMethod[])[HttpMethod.Put, HttpMethod.Delete])
        {
            var (status, problem) = await hosts.CallAsync(
                method,
                "schedules/shared",
                method == HttpMethod.Put ? Limit(Frames) : null
            );
            Assert.Equal((HttpStatusCode.Conflict, "schedule_in_file"), (status, $"{problem.GetProperty("code")}"));
        }

        hosts.WriteFile("");
        await Until.TrueAsync("the processor has dropped them", Within, async () =>
            await hosts.Pipeline.CountAsync("control.schedules WHERE seen_at < now() - interval '7 seconds'") == 2
        );
        await hosts.AlertsAreAsync("AnalysisAnomaly shared", "AnalysisAnomaly only");
        await hosts.ExecuteAsync(
            "UPDATE control.schedules SET seen_at = seen_at - interval '1 minute' WHERE NOT is_stored"
        );

        await hosts.AlertsAreAsync();
        var left = await hosts.JudgedAsync("shared");
        Assert.Equal("api no_data", $"{left.GetProperty("source")} {left.GetProperty("state")}");
        Assert.Single((await hosts.GetAsync("schedules")).GetProperty("schedules").EnumerateArray());

        await hosts.Processors.StopAsync(Within);
        await hosts.ExecuteAsync("UPDATE control.schedules SET seen_at = seen_at - interval '1 minute'");
        Assert.Equal("failing", await hosts.StateAsync("shared"));
    }
}
