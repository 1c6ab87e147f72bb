using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class EntryTests
{
    const string Entries = "imports/entries",
        Day = "from=2025-11-03&to=2025-11-03",
        Sheet = Hours + "ada,parks,2025-11-03,1\nada,streets,2025-11-03,12\nada,lanes,2025-11-03,1\n";

    static async Task<(string, JsonNode?)> ReplacesAsync(Team team) =>
        ("replaces", Assert.Single(await team.ListAsync($"{Entries}?{Day}&user_id=ada&project_id=streets"))["id"]);

    [Theory]
    [InlineData(0, 0)]
    [InlineData(8, 0)]
    [InlineData(13, 3)]
    [InlineData(13.37, 977)]
    public async Task A_correction_stays_on_its_day_and_survives_a_reimport_of_the_file(double hours, int objects)
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet);
        var correction = Entry(hours, await ReplacesAsync(team), ("objects", objects));
        await team.OkAsync("POST", Entries, correction);
        (await team.SendAsync("POST", Entries, correction)).AssertProblem(409, "already_corrected");
        Assert.Equal("corrected_by_hand", Warnings(await team.OkAsync("POST", "sources", Sheet)));
        await team.OkAsync("POST", Entries, Entry(0.5));
        Assert.Equal(2.5 + hours, await team.HoursAsync(Day), 0.000001);
    }

    [Fact]
    public async Task A_correction_can_be_corrected_and_is_replaced_by_the_corrected_file()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet);
        var twice = Entry(3, await ReplacesAsync(team));
        await Task.WhenAll(team.SendAsync("POST", Entries, twice), team.SendAsync("POST", Entries, twice));
        await team.OkAsync("POST", Entries, Entry(2, await ReplacesAsync(team)));
        Assert.Equal(4, await team.HoursAsync());
        var corrected = Sheet.Replace(",12", ",2", StringComparison.Ordinal);
        await team.ImportAsync(corrected, $"replace={Proposed(await team.PreviewAsync(corrected))}");
        Assert.Equal(4, await team.HoursAsync());
    }

    [Fact]
    public async Task Undoing_earlier_work_reads_dates_in_the_teams_zone()
    {
        var team = await CreateAsync();
        await team.ImportUnlistedAsync(
            Shifts + "ada,a,2025-11-03 20:00,2025-11-03 21:00,0\nada,a,2025-11-04 20:00,2025-11-04 22:00,0"
        );
        await team.SetZoneAsync("Asia/Shanghai");
        await team.OkAsync(
            "POST",
            "imports/earlier/undo",
            new
            {
                source = "table",
                from = "2025-11-04",
                to = "2025-11-04",
            }
        );
        Assert.Equal(2, await team.HoursAsync());
    }

    [Fact]
    public async Task An_invalid_correction_is_rejected_and_changes_nothing()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet);
        var replaces = await ReplacesAsync(team);
        (string, JsonNode?)[] invalidFields =
        [
            ("hours", 15),
            ("hours", -1),
            ("hours", "NaN"),
            ("hours", null),
            ("objects", 10_001),
            ("reason", " "),
            ("reason", "a\0"),
            ("date", "2999-01-01"),
            ("date", "0001-01-01"),
            ("date", "3 Nov"),
            ("user_id", ""),
            ("project_id", new string('p', 200)),
            ("time_zone", "Mars"),
            ("hour", 1),
        ];
        foreach (var invalidField in invalidFields)
            Assert.Equal(
                (invalidField, 400),
                (invalidField, (await team.SendAsync("POST", Entries, Entry(2, replaces, invalidField))).Status)
            );
        Assert.Equal((14, 1), (await team.HoursAsync(), (await team.ListAsync("imports")).Length));
    }

    [Fact]
    public async Task A_corrected_shift_still_overlaps_other_work()
    {
        var team = await CreateAsync();
        await team.ImportAsync(
            Shifts + "ada,streets,2025-11-03 09:00,2025-11-03 17:00,9\nada,parks,2025-11-03 10:00,2025-11-03 16:00,9",
            "time_zone=Asia/Shanghai"
        );
        await team.OkAsync("POST", Entries, Entry(7, await ReplacesAsync(team)));
        Assert.Equal(7, await team.HoursAsync());
    }

    [Fact]
    public async Task Correcting_a_row_without_hours_closes_its_item_until_that_is_undone()
    {
        var team = await CreateAsync();
        await team.ImportAsync(WithIds + "1,ada,streets,2025-11-03,,30\n2,bo,streets,2025-11-04,1,5");
        Assert.Equal("missing_time", Fields(Assert.Single(await team.ListAsync("imports/uncounted")), "reason"));
        var entry = await team.OkAsync("POST", Entries, Entry(8, await ReplacesAsync(team)));
        Assert.Equal((9, 0), (await team.HoursAsync(), (await team.ListAsync("imports/uncounted")).Length));
        Assert.Equal("ada 2025-11-03", Fields(entry, "user_id date"));
        await team.UndoAsync($"{entry["id"]}");
        Assert.Equal("missing_time", Fields(Assert.Single(await team.ListAsync("imports/uncounted")), "reason"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("id=")]
    public async Task A_file_that_fills_in_hours_also_replaces_the_entry_that_supplied_them(string query)
    {
        static string File(string hours) =>
            WithIds + $"1,ada,streets,2025-11-03,{hours},30\n2,bo,streets,2025-11-04,1,5";
        var team = await CreateAsync();
        await team.ImportAsync(File(""), query);
        var item = Assert.Single(await team.ListAsync("imports/uncounted"));
        await team.OkAsync("POST", Entries, Entry(7, ("resolves", item["id"])));
        await team.ImportAsync(File("8"), $"replace={Proposed(await team.PreviewAsync(File("8"), query))}&{query}");
        Assert.Equal(9, await team.HoursAsync());
    }

    [Theory]
    [InlineData("3", "4", 8)]
    [InlineData("", "4", 7)]
    [InlineData("3", "", 6.5)]
    public async Task Each_filled_in_row_of_a_day_replaces_its_own_entry(string first, string second, double total)
    {
        static string File(string a, string b) =>
            WithIds + $"1,ada,streets,2025-11-03,{a},30\n2,ada,streets,2025-11-03,{b},40\n3,bo,streets,2025-11-04,1,5";
        var team = await CreateAsync();
        await team.ImportAsync(File("", ""));
        foreach (var (item, hours) in (await team.ListAsync("imports/uncounted")).Zip([2, 2.5]))
            await team.OkAsync("POST", Entries, Entry(hours, ("resolves", item["id"])));
        var file = File(first, second);
        await team.ImportAsync(file, $"replace={Proposed(await team.PreviewAsync(file))}");
        Assert.Equal((total, 0), (await team.HoursAsync(), (await team.ListAsync("imports/uncounted")).Length));
    }

    [Fact]
    public async Task Another_row_of_the_day_does_not_replace_the_entry_of_a_row_that_still_lacks_hours()
    {
        const string File = WithIds + "1,ada,streets,2025-11-03,,30\n2,bo,streets,2025-11-03,1,5\n";
        var team = await CreateAsync();
        await team.ImportAsync(File);
        await team.OkAsync(
            "POST",
            Entries,
            Entry(2, ("resolves", (await team.ListAsync("imports/uncounted"))[0]["id"]))
        );
        var preview = await team.PreviewAsync(File + "3,ada,streets,2025-11-03,4,40");
        Assert.Equal(("1 2 0 0", ""), (Counts(preview), Proposed(preview)));
    }

    [Fact]
    public async Task Filling_in_one_of_two_shifts_leaves_the_other_resolved()
    {
        static string File(string end) =>
            $"Name,Project,Date,Start,End\nada,streets,2025-11-03,09:00,{end}\nada,streets,2025-11-03,14:00,\n"
            + "bo,streets,2025-11-03,09:00,10:00";
        var team = await CreateAsync();
        await team.ImportAsync(File(""));
        foreach (var (item, hours) in (await team.ListAsync("imports/uncounted")).Zip([2, 2.5]))
            await team.OkAsync("POST", Entries, Entry(hours, ("resolves", item["id"])));
        await team.ImportAsync(File("12:00"), $"replace={Proposed(await team.PreviewAsync(File("12:00")))}");
        Assert.Equal((6.5, 0), (await team.HoursAsync(), (await team.ListAsync("imports/uncounted")).Length));
    }

    [Fact]
    public async Task A_filled_in_row_finds_its_entry_after_the_first_file_is_undone()
    {
        const string File = WithIds + "1,ada,streets,2025-11-03,2,30";
        var team = await CreateAsync();
        var id = await team.ImportAsync(WithIds + "1,ada,streets,2025-11-03,,30\n2,bo,streets,2025-11-03,1,5");
        var item = Assert.Single(await team.ListAsync("imports/uncounted"));
        await team.OkAsync("POST", Entries, Entry(2, ("resolves", item["id"])));
        await team.UndoAsync(id);
        await team.ImportAsync(File, $"replace={Proposed(await team.PreviewAsync(File))}");
        Assert.Equal(2, await team.HoursAsync());
    }
}
