using Pipeline.Features.Tests.Labels;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Helpers.Imports;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class TeamZoneTests
{
    const string Shanghai = "Asia/Shanghai",
        LocalNovember = $"{November}&tz={Shanghai}",
        LateShift = "ben,p,2025-11-30 14:00,2025-11-30 22:00,0\n";

    [Theory]
    [InlineData(Hours + "ada,p,2025-11-30,10", "", 10)]
    [InlineData(Shifts + LateShift, "", 8)]
    [InlineData(Shifts + LateShift, "time_zone=UTC", 2)]
    [InlineData("user,project,from (UTC),to (UTC),objects\n" + LateShift, "start=3&timestamp=4", 2)]
    [InlineData("user,project,from (UTC + 8),to (UTC＋8),objects\n" + LateShift, "start=3&timestamp=4", 8)]
    [InlineData("user,project,date,hours,exported_at_utc\nada,p,2025-11-30,10,2025-12-01 03:00", "", 10)]
    [InlineData(Shifts + "ben,p,2025-11-30 06:00 PST,2025-11-30 14:00 PST,0", "", 2)]
    public async Task A_table_uses_the_teams_time_zone_unless_it_specifies_its_own(
        string table,
        string query,
        double hours
    )
    {
        var team = await CreateAsync();
        await team.SetZoneAsync(Shanghai);

        await team.ImportAsync(table, query);

        Assert.Equal(hours, await team.HoursAsync(LocalNovember));
    }

    [Fact]
    public async Task A_producers_file_uses_the_teams_time_zone_and_its_report_reveals_no_stored_zones()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Shifts + LateShift);
        await team.SetZoneAsync(Shanghai);

        var producer = team with { Role = "producer" };
        var report = await producer.OkAsync("POST", "sources", Shifts + LateShift + LateShift.Replace("ben", "dan"));

        Assert.Contains(Shanghai, (string?)report["columns"]![2]!["how"], StringComparison.Ordinal);
        Assert.Equal(("not_compared", 2 + 8), (Warnings(report), await team.HoursAsync(LocalNovember)));
    }

    [Fact]
    public async Task An_export_that_was_saved_as_a_workbook_stays_in_UTC()
    {
        var team = await CreateAsync();
        await team.SetZoneAsync(Shanghai);
        var workbook = TestWorkbook.Of(
            TestWorkbook.Row("id", "annotation_id", "annotator", "created_at", "lead_time", "project"),
            TestWorkbook.Row("4", "9", "5", "2025-11-01 03:00:00", "0:15:00", "streets")
        );

        await team.OkAsync("POST", "sources?as_table=true", workbook);

        Assert.Equal(0.25, await team.HoursAsync(November));
    }

    [Fact]
    public async Task An_entry_uses_the_teams_time_zone()
    {
        var team = await CreateAsync();
        await team.SetZoneAsync(Shanghai);

        await team.OkAsync("POST", "imports/entries", Entry(10, ("date", "2025-11-30")));

        Assert.Equal(10, await team.HoursAsync(LocalNovember));
    }

    [Fact]
    public async Task Stored_rows_keep_their_zone_until_their_imports_are_replaced()
    {
        const string Old = Shifts + LateShift + "cy,p,2025-11-03 18:00,,0\n",
            Grown = Old + "dan,p,2025-11-30 14:00,2025-11-30 22:00,0\n";
        var team = await CreateAsync();
        var first = await team.ImportAsync(Old);
        async Task<string?> UncountedAsync() =>
            (string?)Assert.Single(await team.ListAsync($"imports/uncounted?{November}"))["id"];
        var uncounted = await UncountedAsync();
        await team.SetZoneAsync(Shanghai);

        var grown = await team.OkAsync("POST", "sources", Grown);
        Assert.Equal(("1 2 0 0", 2 + 8), (Counts(grown), await team.HoursAsync(LocalNovember)));
        Assert.Equal(uncounted, await UncountedAsync());
        await team.SetZoneAsync("Europe/Berlin");
        var again = await team.PreviewAsync(Grown);
        Assert.Equal(("0 3 0 0", 0), (Counts(again), (int)again["accepted"]!));

        await team.SetZoneAsync(Shanghai);
        await team.ImportAsync(Grown, $"replace={first},{grown["import_id"]}");
        Assert.Equal(8 + 8, await team.HoursAsync(LocalNovember));
    }

    [Theory]
    [InlineData(Hours + "ada,p,2025-11-30,10", false)]
    [InlineData(Hours + "ada,p,2025-11-30,10", true)]
    // In Berlin, this night is one hour longer because clocks go back.
    [InlineData(Shifts + "ada,p,2025-10-25 22:00,2025-10-26 06:00,0", false)]
    [InlineData("id," + Shifts + "a1,ada,p,2025-10-25 22:00,2025-10-26 06:00,0", true)]
    public async Task A_file_that_was_imported_in_UTC_adds_nothing_after_the_time_zone_changes(
        string table,
        bool isUnlisted
    )
    {
        var team = await CreateAsync();
        await (isUnlisted ? team.ImportUnlistedAsync(table) : team.ImportAsync(table));
        await team.SetZoneAsync("Europe/Berlin");

        var again = await team.OkAsync("POST", "sources", table);

        Assert.Equal((0, "0 1 0 0", ""), ((int)again["accepted"]!, Counts(again), Warnings(again)));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Labels_that_were_imported_in_UTC_are_recognized_and_can_be_corrected(string isLabelsOnly)
    {
        var query = $"default_project_id=p&labels_only={isLabelsOnly}";
        static string Table(string label) =>
            $"worker,task,label,timestamp\nada,1,{label},2025-11-03 09:00\nben,1,cat,2025-11-03 09:05";
        var team = await LabelImportCalls.TeamWithLabelsAsync("table");
        await team.ImportAsync(Table("dog"), query);
        await team.SetZoneAsync(Shanghai);

        var corrected = await team.OkAsync("POST", $"sources?{query}&keep_both=true", Table("cat"));

        Assert.Equal("1 1 0 0", LabelImportCalls.LabelCounts(corrected));
        Assert.Equal("2 1", Fields(await team.OnlyQuestionAsync(), "labels agreement"));
        var later = await team.PreviewAsync(Table("cow").Replace("09:00", "15:00"), query);
        Assert.Contains("older_labels", Warnings(later), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_changed_numbered_row_does_not_count_next_to_its_version_in_UTC()
    {
        static string Table(string end) => $"Row id,Name,Project,Start,End\n3,ada,p,2025-11-03 09:00,2025-11-03 {end}";
        var team = await CreateAsync();
        await team.ImportAsync(Table("12:00"));
        await team.SetZoneAsync(Shanghai);

        await team.ConflictAsync(Table("13:00"));

        Assert.Equal(3, await team.HoursAsync(LocalNovember));
    }

    [Fact]
    public async Task Without_PostgreSQL_a_table_is_refused_because_it_cannot_be_compared()
    {
        var team = await CreateAsync();
        await team.SetZoneAsync(Shanghai);
        var (relay, address) = TcpProxy.InFrontOf(team.Stores.Database.Uri);
        await using var ingest = await team.Stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Postgres__ConnectionString", address)
        );
        var cutOff = team with { Url = ingest.Url };
        await using (relay)
            await cutOff.PreviewAsync(Shifts + LateShift);

        (await cutOff.SendAsync("POST", "sources", Shifts + LateShift)).AssertProblem(503, "not_taken");
        Assert.Equal(503, (await cutOff.SendAsync("POST", "imports/entries", Entry(4))).Status);
        foreach (var query in (string[])["time_zone=UTC", "time_zone=UTC&dry_run=true", "time_zone=UTC&keep_both=true"])
            (await cutOff.SendAsync("POST", $"sources?{query}", Hours + "ada,p,2025-11-03,1")).AssertProblem(
                503,
                "not_taken"
            );

        Assert.Equal(0, await team.HoursAsync(LocalNovember));
    }
}
