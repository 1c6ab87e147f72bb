using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Analysis.Schedules;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.Schedules;

public sealed class StoredScheduleTests
{
    const string Limit =
            "{'algorithm':'threshold','parameters':{'max':5},'cron':'*/5 * * * *','input':{'name':'e','window':'1d'}}",
        Silence = "{'cron':'*/5 * * * *','input':{'name':'e','silent_for':'30m'}}";

    static readonly DateTime Now = new(2026, 3, 30, 4, 20, 0, DateTimeKind.Utc);

    /// <summary>Reads a definition after setting some fields, and some fields of its input.</summary>
    static Schedule Read(string fields, string input = "", string definition = Limit)
    {
        static JsonObject Parse(string text) => JsonNode.Parse(text.Replace('\'', '"'))!.AsObject();
        var json = Parse(definition);
        foreach (var (target, changes) in ((JsonNode, string)[])[(json["input"]!, input), (json, fields)])
        foreach (var (name, value) in Parse($"{{{changes}}}"))
            target[name] = value?.DeepClone();
        return StoredSchedule.Read("acme", "s", JsonSerializer.SerializeToElement(json));
    }

    [Fact]
    public void A_stored_schedule_has_the_callers_tenant_a_low_priority_and_a_short_timeout()
    {
        var schedule = Read(
            "'name':'s'",
            "'project_id':null,'filter':{'data.v':'1.10','data.ok':true,'data.mood':'😀'}"
        );
        Assert.Equal(
            ("acme", AnalysisPriority.Low, 60_000, null),
            (schedule.Tenant, schedule.Priority, schedule.TimeoutMs, schedule.Input.ProjectId)
        );
        Assert.Equal(["1.10", "true", "😀"], schedule.Input.Event!.Filter!.Values);
    }

    [Fact]
    public void JSON_keeps_its_meaning_where_YAML_differs()
    {
        var parameters =
            $$"""{"<<":{"a":"x\u0085 y\u2028 z"},"{{new string('k', 2000)}}":["null","True",null,1.5,"a: #b"]}""";

        var schedule = Read($"'algorithm':'own','parameters':{parameters}");

        Assert.Equal(JsonNode.Parse(parameters)!.ToJsonString(), schedule.Parameters!.ToJsonString());
    }

    [Theory]
    [InlineData("'tenant':'other'", "", "tenant")]
    [InlineData("'name':'other'", "", "name")]
    [InlineData("'priority':'high'", "", "priority")]
    [InlineData("'timeout_seconds':61", "", "60")]
    [InlineData("'cron':'*/4 * * * *'", "", "five minutes")]
    [InlineData("'cron':'0,58 0,23 * * *'", "", "five minutes")]
    [InlineData("'cron':'@every_second'", "", "five minutes")]
    [InlineData("'corn':1", "", "corn")]
    [InlineData("'input':7", "", "mapping")]
    [InlineData("'recent_buckets':0", "", "recent_buckets")]
    [InlineData("", "'bucket':'minute','window':'25h'", "1440")]
    [InlineData("", "'include_current':'yes'", "true or false")]
    [InlineData("", "'include_current':true,'metric':'p95','value':'data.ms'", "false alert")]
    [InlineData("'parameters':{'min':1}", "'include_current':true", "false alert")]
    [InlineData("'algorithm':'own'", "'include_current':true", "false alert")]
    [InlineData("", "'silent_for':'1h'", "algorithm")]
    public void An_invalid_definition_names_the_cause(string fields, string input, string cause) =>
        Assert.Contains(
            cause,
            Assert.Throws<ScheduleException>(() => Read(fields, input)).Problem,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("'silent_for':'7d'", "window")]
    [InlineData("'silent_for':30", "minutes")]
    [InlineData("'metric':'max'", "metric")]
    [InlineData("'name':null", "input.name")]
    public void An_invalid_silence_names_the_cause(string input, string cause) =>
        Assert.Contains(
            cause,
            Assert.Throws<ScheduleException>(() => Read("", input, Silence)).Problem,
            StringComparison.Ordinal
        );

    [Fact]
    public void The_current_bucket_follows_the_window() =>
        Assert.Equal((Now.Date.AddDays(-1), Now.Date.AddDays(1)), Read("", "'include_current':true").GetWindow(Now));

    [Theory]
    [InlineData("'cron':'5 * * * *'", "'bucket':'hour','least_days':2", false)]
    [InlineData("'cron':'5 0 * * *'", "'bucket':'hour','least_days':2", true)]
    [InlineData("", "'window':'4d','least_days':4", false)]
    [InlineData("", "'window':'4d','least_days':5", true)]
    public void A_window_with_fewer_days_than_least_days_loads_but_has_a_fault(
        string fields,
        string input,
        bool hasFault
    ) => Assert.Equal(hasFault, ScheduleFaults.Find(Read(fields, $"'each':'tool',{input}"), Now) is not null);

    [Theory]
    [InlineData("'user_id':'3'", "3 | ", true)]
    [InlineData(
        "'filter':['data.owner!=eve','data.camera=3','data.assignee=4','data.ms>10000','tool=cvat']",
        "4 | eve",
        true
    )]
    [InlineData(@"'filter':['data.assignee=\\ada','data.user_id!=null','data.owner=null']", "ada | ", true)]
    [InlineData("'each':'data.sensor'", " | ", true)]
    [InlineData("'each':'tool','group_by':['user_id']", " | ", true)]
    [InlineData("'each':'tool','filter':['event_type=custom'],'project_id':'p'", " | ", false)]
    public void Only_the_values_of_fields_for_user_ids_select_a_person(string input, string ids, bool isPersonal)
    {
        var schedule = Read("", input);
        Assert.Equal(
            (ids, isPersonal),
            (
                $"{string.Join(' ', StoredSchedule.GetUserIds(schedule))} | {string.Join(' ', StoredSchedule.GetOtherValues(schedule))}",
                schedule.Input.IsPersonal
            )
        );
    }
}
