using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

[Slow]
public sealed class ScheduleStateTests
{
    const string Max = "'metric':'max','value':'data.ms'";

    static readonly string[] States = ["new", "ok", "firing", "no_data", "failing"];

    [Fact]
    public async Task Every_state_leads_to_every_other_in_the_API_the_history_the_metric_and_Alertmanager()
    {
        await using var hosts = await StartAsync();
        // Each state has an event name that causes it.
        await hosts.SendAsync(
            Event("ok", 1, "'ms':300"),
            Event("firing", 1, "'ms':9000"),
            Event("failing", 1, "'ms':'9000'")
        );
        var moves = (from a in States from b in States where a != b select (Name: $"{a}-{b}", From: a, To: b)).ToList();

        await MoveAsync([.. moves.Where(m => m.From != "new").Select(m => (m.Name, m.From))]);
        await hosts.AlertsAreAsync(moves.SelectMany(m => Alerts(m.Name, m.From)));
        foreach (var (name, _, _) in moves.Where(m => m.To == "new"))
            await hosts.CallAsync(HttpMethod.Delete, $"schedules/{name}");
        await MoveAsync([.. moves.Select(m => (m.Name, m.To))]);

        // A failure doesn't resolve an anomaly.
        await hosts.AlertsAreAsync([.. moves.SelectMany(m => Alerts(m.Name, m.To)), "AnalysisAnomaly firing-failing"]);
        foreach (var (name, from, to) in moves.Where(m => m.To != "new"))
        {
            var history = (await hosts.GetAsync($"schedules/{name}/details")).GetProperty("history").EnumerateArray();
            Assert.Equal(from == "new" ? [to] : [to, from], history.Select(change => $"{change.GetProperty("state")}"));
        }
        var listed = (await hosts.GetAsync("schedules")).GetProperty("schedules").EnumerateArray();
        Assert.Equal(
            ["firing", "failing", "ok", "no_data"],
            listed.Select(s => $"{s.GetProperty("state")}").Distinct()
        );
        await Until.TrueAsync("the metric has the state", Within, async () =>
            (await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(hosts.Processors.Url, "metrics")))
                .Split('\n')
                .Any(line =>
                    line.StartsWith("pipeline_schedule_state{", StringComparison.Ordinal)
                    && line.Contains("\"ok-firing\"")
                    && line.Split(' ')[1] == "3"
                )
        );

        async Task MoveAsync(List<(string Name, string State)> targets)
        {
            foreach (var (name, state) in targets)
                if (await hosts.PutAsync(name, Limit($"'name':'{state}',{Max}")) is var saved && state == "new")
                    Assert.Equal("new", $"{saved.GetProperty("state")}");
            foreach (var (name, state) in targets.Where(target => target.State != "new"))
                Assert.Equal((name, state), (name, await hosts.StateAsync(name)));
        }

        static string[] Alerts(string name, string state) =>
            state switch
            {
                "firing" => [$"AnalysisAnomaly {name}"],
                "failing" => [$"ScheduleFailing {name}"],
                _ => [],
            };
    }

    [Fact]
    public async Task A_schedule_that_cannot_judge_its_data_is_never_ok_and_doctor_names_it()
    {
        await using var hosts = await StartAsync();
        await hosts.SendAsync([
            .. Enumerable
                .Range(1, 9)
                .SelectMany(hours =>
                    (JsonNode[])
                        [
                            Event("text", hours, hours > 2 ? "'ms':300" : "'ms':'9000'"),
                            Event("renamed", hours, hours > 2 ? "'ms':300,'sensor':'a'" : "'millis':9000,'device':'a'"),
                            Event("mixed", hours, "'ms':300,'sensor':'a','failed':true"),
                            Event("mixed", hours, hours > 2 ? "'ms':300,'sensor':'b'" : "'millis':300,'sensor':'b'"),
                            Event("optional", hours, "'ms':300,'sensor':'a'"),
                        ]
                ),
            Event("optional", 50, "'code':500"),
            Event("optional", 50),
            Event("optional", 50),
            Event("optional", 0.999, "'sensor':'x'", "user_interaction"),
            Event("click", 1, "'target':'map'", "user_interaction"),
            Event("list", 2, "'errors':['timeout'],'tags':['gpu'],'ms':[9000]"),
            Event("list", 1, "'errors':'other','tags':'cpu','ms':300"),
            Event("was-list", 20, "'errors':['timeout']"),
            Event("was-list", 1, "'errors':'other'"),
            Event("unplaced", 2, "'ms':300,'region':'eu'"),
            Event("unplaced", 1, "'ms':9000"),
            Event("friday", 20, "'ms':300"),
            Event("now", 0, "'ms':9000"),
        ]);
        (string Name, JsonNode Definition, string State, string Reason)[] cases =
        [
            ("text", Limit($"'name':'text',{Max}"), "failing", "data.ms"),
            ("renamed-value", Limit("'name':'renamed','metric':'sum','value':'data.ms'"), "failing", "data.ms"),
            ("renamed-group", Limit("'name':'renamed','each':'data.sensor'"), "failing", "data.sensor"),
            ("renamed-filter", Limit("'name':'renamed','filter':['data.sensor=a']"), "failing", "data.sensor"),
            ("renamed-by-one", Limit($"'name':'mixed',{Max},'each':'data.sensor'"), "failing", "1 of 2"),
            ("boolean", Limit("'name':'mixed','metric':'mean','value':'data.failed'"), "failing", "share"),
            ("misspelled-algorithm", Limit("'name':'mixed'", "treshold"), "failing", "treshold"),
            ("misspelled-metric", Limit("'metric':'erors','each':'project'"), "failing", "errors"),
            ("too-few-days", Limit("'name':'mixed','each':'data.sensor','least_days':4"), "failing", "least_days"),
            ("only-hidden", Limit("'name':'click','each':'data.target'"), "failing", "hidden"),
            ("one-hidden", Limit($"'name':'optional',{Max},'each':'data.sensor'"), "ok", "hidden"),
            ("one-interaction", Limit($"'name':'optional',{Max}"), "ok", ""),
            ("optional-field", Limit("'name':'optional','filter':['data.code=500']"), "ok", ""),
            ("array-filter", Limit("'name':'list','filter':['data.errors=timeout']"), "failing", "array"),
            ("array-share", Limit("'name':'list','metric':'share','share':'data.errors=x'"), "failing", "array"),
            ("array-group", Limit("'name':'list','each':'data.errors'"), "failing", "array"),
            ("array-value", Limit($"'name':'list',{Max}"), "failing", "array"),
            ("array-exists", Limit("'name':'list','filter':['data.errors!=null']"), "ok", ""),
            ("array-corrected", Limit("'name':'was-list','filter':['data.errors=timeout']"), "ok", ""),
            ("without-field", Limit($"'name':'unplaced',{Max},'each':'data.region'"), "firing", "(none)"),
            ("counts-missing", Limit("'name':'unplaced','filter':['data.region=null']"), "ok", ""),
            ("two-arrays", Limit("'name':'list','filter':['data.errors=timeout','data.tags=gpu']"), "failing", "array"),
            ("array-elsewhere", Limit("'name':'list','filter':['data.errors=other','tool!=null']"), "ok", ""),
            ("old-array-group", Limit("'name':'was-list','each':'data.errors'"), "failing", "array"),
            ("misspelled-without-job", Limit("'name':'unknown','each':'user'", "treshold"), "failing", "treshold"),
            ("weekend", Limit($"'name':'friday',{Max}"), "no_data", ""),
            ("never-sent", Limit("'name':'unknown'"), "no_data", ""),
            ("misspelled-name", Limit("'name':'unknown','each':'user'"), "no_data", "spelling"),
            ("unknown-project", Limit("'metric':'errors','project_id':'unknown'"), "no_data", ""),
            (
                "little-history",
                Json(
                    $"{{'algorithm':'anomalies','cron':'{Rarely}','input':{{'name':'unknown','metric':'values','value':'data.ms','window':'7d'}}}}"
                ),
                "no_data",
                ""
            ),
            ("current-bucket", Limit($"'name':'now',{Max},'include_current':true"), "firing", "9000"),
        ];

        foreach (var (name, definition, _, _) in cases)
            await hosts.PutAsync(name, definition);

        foreach (var (name, _, state, reason) in cases)
        {
            var schedule = await hosts.JudgedAsync(name);
            Assert.True($"{schedule.GetProperty("state")}" == state, $"{name} must be {state}: {schedule}");
            Assert.Contains(reason, $"{schedule.GetProperty("reason")}", StringComparison.Ordinal);
        }
        var group = Assert.Single(
            (await hosts.GetAsync("schedules/renamed-by-one")).GetProperty("groups").EnumerateArray()
        );
        Assert.Equal("data.sensor=b failing", $"{group.GetProperty("group")} {group.GetProperty("state")}");
        var alerts = await hosts.AlertsAreAsync([
            .. cases.Where(c => c.State == "failing").Select(c => $"ScheduleFailing {c.Name}"),
            "AnalysisAnomaly current-bucket",
            "AnalysisAnomaly without-field data.region=(none)",
        ]);
        Assert.Equal(
            "now",
            alerts.Single(a => a.Labels.GetValueOrDefault("schedule") == "current-bucket").Labels["notify"]
        );
        await Steps.DoctorReportsAsync(hosts.Ingest, hosts.Processors, "renamed-filter");
        Assert.Equal(0, await hosts.Pipeline.CountAsync("pipeline.dead_letters"));
        foreach (var name in (string[])["text", "array-filter"])
        {
            var (_, preview) = await hosts.CallAsync(HttpMethod.Post, $"schedules/{name}/preview");
            Assert.Equal("failing", $"{preview.GetProperty("state")}");
        }
        foreach (var (name, definition, state, _) in cases)
        {
            var (_, preview) = await hosts.CallAsync(HttpMethod.Post, "schedules/preview", definition);
            Assert.Equal((name, state), (name, $"{preview.GetProperty("state")}"));
        }
    }
}
