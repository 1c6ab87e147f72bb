using Pipeline.Features.Imports;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class ReplaceTests
{
    const string Twelve = "ada,streets,2025-11-03,12\n",
        Eight = "ada,streets,2025-11-03,8\n",
        Bob = "bob,streets,2025-11-03,2\n",
        Cy = "cy,streets,2025-11-04,1\n";

    [Theory]
    [InlineData(Hours, "ada,p,2025-11-03,9.5", "ada,p,2025-11-03,4", 13.5)]
    [InlineData(WithIds, "a,ada,p,2025-11-03,9.5,0", "a,ada,p,2025-11-03,4,0", 13.5)]
    [InlineData(Shifts, "ada,p,2025-11-03 09:00,2025-11-03 12:00,0", "ada,p,2025-11-03 10:00,2025-11-03 14:00,0", 5)]
    public async Task A_preview_reports_the_hours_that_count_if_both_versions_are_kept(
        string header,
        string before,
        string after,
        double hours
    )
    {
        var team = await CreateAsync();
        await team.ImportAsync(header + before);

        var row = Assert.Single((await team.PreviewAsync(header + after))["changes"]!["rows"]!.AsArray())!;
        await team.OkAsync("POST", "sources?keep_both=true", header + after);

        Assert.Equal((hours, hours), ((double)row["hours_if_kept"]!, await team.HoursAsync()));
    }

    [Fact]
    public async Task A_corrected_file_replaces_all_uploads_that_have_the_old_row()
    {
        var team = await CreateAsync();
        var first = await team.ImportAsync(Hours + Twelve + Bob);
        var second = await team.ImportAsync(Hours + Twelve + Bob + Cy);
        await team.ImportAsync(Hours + "dan,streets,2025-11-03,4", "file_name=hours.csv");
        const string Corrected = Hours + Eight + Bob + "eve,streets,2025-11-05,0.5";

        var preview = await team.PreviewAsync(Corrected, "file_name=hours.csv");
        Assert.Equal(
            ("1 1 1 1", $"{first},{second}", "adds_to_earlier_rows missing_rows"),
            (Counts(preview), Proposed(preview), Conflicts(preview))
        );
        var replace = $"replace={Proposed(preview)}";
        preview = await team.PreviewAsync(Corrected, replace);
        Assert.Equal(
            ["changed ada 12 8", "missing cy 1 null", "new eve null 0.5"],
            preview["changes"]!["rows"]!.AsArray().Select(row => Fields(row, "change user_id hours_before hours"))
        );
        Assert.Equal(("3 10.5", ""), (Fields(preview["reconciliation"]!["counted"], "rows hours"), Conflicts(preview)));

        (await team.SendAsync("POST", $"sources?replace={second}", Corrected)).AssertProblem(409, "held_elsewhere");
        (await team.SendAsync("POST", $"sources?{replace}", Hours + "ada,streets,2025-11-03,99")).AssertProblem(
            400,
            "nothing_to_import"
        );
        Assert.Equal(400, (await team.SendAsync("POST", $"sources?{replace}", "a,b\n1,2")).Status);
        Assert.Equal(19, await team.HoursAsync());
        for (var i = 0; i < 2; i++)
        {
            await team.ImportAsync(Corrected, replace);
            Assert.Equal(14.5, await team.HoursAsync());
        }
    }

    [Theory]
    [InlineData(Hours + Twelve, Hours + Twelve + Bob, "1 1 0 0", "")]
    [InlineData(Hours + Twelve, Hours + Cy, "1 0 0 0", "")]
    [InlineData(Hours + Twelve + Bob, Hours + Twelve, "0 1 0 1", "missing_rows")]
    [InlineData(Hours + Bob, Hours + "bob,parks,2025-11-03,2", "1 0 0 1", "missing_rows")]
    [InlineData(
        WithIds + "7,ada,streets,2025-11-03,2,5",
        WithIds + "7,ada,parks,2025-11-03,2,5",
        "0 0 1 0",
        "adds_to_earlier_rows"
    )]
    [InlineData(
        WithIds + "7,ada,streets,2025-11-03,2,5",
        WithIds + "7,bob,streets,2025-11-09,2,5",
        "0 0 1 0",
        "changed_rows"
    )]
    [InlineData(
        "user,project,start,end,objects\nada,p,2025-11-03 09:00,2025-11-03 12:00,9",
        "user,project,start,end,objects\nada,p,2025-11-03 11:10,2025-11-03 15:00,9",
        "0 0 1 0",
        "adds_to_earlier_rows"
    )]
    public async Task A_file_with_the_same_name_is_proposed_as_a_replacement_only_if_rows_differ(
        string before,
        string after,
        string counts,
        string warning
    )
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(before, "file_name=hours.csv");
        var preview = await team.PreviewAsync(after, "file_name=hours.csv");
        Assert.Equal(
            (counts, warning, warning == "" ? "" : id),
            (Counts(preview), Conflicts(preview), Proposed(preview))
        );
    }

    [Fact]
    public async Task A_changed_row_with_an_id_is_refused_until_it_is_replaced()
    {
        var team = await CreateAsync();
        const string Changed = WithIds + "7,ada,streets,2025-11-03,6,100";
        await team.ImportAsync(WithIds + "7,ada,streets,2025-11-03,8,50");
        Assert.Equal("changed_rows", Conflicts(await team.ConflictAsync(Changed)));
        Assert.Equal(8, await team.HoursAsync());
        await team.AnswerAsync(Changed);
        Assert.Equal((6, ""), (await team.HoursAsync(), Conflicts(await team.PreviewAsync(Changed))));
    }

    [Fact]
    public async Task Unlisted_rows_are_compared_and_can_be_undone_by_person_and_day()
    {
        var team = await CreateAsync();
        const string Ada = WithIds + "7,ada,streets,2025-11-03,";
        await team.ImportUnlistedAsync(Ada + "8,5\n8,bob,streets,2025-11-04,2,40");
        Assert.Empty(Conflicts(await team.PreviewAsync(Ada + "8,5")));
        foreach (var changed in (string[])["6,5", "9,5", "8,4", "8,6"])
            Assert.Equal("unlisted_work", Conflicts(await team.PreviewAsync(Ada + changed)));
        var resent = await team.ImportAsync(Ada + "8,5");
        (await team.SendAsync("POST", $"sources?replace={resent}", Ada + "6,5")).AssertProblem(409, "held_elsewhere");
        var refusal = await team.ConflictAsync(Ada + "6,5");
        Assert.Contains("undo-earlier", (string?)refusal["detail"], StringComparison.Ordinal);

        Assert.Equal(
            ["table ada 2025-11-03 8 5", "table bob 2025-11-04 2 40"],
            (await team.ListAsync($"imports/earlier?{November}&tz=Europe/Berlin")).Select(day =>
                Fields(day, "source user_id date hours objects")
            )
        );
        await team.OkAsync(
            "POST",
            "imports/earlier/undo",
            """{"source":"table","user_id":"ada","from":"2025-11-03","to":"2025-11-03"}"""
        );
        // Bob's unlisted work is within a day.
        await team.AnswerAsync(Ada + "12,5");
        Assert.Equal(14, await team.HoursAsync());
        Assert.Single(await team.ListAsync($"imports/earlier?{November}"));
    }

    [Fact]
    public async Task An_upload_whose_events_have_expired_cannot_be_undone_or_replaced()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Hours + Twelve + "bob,streets,2025-11-03,80");
        // Retention deletes the events but keeps the ledger and the aggregates.
        await team.Stores.Database.RowsAsync("DELETE FROM rev_1.events WHERE tenant = $1", _ => 0, team.Tenant);

        (await team.SendAsync("DELETE", $"imports/{id}")).AssertProblem(409, "rows_expired");
        (await team.SendAsync("POST", $"sources?replace={id}", Hours + Bob)).AssertProblem(409, "rows_expired");

        var upload = await team.OkAsync("GET", $"imports/{id}");
        Assert.NotNull(upload["undo_error"]);
        Assert.Equal(
            ("imported", 1, 12),
            (Fields(upload, "state"), upload["uncounted"]!.AsArray().Count, await team.HoursAsync())
        );
    }

    [Fact]
    public async Task An_upload_that_fails_partway_is_unfinished_and_can_be_undone()
    {
        var team = await CreateAsync();
        var tasks = Enumerable
            .Range(1, ImportSession.ChunkEventsMax + 500)
            .Select(id =>
                $$"""{"id":{{id}},"project":1,"data":{},"annotations":[],"created_at":"2025-11-01T10:00:00Z"}"""
            );
        Assert.Equal(400, (await team.SendAsync("POST", "sources", $"[{string.Join(',', tasks)}, oops")).Status);
        await team.Stores.WaitUntilStoredAsync();
        var upload = Assert.Single(await team.ListAsync("imports"));
        Assert.Equal("unfinished", Fields(upload, "state"));
        Assert.True(await team.HasUnfinishedAsync());
        var again = await team.ImportAsync($"[{string.Join(',', tasks)}]");
        Assert.False(await team.HasUnfinishedAsync());
        Assert.Equal(again, Fields(await team.OkAsync("GET", $"imports/{upload["id"]}"), "replaced_by"));
        await team.UndoAsync(again);
        Assert.Equal("null", Fields(await team.OkAsync("GET", $"imports/{upload["id"]}"), "replaced_by"));
        Assert.True(await team.HasUnfinishedAsync());
        Assert.Equal(ImportSession.ChunkEventsMax, (int)(await team.UndoAsync($"{upload["id"]}"))["events_removed"]!);
        Assert.False(await team.HasUnfinishedAsync());
    }

    [Fact]
    public async Task An_unfinished_upload_of_labels_is_completed_by_sending_it_again()
    {
        const string File = "project,worker,task,label\np,ada,1,cat";
        var team = await CreateAsync();
        await team.OkAsync("PUT", "label-sources/table");
        var stopped = await team.ImportAsync(File);
        await team.Stores.Database.RowsAsync(
            "UPDATE control.imports SET finished_at = NULL WHERE tenant = $1",
            _ => 0,
            team.Tenant
        );
        var again = await team.ImportAsync(File);
        Assert.Equal(
            $"unfinished {again}",
            Fields(await team.OkAsync("GET", $"imports/{stopped}"), "state replaced_by")
        );
    }

    [Fact]
    public async Task A_range_that_was_stored_in_the_next_month_is_paid_once_and_moves_with_a_replacement()
    {
        const string Header = "Name,Project,Date,Shift,Hours\n",
            File = Header + "ada,p,2025-11-30,12:00-14:00,2";
        var team = await CreateAsync();
        // This is what release 0.4.0 made of the range: 12:00 at UTC-14.
        var misread = await team.ImportAsync(Header + "ada,p,2025-11-30,2025-12-01T02:00Z,2", "start=Shift");
        async Task<(double, double)> HoursAsync() =>
            (await team.HoursAsync(), await team.HoursAsync("from=2025-12-01&to=2025-12-31"));

        await team.ConflictAsync(File);
        Assert.Equal((0, 2), await HoursAsync());

        await team.ImportAsync(File, $"replace={misread}");
        Assert.Equal((2, 0), await HoursAsync());
    }

    [Fact]
    public async Task A_Label_Studio_export_replaces_another_and_keeps_its_outlier_open()
    {
        var team = await CreateAsync();
        static string Export(params int[] ids) => $"[{string.Join(',', ids.Select(Task))}]";
        static string Task(int id) =>
            $$"""
                {"id":{{id}},"project":1,"data":{},"annotations":[{"id":{{id}},"completed_by":2,"result":[],
                "lead_time":{{id
                    * 600}},"created_at":"2025-11-0{{id}}T10:00:00Z","updated_at":"2025-11-0{{id}}T10:00:00Z"}]}
                """;
        var id = await team.ImportAsync(Export(1, 2, 9), "file_name=export.json");
        var before = await team.HoursAsync();
        Assert.Equal(id, Proposed(await team.PreviewAsync(Export(1, 9), "file_name=export.json")));
        const string WithoutProject =
            "id,annotation_id,annotator,created_at,updated_at,lead_time\n1,1,2,2025-11-01T10:00:00Z,2025-11-01T10:00:00Z,5";
        Assert.Equal(400, (await team.SendAsync("POST", $"sources/label-studio?replace={id}", WithoutProject)).Status);
        var report = await team.OkAsync("POST", $"sources?replace={id}", Export(1, 9));
        Assert.Equal(
            (int)report["changes"]!["missing_events"]!,
            (int)(await team.OkAsync("GET", $"imports/{id}"))["events_removed"]!
        );
        Assert.Contains("shared_work_kept", Warnings(report), StringComparison.Ordinal);
        Assert.Equal(1 / 3.0, before - await team.HoursAsync(), 0.01);
        Assert.Equal("outlier", Fields(Assert.Single(await team.ListAsync("imports/uncounted")), "reason"));
    }

    [Fact]
    public async Task Only_a_later_version_of_a_file_is_proposed_as_its_replacement()
    {
        var team = await CreateAsync();
        static string Shift(string user, string day, string from = "09", string to = "17") =>
            $"{user},p,2025-{day} {from}:00,2025-{day} {to}:00,40\n";
        var rest = Shift("bob", "11-03") + Shift("bob", "11-04") + Shift("bob", "11-05");
        var id = await team.ImportAsync(Shifts + Shift("anna", "10-06") + rest);
        (string Rows, string Warning, string Proposal)[] files =
        [
            (Shift("ana", "10-06") + rest, "missing_rows", id),
            (Shift("anna", "11-06") + rest, "missing_rows", id),
            // A rolling export, overtime, and one corrected row.
            (rest + Shift("bob", "11-06"), "", ""),
            (Shift("bob", "11-03", "18", "20"), "", ""),
            (Shift("bob", "11-03", "10", "15"), "adds_to_earlier_rows", ""),
        ];
        foreach (var file in files)
        {
            var preview = await team.PreviewAsync(Shifts + file.Rows);
            Assert.Equal(file, (file.Rows, Conflicts(preview), Proposed(preview)));
        }
        await team.ImportAsync(Shifts + rest, "keep_both=true");
        Assert.Equal(
            40,
            (int)(await team.PreviewAsync(Shifts + Shift("anna", "10-06") + rest, $"replace={id}"))["accepted"]!
        );
    }

    [Fact]
    public async Task A_replacement_that_fails_after_its_undo_marks_the_month_incomplete_until_it_is_retried()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Hours + Twelve);
        Task AlterAsync(string change) =>
            team.Stores.Database.RowsAsync($"ALTER TABLE control.upload_rows {change}", _ => 0);
        await AlterAsync($"ADD CONSTRAINT fails CHECK (tenant <> '{team.Tenant}') NOT VALID");
        (await team.SendAsync("POST", $"sources?replace={id}", Hours + Eight)).AssertProblem(503, "not_taken");
        await AlterAsync("DROP CONSTRAINT fails");
        Assert.Equal((0, true), (await team.HoursAsync(), await team.HasUnfinishedAsync()));
        await team.ImportAsync(Hours + Eight, $"replace={id}");
        Assert.Equal((8, false), (await team.HoursAsync(), await team.HasUnfinishedAsync()));
    }

    [Fact]
    public async Task Row_ids_that_restart_in_the_next_month_conflict_but_get_no_proposed_replacement()
    {
        const string File = WithIds + "1,ada,streets,2025-11-03,8,5\n2,ada,streets,2025-11-04,8,5";
        var team = await CreateAsync();
        await team.ImportAsync(File, "file_name=hours.csv");
        var preview = await team.PreviewAsync(File.Replace("-11-", "-12-"), "file_name=hours.csv");
        Assert.Equal(("changed_rows", ""), (Conflicts(preview), Proposed(preview)));
    }

    [Theory]
    [InlineData("1,ada,p,2025-11-03,09:00,11:00", "adds_to_earlier_rows")]
    [InlineData("2,ada,p,2025-11-03,09:00,11:00", "adds_to_earlier_rows")]
    [InlineData("1,ada,p,2025-11-03,14:00,16:00", "adds_to_earlier_rows")]
    [InlineData("1,ada,q,2025-11-03,09:00,11:00", "adds_to_earlier_rows")]
    public async Task A_numbered_row_counts_once_if_it_moves_and_is_reported_if_it_changes(
        string changed,
        string warning
    )
    {
        const string Header = "Row id,Name,Project,Date,Start,End\n",
            Other = ",bob,p,2025-11-03,09:00,10:00\n";
        var team = await CreateAsync();
        var id = await team.ImportAsync($"{Header}1,ada,p,2025-11-03,09:00,12:00\n2{Other}");
        var file = $"{Header}3{Other}{changed}";
        var preview = await team.PreviewAsync(file);
        Assert.Equal(("0 1 1 0", warning, id), (Counts(preview), Conflicts(preview), Proposed(preview)));
        await team.ImportAsync(file, $"replace={id}");
        Assert.Equal(3, await team.HoursAsync());
    }

    [Theory]
    [InlineData("7.5 6 8", "adda,streets,2025-11", true)]
    [InlineData("7.5 6 8", "ada,parks,2025-11", true)]
    [InlineData("7.5 6 8", "ada,streets,2025-10", true)]
    [InlineData("7.5 6 8", "ada,streets,2025-12", true)]
    [InlineData("8 8 8", "ada,parks,2025-11", true)]
    [InlineData("7.5 6 8", "bob,streets,2025-12", false)]
    [InlineData("8 8 4", "bob,streets,2025-11", false)]
    [InlineData("8 8 8", "ada,streets,2025-12", false)]
    [InlineData("4 4 4", "ada,parks,2025-11", false)]
    public async Task The_same_amounts_for_another_person_project_or_month_conflict_unless_they_are_routine(
        string hours,
        string other,
        bool conflicts
    )
    {
        string File(string cells) => Hours + string.Concat(hours.Split(' ').Select((h, i) => $"{cells}-1{i},{h}\n"));
        var team = await CreateAsync();
        var id = await team.ImportAsync(File("ada,streets,2025-11"));
        var preview = await team.PreviewAsync(File(other));
        // The console doesn't preselect a replacement that has missing rows.
        Assert.Equal(
            conflicts ? ("3 0 0 3", "same_amounts", id) : ("3 0 0 0", "", ""),
            (Counts(preview), Conflicts(preview), Proposed(preview))
        );
        Assert.Empty(Conflicts(await team.PreviewAsync(File(other), $"replace={id}")));
    }

    [Fact]
    public async Task No_replacement_is_proposed_if_several_imports_have_the_same_amounts()
    {
        static string File(string cells) =>
            Hours + $"{cells},2025-11-03,7.5\n{cells},2025-11-04,6\n{cells},2025-11-05,8";
        var team = await CreateAsync();
        await team.ImportAsync(File("ada,parks"));
        await team.ImportAsync(File("bob,streets"));
        var preview = await team.PreviewAsync(File("bob,parks"));
        Assert.Equal(("same_amounts", ""), (Conflicts(preview), Proposed(preview)));
    }

    [Theory]
    [InlineData("1,ada,p,2025-11-03,6", "adds_to_earlier_rows", 14, 6)]
    [InlineData("2,ada,p,2025-11-03,8", "", 8, 8)]
    [InlineData("1,ada,p,2025-11-03,2\n2,ada,p,2025-11-03,8", "", 10, 10)]
    [InlineData("1,ada,p,2025-11-04,6", "", 14, 6)]
    public async Task A_row_number_means_the_same_row_only_if_that_row_is_gone_from_its_day(
        string rows,
        string conflict,
        double added,
        double replaced
    )
    {
        const string Header = "Row id,Name,Project,Date,Hours\n";
        var team = await CreateAsync();
        var id = await team.ImportAsync(Header + "1,ada,p,2025-11-03,8");
        var report = await team.OkAsync("POST", "sources?keep_both=true", Header + rows);
        Assert.Equal((conflict, added), (Conflicts(report), await team.HoursAsync()));
        Assert.Equal(added - 8, (double)report["reconciliation"]!["counted"]!["hours"]!);
        Assert.Equal(conflict == "" ? "" : id, Proposed(report));
        await team.ImportAsync(Header + rows, $"replace={id},{report["import_id"]}");
        Assert.Equal((replaced, true), await team.PayAsync());
    }

    [Fact]
    public async Task A_replacement_keeps_a_row_that_moves_to_the_number_of_another_sheet()
    {
        var team = await CreateAsync();
        await team.ImportAsync($"Row id,{Hours}1,ada,p,2025-11-03,4");
        var id = await team.ImportAsync($"Row id,{Hours}2,ada,p,2025-11-03,3", "keep_both=true");
        await team.ImportAsync($"Row id,{Hours}1,ada,p,2025-11-03,3", $"replace={id}");
        Assert.Equal(7, await team.HoursAsync());
    }
}
