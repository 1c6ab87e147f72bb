using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay;

[Slow]
public sealed class OutlierTests
{
    /// <summary>One hour in a draft, and two and a half hours on the next day.</summary>
    const string Export = """
        [{"id":1,"project":1,"data":{},"annotations":[
          {"id":1,"completed_by":2,"result":[],"lead_time":3600,"created_at":"2025-11-03T18:00:00Z",
            "draft_created_at":"2025-11-03T10:00:00Z"},
          {"id":2,"completed_by":2,"result":[],"lead_time":9000,"created_at":"2025-11-04T10:00:00Z"}]}]
        """;

    const string DismissAll = $"imports/uncounted?reason=outlier&{November}";

    static object Mask(DateTime end, double minutes, string user = "ada", string project = "a", int? idleMs = null) =>
        Event(
            user,
            project,
            end,
            "annotation",
            new
            {
                type = "create",
                annotationType = "mask",
                duration = minutes * 60_000,
                success = true,
                idleMs,
            }
        );

    /// <summary>Returns the listed items, and checks that both timesheets agree with them.</summary>
    static async Task<JsonNode[]> OpenAsync(Team team, string query = November)
    {
        var items = await team.ListAsync($"imports/uncounted?{query}");
        var summary = await team.OkAsync("GET", $"stats/timesheet/summary?{query}");
        Assert.Equal(items.Length, (int)summary["uncounted"]!["rows"]!);
        Assert.Equal(items.Sum(item => (double?)item["hours"] ?? 0), (double)summary["uncounted"]!["hours"]!, 1e-6);
        Assert.Equal(
            items.Select(item => $"{item["reason"]}".Replace("outlier", "duration_outliers")).Distinct().Order(),
            Codes(summary).Intersect(["duration_outliers", "paid_twice", "uncounted_work"]).Order()
        );
        return items;
    }

    static IEnumerable<string> Codes(JsonNode response) =>
        response["incomplete_reasons"]!.AsArray().Select(reason => $"{reason!["code"]}");

    static async Task<int> DismissAsync(Team team, string path) =>
        (int)(await team.OkAsync("DELETE", path))["dismissed"]!;

    static async Task<Team> StartAsync(PipelineUnderTest stores)
    {
        await stores.StartProcessorsAsync();
        return new(stores, (await stores.StartIngestAsync(("Pipeline__Ingest__Operations", "true"))).Url, "default");
    }

    static async Task ReplayAsync(Team team)
    {
        await team.OkAsync("POST", "ops/replays?name=longer&longest_duration_s=7200");
        await Until.DoneAsync(
            "the replay is promoted",
            async () => (await team.SendAsync("POST", "ops/replays/longer/promotion?force=true")).Status,
            status => status == 200
        );
    }

    [Fact]
    public async Task Long_annotations_keep_a_month_from_closing_until_they_are_dismissed()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.TrackAsync(
            Enumerable
                .Range(1, 8)
                .SelectMany(i =>
                    new[]
                    {
                        Mask(At("11-10T08:00").AddMinutes(31 * i), 31),
                        Mask(At("11-10T08:00").AddMinutes(29 * i), 29, "bo"),
                    }
                )
        );
        var items = await OpenAsync(team);
        Assert.Equal(8, items.Length);
        Assert.Equal(
            "outlier null ada a 2025-11-10 09:31 0.5167",
            Fields(items[0], "reason import_id user_id project_id date where hours")
        );
        Assert.Empty(await OpenAsync(team, $"{November}&user_id=bo"));
        Assert.Empty(await OpenAsync(team, $"{November}&project_id=b"));
        await team.RolledUpAsync();
        var refused = await team.SendAsync("POST", "pay/months/2025-11/close");
        refused.AssertProblem(409, "confirmation_required");
        Assert.Contains("duration_outliers", Codes(JsonNode.Parse(refused.Text)!));

        var first = $"imports/uncounted/{items[0]["id"]}";
        (await (await CreateAsync()).SendAsync("DELETE", first)).AssertProblem(404, "no_such_uncounted_work");
        Assert.Equal(403, (await (team with { Role = "producer" }).SendAsync("DELETE", DismissAll)).Status);
        foreach (var query in new[] { November, "reason=outlier&from=2025-11-01", $"reason=overlap&{November}" })
            Assert.Equal(400, (await team.SendAsync("DELETE", $"imports/uncounted?{query}")).Status);
        Assert.Equal((1, 0), (await DismissAsync(team, first), await DismissAsync(team, first)));
        Assert.Equal(0, await DismissAsync(team, $"{DismissAll}&user_id=bo"));
        Assert.Equal(7, await DismissAsync(team, DismissAll));
        Assert.Empty(await OpenAsync(team));

        // The same person, time and duration as a dismissed one.
        await team.TrackAsync(Mask(At("11-10T08:31"), 31));
        Assert.Single(await OpenAsync(team));
        Assert.Contains("duration_outliers", Codes(await team.StatementAsync(11)));
        await team.CloseAsync(11);
        Assert.Empty(Codes(await team.StatementAsync(11)));

        await team.EraseAsync("ada");
        const string sql = "SELECT count(*) FROM control.settled_outliers WHERE tenant = $1";
        Assert.Equal(0, await team.Stores.Database.ValueAsync<long>(sql, team.Tenant));
    }

    [Fact]
    public async Task Only_unexplained_time_that_other_activity_leaves_mostly_uncovered_is_listed()
    {
        var team = await CreateAsync();
        var (start, end) = (At("11-03T09:00"), At("11-03T10:00"));
        await team.TrackAsync([
            Mask(end, 60, "idle", idleMs: 0),
            Mask(end, -60, "negative"),
            Mask(end, 60, "covered"),
            .. Stint("covered", "b", start, 31 * 60),
            Mask(end, 60, "partly"),
            .. Stint("partly", "a", start, 15 * 60),
            Mask(end, 60, "merged"),
            .. Stint("alias", "a", start, 3600),
            Mask(end, 60, "dated"),
            Event(
                "waiting",
                "a",
                end,
                "tool_efficiency",
                new
                {
                    action = "load",
                    toolName = "t",
                    duration = 3_600_000,
                    success = true,
                }
            ),
            Mask(At("12-01T00:30"), 120, "night"),
        ]);
        await team.ImportAsync(WithIds + "1,dated,a,2025-11-03,8,1\n");
        async Task<string[]> ListAsync(string query = November) =>
            [.. (await OpenAsync(team, query)).Select(item => Fields(item, "user_id hours")).Order()];
        Assert.Equal(["dated 1", "merged 1", "night 2", "partly 0.75"], await ListAsync());
        Assert.Equal(["night 2"], await ListAsync("from=2025-12-01&to=2025-12-31"));

        await team.MergeAsync("merged", "alias");
        await team.MergeAsync("night", "alias");
        Assert.Equal(["night 2"], await ListAsync($"{November}&user_id=alias"));
    }

    [Fact]
    public async Task An_imported_outlier_is_listed_once_and_follows_its_import()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Export);
        var frames = await team.ImportAsync(
            """
            scope,timestamp,obj_name,obj_id,obj_val,source,count,duration,project_id,task_id,job_id,user_id,user_name,payload
            change:frame,2025-11-05 10:00:00.000000,,,,client,1,3600000,1,1,1,7,cy,"{""from"":1,""to"":2,""step"":1}"
            """
        );
        Assert.Equal(3, (await OpenAsync(team)).Length);
        Assert.Equal(2, (await team.OkAsync("GET", $"imports/{id}"))["uncounted"]!.AsArray().Count);
        Assert.Equal(2, await DismissAsync(team, $"imports/{id}/uncounted"));
        await team.ImportAsync(Export);
        var item = Assert.Single(await OpenAsync(team));

        var entry = await team.OkAsync("POST", "imports/entries", Entry(1, ("resolves", item["id"])));
        Assert.Empty(await OpenAsync(team));
        var again = await team.SendAsync("POST", "imports/entries", Entry(1, ("resolves", item["id"])));
        again.AssertProblem(409, "already_corrected");
        await team.UndoAsync($"{entry["id"]}");
        Assert.Single(await OpenAsync(team));
        await team.UndoAsync(frames);
        Assert.Empty(await OpenAsync(team));
    }

    [Fact]
    public async Task A_replay_with_a_higher_limit_pays_outliers_and_reports_entries_that_pay_them_again()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(2);
        var team = await StartAsync(stores);
        await team.ImportAsync(Export);
        await team.TrackAsync(Mask(At("11-05T10:00"), 60));
        var items = await OpenAsync(team);
        var entry = await team.OkAsync("POST", "imports/entries", Entry(1, ("resolves", items[0]["id"])));

        var closed = await stores.StartIngestAsync();
        var summary = await PipelineUnderTest.Http.GetFromJsonAsync<JsonNode>(
            new Uri(closed.Url, $"api/v1/stats/timesheet/summary?{November}"),
            TestContext.Current.CancellationToken
        );
        Assert.Contains("Pipeline:Ingest:Operations", $"{summary!["incomplete_reasons"]}", StringComparison.Ordinal);

        await ReplayAsync(team);
        Assert.Equal(
            [$"paid_twice {entry["id"]} null", "outlier null 2.5"],
            (await OpenAsync(team)).Select(item => Fields(item, "reason import_id hours"))
        );
        foreach (var paid in new[] { items[0], items[2] })
            (await team.SendAsync("POST", "imports/entries", Entry(1, ("resolves", paid["id"])))).AssertProblem(
                409,
                "already_corrected"
            );
        Assert.Equal(1, await DismissAsync(team, DismissAll));
        Assert.Single(await OpenAsync(team));
        await team.UndoAsync($"{entry["id"]}");
        Assert.Empty(await OpenAsync(team));
        Assert.Equal(2, await team.HoursAsync(), 0.02);
    }

    [Fact]
    public async Task Outliers_of_earlier_releases_are_found_and_their_settled_items_stay_settled()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(2);
        var team = await StartAsync(stores);
        var id = await team.ImportAsync(Export);
        await team.TrackAsync(Mask(At("11-05T10:00"), 60), Mask(At("11-06T10:00"), 60));
        var entry = (await team.OkAsync("POST", "imports/entries", Entry(1)))["id"];
        await using var pool = TestDatabase.CreateDataSource(
            new PostgresOptions { ConnectionString = stores.Database.Uri }.Build("upgrade")
        );
        Task RunAsync(string sql) =>
            pool.CreateCommand(sql).ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        // In order of time: resolved by the entry, dismissed, open, and not stored as an item.
        await RunAsync(
            $"""
            DROP TABLE control.settled_outliers; DELETE FROM control.migrations WHERE name LIKE '%settled_outliers.sql';
            UPDATE rev_1.activity SET since = NULL;
            INSERT INTO control.uncounted_work (uncounted_id, import_id, found_in, resolved_in, closed_at, from_at,
                until_at, hours, tenant, user_id, project_id, reason)
            SELECT gen_random_uuid(), '{id}', ARRAY['{id}'::uuid], array_remove(ARRAY[CASE n WHEN 1 THEN '{entry}'::uuid END], NULL),
                CASE WHEN n < 3 THEN now() END, last_at, last_at, 1, tenant, user_id, project_id, 'outlier'
            FROM (SELECT *, row_number() OVER (ORDER BY bucket) AS n FROM rev_1.activity WHERE duration_outliers > 0) a
            WHERE n < 4;
            UPDATE control.imports SET corrects = uncounted_id, original = uncounted_id
            FROM control.uncounted_work w WHERE imports.import_id = ANY (w.resolved_in)
            """
        );
        await new Migrations(pool).ApplyAsync(TestContext.Current.CancellationToken);
        async Task<IEnumerable<string>> ListAsync() =>
            (await OpenAsync(team)).Select(item => Fields(item, "reason date hours"));
        Assert.Equal(["outlier 2025-11-05 1", "outlier 2025-11-06 1"], await ListAsync());

        await ReplayAsync(team);
        Assert.Equal(["paid_twice 2025-11-03 null"], await ListAsync());
        Assert.Equal(1, await DismissAsync(team, $"imports/uncounted/{(await OpenAsync(team))[0]["id"]}"));

        // Retention drops the events, but keeps the aggregates.
        await team.TrackAsync(Mask(At("11-07T10:00"), 180));
        await RunAsync("DELETE FROM rev_2.events");
        Assert.Equal(["outlier 2025-11-07 null"], await ListAsync());
        Assert.Equal(1, await DismissAsync(team, DismissAll));
        Assert.Empty(await ListAsync());
    }
}
