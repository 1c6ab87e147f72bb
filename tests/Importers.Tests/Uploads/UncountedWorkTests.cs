using System.Text.Json.Nodes;
using Pipeline.Support;
using static Pipeline.Importers.Tests.Uploads.Team;

namespace Pipeline.Importers.Tests.Uploads;

[Slow]
public sealed class UncountedWorkTests
{
    const string Good = Hours + "bob,streets,2025-11-03,2\n",
        Sheet = Good + "ada,streets,2025-11-03,80\n";

    /// <summary>The open items, which the timesheet must count too.</summary>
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
    public async Task The_fixed_row_or_an_entry_closes_it_until_that_is_undone(string rejected)
    {
        var team = await CreateAsync();
        await team.ImportAsync(Good + rejected);
        await team.ImportAsync(Good + "cy,streets,2025-11-03,8");
        var item = Assert.Single(await OpenAsync(team));
        var fix = await team.ImportAsync(Good + "ada,streets,2025-11-03,8");
        Assert.Empty(await OpenAsync(team));
        await team.UndoAsync(fix);
        Assert.Single(await OpenAsync(team));

        var entry = Entry(8, ("resolves", item["id"]));
        await team.OkAsync("POST", "imports/entries", entry);
        (await team.SendAsync("POST", "imports/entries", entry)).IsProblem(409, "already_corrected");
        await team.ImportAsync(Good + rejected);
        Assert.Empty(await OpenAsync(team));
        Assert.Equal("adds_to_earlier_rows", Warnings(await team.PreviewAsync(Good + "ada,streets,2025-11-03,8")));
    }

    [Fact]
    public async Task Other_work_of_the_same_day_closes_nothing()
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
    public async Task Rows_without_a_person_stay_apart_and_an_undo_ends_their_dismissal()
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
}
