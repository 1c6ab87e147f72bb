using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Workloads;

public sealed class SummaryTests
{
    /// <summary>
    /// Clocks in Berlin went forward on March 28, so this week has 167 hours. The host is shared, so no other test may
    /// store work in this week or the one before.
    /// </summary>
    const string Week = "from=2021-03-22&to=2021-03-28&tz=Europe/Berlin";

    static readonly Lazy<Task<IngestUnderTest>> Host = new(StoreAsync);

    /// <summary>
    /// Dora works in two projects at once. Emil works on both sides of two midnights and reviews Dora's tasks. Finn
    /// worked only in the week before.
    /// </summary>
    static async Task<IngestUnderTest> StoreAsync()
    {
        var host = await StatisticsHost.GetAsync();
        await StatisticsHost.StoreAsync(host, "dora", "pay-1", "2021-03-22T08:00Z", 4, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "dora", "pay-2", "2021-03-22T08:00Z", 2, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "dora", "pay-1", "2021-03-15T08:00Z", 1, activeSlots: 18);
        await StatisticsHost.StoreAsync(host, "=emil", "pay-1", "2021-03-23T18:15Z", 1, activeSlots: 72);
        await StatisticsHost.StoreAsync(host, "=emil", "pay-1", "2021-03-28T21:45Z", 1, activeSlots: 18);
        await StatisticsHost.StoreAsync(host, "=emil", "pay-1", "2021-03-28T22:30Z", 1, activeSlots: 9);
        await StatisticsHost.StoreAsync(host, "finn", "pay-1", "2021-03-16T08:00Z", 1, activeSlots: 9);
        await StatisticsHost.StoreAsync(host, "import:nobody", "pay-1", "2021-03-22T08:00Z", 50);
        // Task c was returned and submitted again. Of task d's two submissions, only the second can get a verdict.
        await host.Database!.RowsAsync(
            """
            WITH states AS (
                INSERT INTO rev_1.task_states (tenant, project_id, task_id, state, since, annotated_s, reviewed_s)
                SELECT 'default', 'pay-1', task, state, '2021-03-23T09:00Z', 0, 0
                FROM (VALUES ('a', 4), ('b', 4), ('c', 3), ('d', 3), ('deleted', 7)) v (task, state)
            ), names AS (INSERT INTO control.names (tenant, kind, id, name) VALUES ('default', 'user', 'dora', 'Dora'))
            INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by)
            SELECT 'default', 'pay-1', task, n, '2021-03-22T08:00Z', 'dora', '', outcome,
                CASE WHEN outcome > 0 THEN timestamptz '2021-03-23T18:15Z' END, CASE WHEN outcome > 0 THEN '=emil' END
            FROM (VALUES ('a', 0, 1), ('b', 0, 2), ('c', 0, 3), ('c', 1, NULL), ('d', 0, NULL), ('d', 1, NULL),
                ('deleted', 0, NULL)) v (task, n, outcome)
            """,
            _ => 0
        );
        return host;
    }

    static async Task<TestResponse> GetAsync(string path) => await (await Host.Value).GetAsync($"/api/v1/stats/{path}");

    static string Values(JsonElement json) => string.Join(' ', json.EnumerateObject().Select(p => p.Value));

    static string[] People(TestResponse response, Func<JsonElement, object> read) =>
        [.. response.Json.GetProperty("people").EnumerateArray().Select(p => $"{p.GetProperty("user_id")}: {read(p)}")];

    [Fact]
    public async Task The_comparison_includes_the_people_of_both_periods()
    {
        var response = await GetAsync($"people/summary?{Week}&compare=previous");
        // The values are active users, seconds, submitted, judged, returned, reviewed, objects and objects per hour.
        Assert.Equal(
            [
                "=emil: 1 900 0 0 0 3 2 8 | 0 0 0 0 0 0 0 ",
                "dora: 1 360 7 3 1 0 6 60 | 1 180 0 0 0 0 1 20",
                "finn: 0 0 0 0 0 0 0  | 1 90 0 0 0 0 1 40",
            ],
            People(response, p => $"{Values(p.GetProperty("current"))} | {Values(p.GetProperty("previous"))}")
        );
        Assert.Equal($"2 1260 7 3 1 3 8 {8 / 0.35}", Values(response.Json.GetProperty("total")));
        Assert.Equal($"2 270 0 0 0 0 2 {2 / 0.075}", Values(response.Json.GetProperty("previous_total")));
        Assert.Equal("2021-03-14T23:00:00Z 2021-03-21T23:00:00Z", Values(response.Json.GetProperty("previous_window")));
        Assert.Equal(
            ["dora: Dora"],
            People(await GetAsync($"people/summary?{Week}&project_id=pay-2"), p => p.GetProperty("user_name"))
        );
    }

    [Theory]
    [InlineData("Europe/Berlin", "[0,720,0,0,0,0,180]")]
    [InlineData("Asia/Kathmandu", "[0,0,720,0,0,0,0]")]
    [InlineData("UTC", "[0,720,0,0,0,0,270]")]
    public async Task Hours_by_day_follow_the_time_zone(string zone, string expected)
    {
        var response = await GetAsync($"people/summary?from=2021-03-22&to=2021-03-28&tz={zone}&bucket=day");
        Assert.Equal(
            Enumerable.Range(22, 7).Select(day => $"2021-03-{day}"),
            response.Json.GetProperty("dates").EnumerateArray().Select(date => date.GetString())
        );
        Assert.Equal(
            [$"=emil: {expected}", "dora: [360,0,0,0,0,0,0]"],
            People(response, p => p.GetProperty("active_time_by_date_s"))
        );
    }

    [Theory]
    [InlineData("", "", "", "")]
    [InlineData("rate=20", "5", "2", "7")]
    [InlineData("rate=10.05&pay_by=hour", "2.51", "1.01", "3.52")]
    [InlineData("rate=0.1&pay_by=accepted_task", "0", "0.2", "0.2")]
    [InlineData("rate=0.1&pay_by=submission", "0", "0.7", "0.7")]
    [InlineData("rate=0.015&pay_by=submission", "0", "0.11", "0.11")]
    [InlineData("rate=0.0025&pay_by=annotation", "0.01", "0.02", "0.03")]
    [InlineData("rate=0.1&pay_by=review", "0.3", "0", "0.3")]
    public async Task Amounts_are_rounded_half_up_for_each_person(string pay, string emil, string dora, string total)
    {
        var response = await GetAsync($"timesheet/summary?{Week}&{pay}");
        Assert.Equal([$"=emil: {emil}", $"dora: {dora}"], People(response, p => p.GetProperty("amount")));
        Assert.Equal($"0.35 7 1 1 1 3 8 {total} 0.35", Values(response.Json.GetProperty("total")));
    }

    [Fact]
    public async Task A_file_has_one_row_for_each_person()
    {
        Assert.Equal(
            "user_id,user_name,active_hours,tasks_submitted,tasks_accepted,tasks_fixed,tasks_returned,tasks_reviewed,"
                + "annotations_completed,amount,payable_hours\r\n"
                + "'=emil,,0.25,0,0,0,0,3,2,2.51,0.25\r\ndora,Dora,0.1,7,1,1,1,0,6,1.01,0.1\r\n",
            (await GetAsync($"timesheet/summary?{Week}&rate=10.05&format=csv&bom=true")).Text
        );
        Assert.Equal(
            ["dora: 6"],
            People(await GetAsync("timesheet/summary?from=2021-03-22&to=2021-03-22&tz=Europe/Berlin&user_id=dora"), p =>
                p.GetProperty("annotations_completed")
            )
        );
    }

    [Theory]
    [InlineData("pay_by=accepted_task", "backlog_unknown, awaiting_review 2")]
    [InlineData("pay_by=accepted_task&user_id=finn", "backlog_unknown")]
    [InlineData("pay_by=hour", "backlog_unknown")]
    public async Task Missing_verdicts_matter_only_for_pay_by_accepted_task(string query, string expected) =>
        // This host has no broker.
        Assert.Equal(expected, await ReasonsAsync(await Host.Value, $"{Week}&{query}"));

    [Fact]
    public async Task Rejected_and_dropped_events_of_the_window_are_counted()
    {
        await (await Host.Value).Database!.RowsAsync(
            """
            INSERT INTO control.ingest_counts (tenant, bucket, kind, reason, n) VALUES
                ('default', '2019-07-02Z', 'rejected', 'missing_field', 2), ('default', '2019-07-31Z', 'client_dropped', '', 3),
                ('default', '2019-07-02Z', 'rejected', 'invalid_label', 40),
                ('default', '2019-08-01Z', 'rejected', 'missing_field', 10), ('other', '2019-07-02Z', 'client_dropped', '', 20)
            """,
            _ => 0
        );
        var summary = await GetAsync("timesheet/summary?from=2019-07-01&to=2019-07-31");
        Assert.Equal(5, summary.Json.GetProperty("events_not_accepted").GetInt64());
    }

    [Theory]
    [InlineData("timesheet/summary?rate=-1")]
    [InlineData("timesheet/summary?rate=NaN")]
    [InlineData("timesheet/summary?rate=12,5")]
    [InlineData("timesheet/summary?rate=1e30")]
    [InlineData("timesheet/summary?pay_by=day")]
    [InlineData("people/summary?compare=next")]
    [InlineData("people/summary?compare=previous&from=2000-01-01&to=9998-12-31")]
    public async Task Invalid_parameters_are_rejected(string path) =>
        (await GetAsync(path)).AssertProblem(400, "invalid_parameter");

    [Fact, Slow]
    public async Task A_timesheet_is_complete_only_while_no_work_can_be_missing()
    {
        await using var host = await IngestUnderTest.StartAsync(database: true);
        await Until.DoneAsync("the schema exists", host.Database!.HasSchemaAsync, exists => exists);
        Task ExpectAsync(string reasons, string query = Week) =>
            Until.DoneAsync($"the reasons are '{reasons}'", () => ReasonsAsync(host, query), r => r == reasons);
        Task RunAsync(string sql) => host.Database.RowsAsync(sql, _ => 0);
        await ExpectAsync("");
        await ExpectAsync("period_not_over", "period=this_month");

        await RunAsync(
            """
            INSERT INTO rev_1.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason,
                message, fingerprint, key, header_names, header_values, logged_at, failed_first, failed_last)
            SELECT 'events-postgres', 't', 0, n, 't', tenant, 'processing', 'invalid', 'malformed_json', 'm', 'f', 'dora',
                '{}', '{}', at, at, at
            FROM (VALUES (1, 'default', now()), (2, 'other', now()), (3, 'default', '2021-01-01Z')) v (n, tenant, at)
            """
        );
        await ExpectAsync("open_dead_letters 1");
        await ExpectAsync("open_dead_letters 1", $"{Week}&user_id=dora");
        await ExpectAsync("", $"{Week}&user_id=finn");
        await RunAsync("UPDATE rev_1.dead_letters SET key = NULL");
        await ExpectAsync("open_dead_letters 1", $"{Week}&user_id=finn");

        // The events lack their data, and some also lack a project.
        foreach (
            var (type, time, project, reasons) in ((string, string, string, string)[])
                [
                    ("annotation", "2021-03-23T10:00:00Z", "\"pay-1\"", "open_dead_letters 1"),
                    ("annotation", "2021-03-23T10:00:00Z", "null", "open_dead_letters 1"),
                    ("annotation", "2021-03-23T10:00:00Z", "\"pay-2\"", ""),
                    ("annotation", "2021-04-23T10:00:00Z", "null", ""),
                    ("annotation", "1970-01-01T10:00:00Z", "null", "open_dead_letters 1"),
                    ("annotation", "9999-12-31T23:59:59Z", "null", "open_dead_letters 1"),
                    ("annotation", "yesterday", "null", "open_dead_letters 1"),
                    ("performance", "2021-03-23T10:00:00Z", "\"pay-1\"", ""),
                ]
        )
        {
            await RunAsync(
                $$"""
                UPDATE rev_1.dead_letters
                SET value = '{"event_type":"{{type}}","timestamp":"{{time}}","user_id":"dora","project_id":{{project}}}'
                """
            );
            await ExpectAsync(reasons, $"{Week}&project_id=pay-1");
        }
        await RunAsync("UPDATE rev_1.dead_letters SET value = NULL, closed_at = now()");
        await ExpectAsync("");

        await RunAsync(
            """
            WITH rule AS (
                INSERT INTO control.switches (kind, user_id, made_by, made_at, expires_at)
                VALUES ('drop', 'dora', 'test', '2021-03-29Z', '2021-03-30Z') RETURNING id)
            INSERT INTO rev_1.switched SELECT 1, id, 0, 5, 5 FROM rule
            """
        );
        await ExpectAsync("events_dropped");
        await ExpectAsync("events_dropped", $"{Week}&user_id=dora");
        await ExpectAsync("", $"{Week}&user_id=finn");
        await ExpectAsync("", "from=2021-02-01&to=2021-02-28");
        await ExpectAsync("", "from=2021-04-01&to=2021-04-30");
        await RunAsync("UPDATE control.switches SET event_type = 5");
        await ExpectAsync("");

        await RunAsync(
            """
            INSERT INTO control.connectors (tenant, name, kind, url, projects, poll_interval, key_id, token, last_sync_at)
            VALUES ('default', 'cvat', 'cvat', 'http://127.0.0.1:1', '{}', '1 minute', 'unknown', '', '2021-03-25Z')
            """
        );
        await ExpectAsync("connector_behind");
        await ExpectAsync("", "from=2021-03-01&to=2021-03-21");
        await RunAsync("""UPDATE control.connectors SET last_sync_at = now(), state = '{"own_work_only":true}'""");
        await ExpectAsync("connector_own_work_only");
        await RunAsync("DELETE FROM control.connectors");

        await RunAsync("UPDATE rev_1.followed SET complete_from = '2021-03-23Z'");
        await ExpectAsync("tasks_expired");
        await ExpectAsync("", "from=2021-04-01&to=2021-04-30");
        await RunAsync("UPDATE rev_1.followed SET complete_from = NULL");
        await RunAsync(
            "INSERT INTO rev_1.changed_task_days VALUES ('2021-03-22Z', '2021-03-23Z', 'default', 'u', 'p')"
        );
        await ExpectAsync("tasks_behind");
        await RunAsync("DELETE FROM rev_1.changed_task_days");

        // No processor is running, so this event stays in Kafka.
        var sent = await host.PostAsync(
            """
            {"events":[{"event_type":"task_status","timestamp":"2021-03-22T10:00:00Z","user_id":"dora",
            "project_id":"pay-1","data":{"type":"submit","taskId":"a"}}]}
            """
        );
        Assert.Equal(200, sent.Status);
        // The first response that could read Kafka already reports it.
        Assert.Equal(
            "events_waiting",
            await Until.DoneAsync("Kafka responds", () => ReasonsAsync(host, Week), r => r != "backlog_unknown")
        );
    }

    static async Task<string> ReasonsAsync(IngestUnderTest host, string query)
    {
        var summary = (await host.GetAsync($"/api/v1/stats/timesheet/summary?{query}")).Json;
        var reasons = summary.GetProperty("incomplete_reasons").EnumerateArray().ToList();
        Assert.Equal(reasons.Count == 0, summary.GetProperty("is_complete").GetBoolean());
        return string.Join(", ", reasons.Select(r => $"{r.GetProperty("code")} {r.GetProperty("count")}".Trim()));
    }
}
