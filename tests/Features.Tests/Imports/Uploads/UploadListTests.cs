using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class UploadListTests
{
    const string Ada = "ada,streets,2025-11-03,3\n",
        Bob = "bob,streets,2025-11-03,2\n";

    [Fact]
    public async Task An_upload_is_listed_and_undoing_it_keeps_the_rows_that_another_upload_has()
    {
        var team = await CreateAsync();
        var first = await team.ImportAsync(Hours + Ada + Bob, "file_name=week%001.csv");
        var second = await team.ImportAsync(Hours + Ada, "keep_both=true");
        var page = await team.OkAsync("GET", "imports?limit=1");
        Assert.Equal(second, (string?)page["imports"]![0]!["id"]);
        Assert.Equal("1 3", Fields(page["imports"]![0]!["totals"], "rows hours"));
        var older = Assert.Single(await team.ListAsync($"imports?source=table&cursor={page["next_cursor"]}"));
        Assert.Equal($"{first} week1.csv imported", Fields(older, "id file state"));
        Assert.Equal("2 2 5 20", Fields(older["totals"], "rows people hours events"));

        for (var i = 0; i < 2; i++)
            Assert.Equal("undone 8 12", Fields(await team.UndoAsync(first), "state events_removed events_kept"));
        Assert.Equal(3, await team.HoursAsync());
        await team.ImportAsync(Hours + Ada + Bob);
        Assert.Equal(5, await team.HoursAsync());
        Assert.Contains(first, (await team.SendAsync("GET", "ops/audit?limit=500")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_totals_leave_out_a_person_whose_only_row_is_rejected()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Hours + Ada + "bob,streets,2025-11-03,lots");
        Assert.Equal("1 1 3", Fields(Assert.Single(await team.ListAsync("imports"))["totals"], "rows people hours"));
    }

    [Fact]
    public async Task Polling_the_list_is_audited_once_for_each_caller()
    {
        var team = await CreateAsync();
        string[] roles = ["admin", "events,team"];
        foreach (var role in roles.Concat(roles))
            await (team with { Role = role }).ListAsync("imports");
        var entries = await team.Stores.Database.RowsAsync(
            "SELECT concat_ws(' ', made_by, method, path, status) FROM control.audit WHERE query = $1 ORDER BY id",
            row => row.GetString(0),
            $"?tenant={team.Tenant}"
        );
        Assert.Equal(roles.Select(role => $"{role} ({TeamHosts.Keys[role].Id}) GET /api/v1/imports 200"), entries);
    }

    [Fact]
    public async Task A_preview_predicts_the_events_that_an_undo_removes()
    {
        const string Own = "cy,streets,2025-11-03,1\n",
            Inherited = "di,streets,2025-11-03,0.5\n";
        var team = await CreateAsync();
        await team.ImportUnlistedAsync(Hours + Ada);
        var earlier = await team.ImportAsync(Hours + Inherited, "keep_both=true");
        var id = await team.ImportAsync(Hours + Ada + Bob + Own + Inherited, "keep_both=true");
        await team.ImportAsync(Hours + Bob, "keep_both=true");
        await team.UndoAsync(earlier);
        var preview = await team.PreviewAsync(Hours + Ada + Bob + Own + Inherited, $"replace={id}");
        Assert.Equal("2 1.5", Fields(preview["reconciliation"]!["counted"], "rows hours"));
        Assert.Equal((int)preview["accepted"]!, (int)(await team.UndoAsync(id))["events_removed"]!);
        Assert.Equal(5, await team.HoursAsync());
    }

    [Fact]
    public async Task Concurrent_uploads_are_listed_but_previews_webhooks_streams_and_rejected_files_are_not()
    {
        var team = await CreateAsync();
        await team.PreviewAsync(Hours + Ada);
        Assert.Equal(400, (await team.SendAsync("POST", "sources", "a,b\n1,2")).Status);
        await team.OkAsync("POST", "sources/label-studio", """{"action":"PROJECT_UPDATED","project":{"id":1}}""");
        await team.OkAsync("POST", "sources/cvat", """{"scope":"load:cvat","timestamp":"1762160000.0","user_id":1}""");
        Assert.Empty(await team.ListAsync("imports"));
        await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => team.ImportAsync(Hours + Ada)));
        Assert.Equal((6, 3), ((await team.ListAsync("imports")).Length, await team.HoursAsync()));
    }

    [Fact]
    public async Task Producers_and_other_tenants_can_neither_read_nor_correct_stored_work()
    {
        var (team, other) = (await CreateAsync(), await CreateAsync());
        var id = await team.ImportAsync(Hours + Ada + "bob,streets,2025-11-03,lots");
        const string Changed = Hours + "ada,streets,2025-11-03,1";
        var producer = team with { Role = "producer" };
        var preview = await producer.PreviewAsync(Changed);
        Assert.Equal(("not_compared", "null null"), (Warnings(preview), Fields(preview, "changes already_known")));
        foreach (var path in (string[])[$"sources?replace={id}", $"sources/table?REPLACE={id}&dry_run=true"])
        {
            (await producer.SendAsync("POST", path, Changed)).AssertProblem(403, "scope_missing");
            (await other.SendAsync("POST", path, Changed)).AssertProblem(404, "no_such_import");
        }
        var (row, item) = (
            (await team.ListAsync("imports/entries"))[0]["id"],
            (await team.ListAsync("imports/uncounted"))[0]["id"]
        );
        foreach (var path in (string[])["imports", "imports/entries", "imports/uncounted"])
            Assert.Empty(await other.ListAsync(path));
        foreach (var path in (string[])[id, $"{id}/uncounted", $"uncounted/{item}"])
            Assert.Equal(404, (await other.SendAsync("DELETE", $"imports/{path}")).Status);
        foreach (var entry in new[] { Entry(1, ("replaces", row)), Entry(1, ("resolves", item)) })
            Assert.Equal(404, (await other.SendAsync("POST", "imports/entries", entry)).Status);

        await (team with { Role = "events,team" }).ImportAsync(Changed, $"replace={id}&file_name=lovelace.csv");
        Assert.Equal(1, await team.HoursAsync());
        var audit = (await team.SendAsync("GET", "ops/audit?limit=500")).Text;
        Assert.Contains($"replace={id}", audit, StringComparison.Ordinal);
        Assert.DoesNotContain("lovelace", audit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_keys_corrections_need_the_operations_API()
    {
        var team = await CreateAsync();
        team = team with { Url = (await team.Stores.StartIngestAsync(("Pipeline__Ingest__Operations", "false"))).Url };
        var id = await team.ImportAsync(Hours + Ada);
        (await team.SendAsync("DELETE", $"imports/{id}")).AssertProblem(404, "not_found");
        (await team.SendAsync("POST", $"sources?replace={id}", Hours + Bob)).AssertProblem(403, "operations_disabled");
        Assert.Empty(Proposed(await team.PreviewAsync(Hours + "ada,streets,2025-11-03,1")));
    }

    [Fact]
    public async Task No_import_record_contains_a_user_id_with_pseudonyms_or_after_an_erasure()
    {
        const string File = Hours + "zoe,streets,2025-11-03,3\nzoe,streets,2025-11-04,ask zoe";
        var plain = await CreateAsync();
        var ingest = await plain.Stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Privacy__PseudonymKey", new string('5', 64))
        );
        var pseudonymized = await CreateAsync() with { Url = ingest.Url };
        foreach (var team in new[] { plain, pseudonymized })
        {
            await team.ImportAsync(File, "file_name=zoe.csv");
            await team.OkAsync(
                "POST",
                "imports/entries",
                Entry(1, ("user_id", "zoe"), ("reason", "Zoe's training"), ("date", "2025-11-05"))
            );
        }
        var pseudonym = (await pseudonymized.ListAsync("imports/entries?user_id=zoe"))[0]["user_id"];
        await pseudonymized.OkAsync("POST", "imports/entries", Entry(2, ("user_id", pseudonym)));
        Assert.Equal(6, await pseudonymized.HoursAsync($"{November}&user_id=zoe"));
        Assert.Equal((0, 5), (await CountMentionsAsync(pseudonymized), await CountMentionsAsync(plain)));

        await plain.OkAsync("DELETE", "events/events/zoe?from=2025-11-05T00:00:00Z&to=2025-11-06T00:00:00Z");
        await Until.DoneAsync("the entry is erased", () => CountMentionsAsync(plain), rows => rows == 3);
        await plain.OkAsync("DELETE", "events/events/zoe");
        await Until.DoneAsync("everything is erased", () => CountMentionsAsync(plain), rows => rows == 0);
        await plain.ImportAsync(File, "file_name=zoe.csv");
        Assert.Equal(0, await CountMentionsAsync(plain));

        static Task<long> CountMentionsAsync(Team team) =>
            team.Stores.Database.ValueAsync<long>(
                """
                SELECT count(*) FROM (SELECT tenant, t::text FROM control.imports t
                    UNION ALL SELECT tenant, t::text FROM control.upload_rows t
                    UNION ALL SELECT tenant, t::text FROM control.uncounted_work t) r
                WHERE tenant = $1 AND t ILIKE '%zoe%'
                """,
                team.Tenant
            );
    }

    [Theory]
    [InlineData("GET", "imports?cursor=x", null)]
    [InlineData("GET", "imports?source=%00", null)]
    [InlineData("GET", "imports/entries?user_id=%00", null)]
    [InlineData("GET", "imports/entries?from=2025-11-05&to=2025-11-01", null)]
    [InlineData("GET", "imports/uncounted?tz=Mars", null)]
    [InlineData("GET", "imports/earlier?from=2025-11-01", null)]
    [InlineData("GET", "imports/earlier?from=0002-01-01&to=9998-12-31", null)]
    [InlineData("POST", "sources?replace=", Hours + Ada)]
    [InlineData("POST", "sources?replace=7", Hours + Ada)]
    [InlineData("POST", "imports/entries", "null")]
    [InlineData("POST", "imports/entries", "{}")]
    [InlineData("POST", "imports/entries", """{"reason":"\ud800"}""")]
    [InlineData("POST", "imports/earlier/undo", """{"source":"table"}""")]
    [InlineData(
        "POST",
        "imports/earlier/undo",
        """{"source":"table","from":"2025-11-01","to":"2025-11-02","user":"a"}"""
    )]
    [InlineData(
        "POST",
        "imports/earlier/undo",
        """{"source":"table","from":"2025-11-01","to":"2025-11-02","user_id":""}"""
    )]
    public async Task Invalid_requests_are_rejected(string method, string path, string? body) =>
        Assert.Equal(400, (await (await CreateAsync()).SendAsync(method, path, body)).Status);

    [Fact]
    public async Task The_command_imports_replaces_lists_and_undoes()
    {
        var team = await CreateAsync() with { Tenant = "default" };
        const string Cy = $"{November}&user_id=cy";
        var first = await team.ImportAsync(Hours + "cy,streets,2025-11-03,12");
        var path = Path.GetTempFileName();
        await File.WriteAllTextAsync(path, Hours + "cy,streets,2025-11-03,2\ncy,streets,2025-11-04,lots");
        var preview = await RunAsync(1, "import", path, "--dry-run");
        Assert.All([first, "12 h", "Counted: 1 row, 2.00 hours"], text =>
            Assert.Contains(text, preview, StringComparison.Ordinal)
        );
        await RunAsync(1, "import", path, "--replace", first, "--encoding", "utf-8");
        await File.WriteAllTextAsync(path, "Wer;Datum;Dauer (h)\ncy;05.11.2025;7,5");
        var suggestion = await RunAsync(1, "import", path, "--yes");
        Assert.All(["--set 'duration=Dauer (h)'", "--set user_id=Wer", "7.50 hours"], text =>
            Assert.Contains(text, suggestion, StringComparison.Ordinal)
        );
        File.Delete(path);
        var second = $"{(await team.OkAsync("GET", $"imports/{first}"))["replaced_by"]}";
        Assert.Contains(Path.GetFileName(path), await RunAsync(0, "imports", "list"), StringComparison.Ordinal);
        Assert.Contains("row 3", await RunAsync(0, "imports", "show", second), StringComparison.Ordinal);
        await RunAsync(2, "imports", "undo", second);
        await team.ImportUnlistedAsync(Hours + "cy,streets,2025-11-09,1");
        Assert.Equal(3, await team.HoursAsync(Cy));
        await RunAsync(0, "imports", "undo", second, "--yes");
        string[] days = ["--from", "2025-11-01", "--to", "2025-11-30", "--user-id", "cy"];
        Assert.Contains("2025-11-09", await RunAsync(0, ["imports", "earlier", .. days]), StringComparison.Ordinal);
        await RunAsync(0, ["imports", "undo-earlier", "table", "--yes", .. days]);
        Assert.Equal(0, await team.HoursAsync(Cy));

        async Task<string> RunAsync(int exitCode, params string[] arguments)
        {
            await using var command = new HostProcess(
                "Cli",
                [new("INGEST_URL", $"{team.Url}"), new("PIPELINE_API_KEY", TeamHosts.Keys["admin"].Text)],
                arguments
            );
            Assert.True(await command.WaitForCompletionAsync() == exitCode, command.Output);
            return command.Output;
        }
    }
}
