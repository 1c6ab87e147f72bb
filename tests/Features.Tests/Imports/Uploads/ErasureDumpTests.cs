using System.Text;
using System.Text.Json;
using Pipeline.Features.Tests.Labels;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Labels.LabelCalls;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>Searches the whole database for an erased id, without relying on the tables' declarations.</summary>
[Slow]
public sealed class ErasureDumpTests
{
    /// <summary>The id to erase. The merged id and the display name also contain it.</summary>
    const string Eve = "evelyn",
        Labels = "project,worker,task,label\n";

    /// <summary>
    /// The columns that keep the id. Each is listed under "Limits of erasure" in docs/secure/erasure.md.
    /// </summary>
    static readonly string[] Kept =
    [
        // Cached analysis results stay until they expire.
        "control.cached_results.result",
        // The id is in another person's event metadata, which the receipt counts under "kept".
        "pipeline.events.value",
        "rev_1.event_blocks.rare",
        "rev_1.events.packed",
    ];

    /// <summary>
    /// The columns that must contain the id before the erasure. They prove that the test has used each feature and that
    /// the search works.
    /// </summary>
    static readonly string[] Planted =
    [
        "control.imports.file",
        "control.imports.reason",
        "control.imports.settings",
        "control.imports.user_ids",
        "control.keys.user_id",
        "control.label_results.user_ids",
        "control.names.name",
        "control.pay_lines.user_id",
        "control.pay_rates.user_id",
        "control.people.team",
        "control.schedule_groups.group_label",
        "control.schedule_history.reason",
        "control.schedules.reason",
        "control.stored_schedules.definition",
        "control.tasks.result",
        "control.uncounted_work.detail",
        "control.uncounted_work.project_id",
        "control.upload_rows.user_id",
        "rev_1.activity_days.user_id",
        "rev_1.dead_letters.value",
        "rev_1.event_blocks.rare",
        "rev_1.labels.user_id",
        "rev_1.task_steps.assignee",
    ];

    [Fact]
    public async Task An_erased_id_remains_only_in_the_documented_columns_after_every_feature_was_used()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var stores = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await stores.Database.RowsAsync(
            "INSERT INTO control.keys (id, hash, name, role, made_by) VALUES ($1, $2, 'lead', 'admin', 'a test')",
            _ => 0,
            TeamHosts.Keys["admin"].Id,
            TeamHosts.Keys["admin"].Hash
        );
        var engine = await stores.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,failures,schedules"),
            ("Pipeline__Processors__DaysInterval", "00:00:01"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__CacheFrom", "00:00:00"),
            ("Pipeline__Analysis__SharedCacheFrom", "00:00:00"),
        ]);
        var ingest = await stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Analysis__Engines__0", engine.Url.ToString())
        );
        var team = new Team(stores, ingest.Url, "default");
        await SendEventsAsync(team);
        await ImportAndCorrectAsync(team);
        await ManageAndPayAsync(team);
        await AnalyzeAsync(team);
        var before = await SearchAsync(stores.Database, Eve);

        var erasure = await team.OkAsync("DELETE", $"events/events/{Eve}");
        var receipt = await Until.DoneAsync(
            "the erasure is done",
            () => team.OkAsync("GET", $"erasures/{erasure["erasure_id"]}"),
            r => (string?)r["status"] == "done"
        );

        var (after, uncounted) = (await SearchAsync(stores.Database, Eve), await team.ListAsync("imports/uncounted"));
        var fields = await stores.Database.RowsAsync(
            $"SELECT key FROM rev_1.event_blocks, json_each_text(rare) WHERE value ILIKE '%{Eve}%'",
            row => row.GetString(0)
        );
        Assert.Multiple(
            () => Assert.Equal(["data.metadata.helper"], fields),
            () => Assert.Empty(Planted.Except(before)),
            () => Assert.True(Kept.SequenceEqual(after), $"The id is in {string.Join(", ", after)}."),
            () =>
                Assert.Equal("""{"events":1}""", Assert.Single(receipt["stores"]!.AsArray())!["kept"]!.ToJsonString()),
            // Another person's rejected row is still listed as unpaid.
            () => Assert.Contains(uncounted, item => (string?)item["user_id"] == "ben")
        );
    }

    [Fact]
    public async Task Ids_that_an_earlier_release_failed_to_erase_are_removed_by_the_upgrade()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(1);
        var ingest = await stores.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var team = new Team(stores, ingest.Url, "default");
        await team.OkAsync("PUT", "label-sources/table");
        string[] people = ["labeler", "shifted", "quoted", "stays"];
        await team.ChangeAsync("POST", "sources?file_name=labeler.csv", Labels + "p,labeler,1,cat");
        await team.ChangeAsync(
            "POST",
            "sources?file_name=stays.csv",
            Team.Hours
                + "a,p,2025-11-01,1\na,p,2025-11-02,1\na,p,2025-11-03,1\n"
                + "2025-11-03,shifted,p,2\na,p,2025-11-04,ask quoted"
        );
        foreach (var user in people[..^1])
            await team.ChangeAsync("DELETE", $"events/events/{user}");
        // Release 0.3.0 finished these erasures without changing any of the rows.
        await stores.Database.StoreAsEarlierReleaseAsync(
            "UPDATE control.erasures SET finished_at = now(), user_id = NULL"
        );
        Assert.Equal(people, await FoundAsync());

        var (exitCode, output) = await stores.CommandAsync("Processors", ["--migrate"]);

        Assert.True(exitCode == 0, output);
        Assert.Equal(["stays"], await FoundAsync());

        async Task<string[]> FoundAsync()
        {
            var rows = await stores.Database.ValueAsync<string>(
                """
                SELECT concat((SELECT json_agg(i) FROM control.imports i),
                    (SELECT json_agg(w) FROM control.uncounted_work w))
                """
            );
            return [.. people.Where(id => rows.Contains(id, StringComparison.Ordinal))];
        }
    }

    static async Task SendEventsAsync(Team team)
    {
        var at = At("11-06 09:00");
        await team.WorkAsync("11-06 08:00", 5, Eve, "p");
        await team.WorkAsync("11-07 08:00", 5, $"{Eve}2", "p");
        await team.TrackAsync(
            Event(
                "ben",
                "p",
                at,
                "task_status",
                new
                {
                    type = "assign",
                    taskId = "t",
                    assignee = Eve,
                }
            ),
            Box(Eve, "p", at.AddMinutes(1), "car"),
            Step(Eve, "p", at.AddMinutes(2), "submit", "t"),
            Step("ben", "p", at.AddMinutes(3), "submit", "u"),
            Step(Eve, "p", at.AddMinutes(4), "mark_valid", "u"),
            Event("ben", "p", at, "user_interaction", new { action = "click", metadata = new { helper = Eve } }),
            Event(Eve, "q", at, "custom", new { name = $"opened by {Eve}", mail = Eve }),
            Event("ben", "p", at, "custom", new { name = "handed_over", assignee = Eve }),
            Choice(1, "cat").By(Eve),
            Choice(1, "dog").By("ben")
        );
        await team.Stores.Topic.PublishAsync([
            new(Encoding.UTF8.GetBytes(Eve), JsonSerializer.SerializeToUtf8Bytes(Event(Eve, "p", at, "annotation", 7))),
        ]);
    }

    static async Task ImportAndCorrectAsync(Team team)
    {
        await team.OkAsync("PUT", "label-sources/table");
        await team.ImportAsync(Labels + $"pets,{Eve},1,cat\npets,ben,1,cat", $"file_name=labels-{Eve}.csv");
        await team.ImportAsync(Labels + $"pets,{Eve}2,2,cat", $"file_name={Eve}2.csv");
        await team.ImportAsync(Team.Hours + $"{Eve},p,2025-11-03,1\n{Eve},p,2025-11-04,lots", $"file_name={Eve}.csv");
        await team.ImportAsync(
            Team.Hours
                + "ben,p,2025-11-01,1\nben,p,2025-11-02,1\nben,p,2025-11-03,1\n"
                + $"2025-11-03,{Eve},p,2\nben,p,2025-11-04,ask {Eve}",
            "file_name=From_Evelyn.csv"
        );
        await team.UndoAsync(await team.ImportAsync(Team.Hours + $"{Eve},p,2025-11-10,2", $"file_name={Eve}-old.csv"));
        await team.ImportAsync(Team.Hours + "ben,p,2025-11-12,1", $"default_user_id={Eve}");
        await team.ImportUnlistedAsync(Team.Hours + $"{Eve},p,2025-11-11,2");
        await team.OkAsync(
            "POST",
            "imports/earlier/undo",
            new
            {
                source = "table",
                from = "2025-11-11",
                to = "2025-11-12",
                user_id = Eve,
            }
        );
        foreach (var user in (string[])[Eve, "ben"])
            await team.OkAsync(
                "POST",
                "imports/entries",
                Team.Entry(1, ("user_id", user), ("date", "2025-11-13"), ("reason", $"Training with {Eve}"))
            );
    }

    static async Task ManageAndPayAsync(Team team)
    {
        await team.ChangeAsync("PUT", $"team/people/{Eve}", new { user_name = "Evelyn Ng", team = "Evelyn's team" });
        await team.MergeAsync($"{Eve}2", into: Eve);
        await team.ChangeAsync("PUT", "projects/p/plan", new { total_tasks = 10 });
        await team.ChangeAsync("POST", $"ops/keys?name={Eve}&role=reader&tenant=default&user_id={Eve}");
        await team.ChangeAsync("POST", $"access/annotators?user_id={Eve}");
        var invitation = await team.OkAsync("POST", $"access/annotators?user_id={Eve}");
        var redeemed = await team.OkAsync("POST", "access/redemption", new { secret = (string?)invitation["secret"] });
        await team.OkAsync("PUT", "pay/currency", new { currency = "EUR" });
        await team.SetRateAsync(20);
        await team.SetRateAsync(30, $"user_id={Eve}");
        await team.RolledUpAsync();
        await team.CloseAsync(11);
        var own = team with { Key = (string?)redeemed["key"] };
        await own.OkAsync("GET", "pay/me/2025-11");
        (await own.SendAsync("PUT", "pay/currency", new { currency = "USD" })).AssertProblem(403, "scope_missing");
    }

    static async Task AnalyzeAsync(Team team)
    {
        foreach (
            var (name, each, userId) in ((string, string?, string?)[])
                [("handovers", "data.assignee", null), ("own", null, Eve)]
        )
        {
            var input = new
            {
                name = "handed_over",
                each,
                user_id = userId,
                silent_for = "1m",
                window = "9000d",
            };
            var title = $"Handovers of {userId ?? "anyone"}";
            await team.OkAsync(
                "PUT",
                $"schedules/{name}",
                new
                {
                    title,
                    cron = "0 0 29 2 *",
                    input,
                }
            );
        }
        await Until.DoneAsync(
            "the schedule fires",
            () => team.OkAsync("GET", "schedules/handovers"),
            s => $"{s["state"]}" == "firing"
        );
        await team.AgreementAsync();
        var request = new { algorithm = "dawid_skene", input = new { labels = new { project_id = "p" } } };
        await team.OkAsync("GET", $"task/{(await team.OkAsync("POST", "compute", request))["task_id"]}?wait=30");
        string[][] labels =
        [
            ["1", Eve, "cat"],
            ["1", "ben", "cat"],
            ["2", Eve, "dog"],
            ["2", "ben", "cat"],
        ];
        await team.OkAsync("POST", "analyze", new { algorithm = "dawid_skene", input = new { labels } });
        await Until.DoneAsync(
            "a result is cached",
            () => team.Stores.Database.ValueAsync<long>("SELECT count(*) FROM control.cached_results"),
            results => results > 0
        );
    }

    /// <returns>The columns that contain the id as text or bytes, in all tables and in the unpacked events.</returns>
    static async Task<List<string>> SearchAsync(TestDatabase database, string id)
    {
        var tables = await database.RowsAsync(
            """
            SELECT n.nspname || '.' || c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relkind IN ('r', 'p', 'm') AND NOT c.relispartition AND c.relpersistence <> 't'
                AND n.nspname NOT IN ('pg_catalog', 'information_schema')
            """,
            row => row.GetString(0)
        );
        var cells = tables
            .Append("pipeline.events")
            .Select(table =>
                $"SELECT '{table}.' || c.key AS name, c.value FROM {table} t, json_each_text(to_json(t)) c"
            );
        return await database.RowsAsync(
            $"""
            SELECT DISTINCT name COLLATE "C" FROM ({string.Join(" UNION ALL ", cells)}) cells
            WHERE value ILIKE '%' || $1 || '%' OR strpos(value, encode(convert_to($1, 'UTF8'), 'hex')) > 0 ORDER BY 1
            """,
            row => row.GetString(0),
            id
        );
    }
}
