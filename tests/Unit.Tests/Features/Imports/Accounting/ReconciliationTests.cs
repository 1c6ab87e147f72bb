using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Helpers.Imports;
using Pipeline.Unit.Tests.Features.Imports.LabelStudio;
using static Pipeline.Helpers.Imports.ReconciliationCheck;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Accounting;

public sealed class ReconciliationTests
{
    const string Ada = "default_user_id=ada&default_project_id=streets";

    [Fact]
    public async Task Every_row_hour_and_object_of_a_table_is_counted_or_left_out()
    {
        var random = CurrentTest.NewRandom();
        for (var i = 0; i < 40; i++)
        {
            var sheet = new RandomTimesheet(random, "streets", i == 0 ? 1100 : random.Next(1, 100));
            var import = await ImportAsync(sheet.Text, RandomTimesheet.Query);
            Assert.Null(import.Problem);
            var result = Balanced(import.Session.Account.Reconcile());
            Assert.Equal(new(sheet.Rows, Math.Round(sheet.Minutes / 60.0, 6), sheet.Objects), result.InFile);
            Assert.Equal(
                new(sheet.PaidRows, Math.Round(sheet.PaidMinutes / 60.0, 6), sheet.PaidObjects),
                result.Counted
            );
            Assert.Equal(sheet.People.Count, result.People);
            Assert.Equal(
                result.LeftOut.Where(e => e.NeedsAttention).Sum(e => e.Hours),
                import.Session.Uncounted.Sum(u => u.Hours ?? 0),
                1e-3
            );
        }
    }

    [Fact]
    public async Task Each_reason_lists_its_rows()
    {
        var import = await ImportAsync(
            """
            Name,Project,Date,Start,End,Hours,Boxes
            ada,streets,2026-12-01,09:00,12:00,3,30
            ada,parks,2026-12-01,11:00,13:00,2,20
            bob,streets,someday,,,1,1
            bob,streets,someday,,,2,2
            bob,streets,2026-12-01,,,20,5
            bob,streets,never,,,4,4
            Total,,,,,32,62
            """
        );
        var report = ImportReport.Of(import.Session, isDryRun: true);
        Assert.Equal(
            [
                ("overlap", 0, 1, 0, "row 3", true),
                ("too_long", 1, 20, 5, "row 6", true),
                ("total_row", 1, 0, 0, "row 8", false),
                ("unreadable_time", 3, 7.0, 7L, "rows 4-5, 7", true),
            ],
            Balanced(report.Reconciliation)
                .LeftOut.Select(e => (e.Reason, e.Rows, e.Hours, e.Objects, e.Where, e.NeedsAttention))
                .Order()
        );
        Assert.Contains(report.Warnings, w => w.Reason == "overlapping_rows");
        var lost = import.Session.Uncounted.Single(u => u.Reason == "too_long");
        Assert.Equal(("bob", "streets", "2026-12-01"), (lost.UserId, lost.ProjectId, $"{lost.At:yyyy-MM-dd}"));
    }

    [Theory]
    [InlineData("Hours", "09:00,12:00,3", ",,4", 7)]
    [InlineData("Hours", "09:00,13:06,4.1", "13:06,17:12,4.1", 8.2)]
    [InlineData("Hours", "09:00,09:20,0.5", "09:20,09:40,0.5", 1)]
    [InlineData("Hours", "09:00,09:20,0.33", "09:20,10:00,0.67", 1)]
    [InlineData("Hours", "09:00,16:00,1", "09:00,17:00,1", 2)]
    [InlineData("Hours", "10:00,11:00,1", "09:00,12:00,3", 3)]
    [InlineData("Break (min)", "16:00,18:00,0", "09:00,17:00,60", 8)]
    public async Task Only_rows_whose_clock_times_overlap_lose_hours(
        string column,
        string first,
        string second,
        double hours
    )
    {
        var import = await ImportAsync(
            $"Date,Start,End,{column}\n2026-12-01,{first}\n2026-12-01,{second}",
            $"{Ada}&dry_run=true"
        );
        Assert.Equal(hours, Balanced(import.Session.Account.Reconcile()).Counted.Hours);
    }

    [Theory]
    [InlineData("Date,Start,End", "2026-11-16,09:00,", true)]
    [InlineData("Date,Start,End", "2026-11-16,,17:00", true)]
    [InlineData("Date,Start,End,Boxes", "2026-11-16,09:00,,5", true)]
    [InlineData("Date,Start,End,Boxes", "2026-11-16,,,5", true)]
    [InlineData("Start,End", "2026-11-16 09:00,", true)]
    [InlineData("Date,Start,Hours", "2026-11-16,09:00,", true)]
    [InlineData("Date,Hours,Boxes", "2026-11-16,,5", true)]
    [InlineData("Date,Hours,Boxes", "2026-11-16,n/a,5", true)]
    [InlineData("Date,Hours,Boxes", "2026-11-16,0,5", false)]
    [InlineData("Date,Hours,Boxes", "2026-11-16,,", false)]
    [InlineData("Date,Start,End", "2026-11-16,,", false)]
    [InlineData("Date,Boxes", "2026-11-16,5", false)]
    [InlineData("Task,Status,Started at,Finished at", "t1,in progress,2026-11-16 09:00,", false)]
    public async Task Work_without_its_time_needs_attention(string header, string row, bool isMissing)
    {
        var import = await ImportAsync($"{header}\n{row}", Ada);
        Assert.Null(import.Problem);
        var result = Balanced(import.Session.Account.Reconcile());
        Assert.Equal(result.InFile.Objects, result.Counted.Objects);
        Assert.Equal(
            isMissing ? ["missing_time ada 2026-11-16"] : [],
            import.Session.Uncounted.Select(u => $"{u.Reason} {u.UserId} {u.At:yyyy-MM-dd}")
        );
        Assert.All(import.Session.Uncounted, u => Assert.Equal((null, 0), (u.Hours, result.Counted.Hours)));
    }

    [Fact]
    public async Task Rows_with_only_a_date_report_their_time_zone_without_a_warning()
    {
        var import = await ImportAsync("Date,Hours\n2026-11-30,9", Ada);
        Assert.Contains("08:00 in UTC", import.Column("start").ToString(), StringComparison.Ordinal);
        Assert.Empty(import.Warnings);
    }

    [Fact]
    public void A_long_list_of_rejected_rows_ends_with_their_sum()
    {
        const int Rows = LeftOutList.UncountedMax + 500;
        var account = new ImportAccount("table:nobody");
        for (var i = 1; i <= Rows; i++)
            account.LeaveOut(new FileRow($"row {2 * i}") { Milliseconds = 3_600_000 }, new("missing_value", "Empty."));
        Assert.Equal(LeftOutList.UncountedMax + 1, account.Uncounted.Count);
        Assert.Equal(Rows, account.Uncounted.Sum(u => u.Hours));
        Assert.EndsWith(
            $"98, 100 and {Rows - 50} more",
            Assert.Single(account.Reconcile().LeftOut).Where,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Long_lead_times_are_outliers_and_a_repeated_annotation_counts_once()
    {
        var export = (await File.ReadAllTextAsync(Repository.Fixture("imports/04-long-lead-times.json"))).Trim();
        var report = ImportReport.Of(
            (await LabelStudioResult.ReadAsync($"{export[..^1]},{export[1..]}")).Session,
            true
        );
        var result = Balanced(report.Reconciliation);
        Assert.Equal((new WorkAmount(6, 3, 6), new WorkAmount(3, 0.175, 3)), (result.InFile, result.Counted));
        Assert.Equal(
            [("outlier", 1.333333, "items 2-3"), ("duplicate", 1.5, "items 4-6"), ("active_time", -0.008333, "")],
            result.LeftOut.Select(e => (e.Reason, e.Hours, e.Where))
        );
        Assert.Contains(
            "30 minutes",
            report.Warnings.Single(w => w.Reason == "outliers").Detail,
            StringComparison.Ordinal
        );
    }
}
