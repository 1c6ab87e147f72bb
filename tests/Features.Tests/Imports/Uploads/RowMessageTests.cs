using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class RowMessageTests
{
    [Fact]
    public async Task Overlapping_shifts_in_two_files_conflict_and_are_paid_once_if_both_are_kept()
    {
        const string Header = "Name,Project,Date,Start,End\n";
        var team = await CreateAsync();
        await team.ImportAsync(Header + "ada,a,2025-11-03,10:00,11:00");
        var report = await team.OkAsync("POST", "sources?keep_both=true", Header + "ada,a,2025-11-03,10:30,11:30");
        Assert.Equal(("adds_to_earlier_rows", 1.5), (Conflicts(report), await team.HoursAsync()));
    }

    [Fact]
    public async Task A_row_with_negative_hours_is_rejected_with_that_reason()
    {
        var team = await CreateAsync();
        var report = await team.PreviewAsync(Hours + "ada,a,2025-11-03,8\nada,a,2025-11-04,-2");
        Assert.Contains(
            "negative",
            Fields(Assert.Single(report["refusals"]!.AsArray()), "detail"),
            StringComparison.Ordinal
        );
    }
}
