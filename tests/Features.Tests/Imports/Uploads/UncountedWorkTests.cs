using System.Text.Json.Nodes;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class UncountedWorkTests
{
    const string Good = Hours + "bob,streets,2025-11-03,2\n",
        Sheet = Good + "ada,streets,2025-11-03,80\n";

    /// <summary>Returns the open items, and checks that the timesheet reports the same number.</summary>
    static async Task<JsonNode[]> OpenAsync(Team team)
    {
        var items = await team.ListAsync($"imports/uncounted?{November}");
        Assert.Equal(
            items.Length,
            (int)(await team.OkAsync("GET", $"stats/timesheet/summary?{November}"))["uncounted"]!["rows"]!
        );
        return items;
    }

    [Fact]
    public async Task A_rejected_row_is_listed_once_while_any_upload_has_it_and_stays_dismissed()
    {
        var team = await CreateAsync();
        var (first, second) = (await team.ImportAsync(Sheet), await team.ImportAsync(Sheet));
        Assert.Equal(
            "row 3 too_long ada 2025-11-03 80",
            Fields(Assert.Single(await OpenAsync(team)), "where reason user_id date hours")
        );
        Assert.Empty(await team.ListAsync("imports/uncounted?user_id=bob"));
        await team.UndoAsync(second);
        Assert.Single(await OpenAsync(team));
        await team.UndoAsync(first);
        Assert.Empty(await OpenAsync(team));

        await team.ImportAsync(Sheet);
        await team.OkAsync("DELETE", $"imports/uncounted/{Assert.Single(await OpenAsync(team))["id"]}");
        var grown = await team.ImportAsync(Sheet + "cy,streets,2025-11-04,80");
        Assert.Equal("1", Fields(await team.OkAsync("DELETE", $"imports/{grown}/uncounted"), "dismissed"));
        Assert.Empty(await OpenAsync(team));
    }

    [Theory]
    [InlineData("ada,streets,2025-11-03,lots")]
    [InlineData("ada,streets,someday,8")]
    [InlineData("ada,streets,2062-11-03,8")]
    public async Task A_fixed_row_or_an_entry_closes_the_item_and_undoing_the_fix_reopens_it(string rejected)
    {
        var team = await CreateAsync();
        await team.ImportAsync(Good + rejected);
        await team.ImportAsync(Good + "cy,streets,2025-11-03,8");
        var item = Assert.Single(await OpenAsync(team));
        var fix = await team.ImportAsync(Good + "ada,streets,2025-11-03,8", "keep_both=true");
        Assert.Empty(await OpenAsync(team));
        await team.UndoAsync(fix);
        Assert.Single(await OpenAsync(team));

        var entry = Entry(8, ("resolves", item["id"]));
        await team.OkAsync("POST", "imports/entries", entry);
        (await team.SendAsync("POST", "imports/entries", entry)).AssertProblem(409, "already_corrected");
        await team.ImportAsync(Good + rejected, "keep_both=true");
        Assert.Empty(await OpenAsync(team));
        Assert.Contains("adds_to_earlier_rows", Conflicts(await team.PreviewAsync(Good + "ada,streets,2025-11-03,8")));
    }

    [Fact]
    public async Task Other_work_on_the_same_day_closes_no_item()
    {
        var team = await CreateAsync();
        const string Morning = Hours + "cy,streets,2025-11-03,4";
        await team.ImportAsync(Morning);
        await team.ImportAsync(Sheet + "cy,streets,2025-11-03,lots");
        await team.ImportAsync(Morning);
        await team.ImportAsync(Hours + "ada,streets,2025-11-03,0.5");
        Assert.Equal(2, (await OpenAsync(team)).Length);
    }

    [Fact]
    public async Task Rows_without_a_person_are_separate_items_and_an_undo_resets_their_dismissal()
    {
        var team = await CreateAsync();
        static string File(string note) =>
            $"Name,Project,Date,Hours,Note\n,streets,2025-11-03,8,{note}\nbob,streets,2025-11-03,2,";
        var id = await team.ImportAsync(File("north"));
        await team.ImportAsync(File("south"));
        await team.OkAsync("DELETE", $"imports/{id}/uncounted");
        Assert.Single(await OpenAsync(team));
        await team.UndoAsync(id);
        await team.ImportAsync(File("north"));
        Assert.Equal(2, (await OpenAsync(team)).Length);
    }

    [Fact]
    public async Task Work_during_a_recorded_break_is_listed_until_an_entry_pays_it()
    {
        const string File = """
            Name,Project,Date,Start,Lunch start,Lunch end,End
            ada,streets,2025-11-03,09:00,12:00,13:00,17:00
            ada,training,2025-11-03,12:00,,,13:00
            """;
        var team = await CreateAsync();
        var preview = await team.PreviewAsync(File);
        await team.ImportAsync(File);
        Assert.Equal(("7", 7), (Fields(preview["reconciliation"]!["counted"], "hours"), await team.HoursAsync()));
        var item = Assert.Single(await OpenAsync(team));
        Assert.Equal("overlap 1", Fields(item, "reason hours"));
        await team.OkAsync("POST", "imports/entries", Entry(1, ("resolves", item["id"])));
        Assert.Equal(8, await team.HoursAsync());
    }
}
