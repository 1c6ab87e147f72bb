using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>A doubtful row doesn't count until a lead decides.</summary>
[Slow]
public sealed class HeldRowTests
{
    const string Sheet =
            "Name,Project,Date,Hours,Status,Note\nada,p,2025-11-03,1,Approved,\nada,p,2025-11-04,2,Approved,\nbob,p,2025-11-05,3,Approved,\n",
        Leave = "ada,p,2025-11-06,4,Approved,Unpaid leave\n",
        Rejected = "ada,p,2025-11-07,5,Rejected,\n",
        Stray = "ada,p,2024-11-10,6,Approved,\n",
        Shared = "ada & bob,p,2025-11-11,7,Approved,\n",
        Later = "bob,p,2025-11-12,0.5,Approved,\n";

    static async Task<string> ItemAsync(Team team) =>
        $"{Assert.Single(await team.ListAsync("imports/uncounted"))["id"]}";

    static Task<List<Guid>> EventIdsAsync(Team team) =>
        team.Stores.Database.RowsAsync(
            "SELECT event_id FROM pipeline.events WHERE tenant = $1 ORDER BY 1",
            row => row.GetGuid(0),
            team.Tenant
        );

    [Theory]
    [InlineData(Leave, "paid_time_off 4")]
    [InlineData(Rejected, "status_not_used 5")]
    [InlineData(Stray, "stray_date 6")]
    [InlineData(Shared, "shared_rows 7")]
    public async Task A_doubtful_row_keeps_its_month_open_until_it_is_dismissed_for_good(string row, string item)
    {
        var team = await PayCalls.CreateTeamAsync();
        await team.SetRateAsync(10);
        var report = await team.OkAsync("POST", "sources", Sheet + row);

        Assert.Equal("partial", Fields(report, "status"));
        Assert.Equal($"{item} true", Fields(report["reconciliation"]!["left_out"]![0], "reason hours needs_attention"));
        var listed = Assert.Single(await team.ListAsync($"imports/uncounted?{November}&user_id=ada"));
        Assert.Equal($"{item} true", Fields(listed, "reason hours can_count"));
        Assert.Equal((3, false), await team.PayAsync($"{November}&user_id=ada"));
        Assert.Equal(409, (await team.SendAsync("POST", "pay/months/2025-11/close")).Status);

        await team.OkAsync("DELETE", $"imports/uncounted/{listed["id"]}");
        await team.ImportAsync(Sheet + row + Later);
        await team.AnswerAsync(Sheet + row + Later.Replace("0.5", "1"));
        await team.ImportAsync(Sheet + row + Later.Replace("0.5", "1"));
        Assert.Equal((7, true), await team.PayAsync("from=2024-11-01&to=2025-11-30"));
    }

    [Fact]
    public async Task Counted_rows_have_the_events_of_an_import_and_belong_to_their_file()
    {
        const string File = Sheet + Leave + Rejected;
        var (team, plain) = (await CreateAsync(), await CreateAsync());
        await plain.ImportAsync(File.Replace("Unpaid leave", "").Replace("Rejected", "Approved"));
        var id = await team.ImportAsync(File);

        foreach (var counted in (string[])["2", "0"])
            Assert.Equal(counted, Fields(await team.OkAsync("POST", $"imports/{id}/uncounted/count"), "counted"));

        Assert.Equal(await EventIdsAsync(plain), await EventIdsAsync(team));
        Assert.Equal((15, true), await team.PayAsync());
        id = await team.AnswerAsync(Sheet + Leave);
        Assert.Equal((10, true), await team.PayAsync());
        var again = await team.ImportAsync(Sheet + Leave + Later);
        Assert.Equal((10.5, true), await team.PayAsync());
        Assert.Empty((await team.StatementAsync(11))["doubts"]!.AsArray());
        await team.UndoAsync(id);
        await team.UndoAsync(again);
        Assert.Equal((0, true), await team.PayAsync());
    }

    [Fact]
    public async Task Undoing_a_count_holds_the_row_again_and_undoing_its_file_removes_it()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Sheet + Leave);
        var item = await ItemAsync(team);
        await team.OkAsync("POST", $"imports/uncounted/{item}/count");
        await team.UndoAsync($"{(await team.ListAsync("imports"))[0]["id"]}");
        Assert.Equal((6, false), await team.PayAsync());

        await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => team.SendAsync("POST", $"imports/uncounted/{item}/count"))
        );
        await team.Stores.WaitUntilStoredAsync();
        Assert.Equal((10, true), await team.PayAsync());
        (await team.SendAsync("POST", "imports/entries", Entry(4, ("resolves", item)))).AssertProblem(
            409,
            "already_corrected"
        );
        await team.UndoAsync(id);
        Assert.Equal((0, true), await team.PayAsync());
    }

    [Fact]
    public async Task The_right_date_or_people_are_entered_instead_and_the_row_stays_out()
    {
        const string File = Sheet + Stray + Shared;
        var team = await CreateAsync();
        await team.ImportAsync(File);
        var items = await team.ListAsync("imports/uncounted");
        var people = JsonNode.Parse("""[{"user_id": "ada", "hours": 3}, {"user_id": "bob", "hours": 4}]""");
        await team.OkAsync("POST", "imports/entries", Entry(6, ("date", "2025-11-10"), ("resolves", items[0]["id"])));
        await team.OkAsync(
            "POST",
            "imports/entries",
            Entry(0, ("date", "2025-11-11"), ("resolves", items[1]["id"]), ("people", people))
        );

        // These rows make the stray date an ordinary one.
        await team.ImportAsync(File + "cy,p,2024-11-11,1,Approved,\ncy,p,2024-11-12,1,Approved,");

        Assert.Equal((21, true), await team.PayAsync("from=2024-11-01&to=2025-11-30"));
        Assert.Equal((7, true), await team.PayAsync($"{November}&user_id=bob"));
    }

    [Theory]
    [Release]
    [InlineData(Stray, "ada,p,2025-11-04,6,Approved,", 12, true)]
    [InlineData(Shared, "ada,p,2025-11-11,3,Approved,\nbob,p,2025-11-11,4,Approved,", 13, true)]
    [InlineData(Rejected, "ada,p,2025-11-07,5,Approved,", 11, true)]
    [InlineData(Leave, Later, 6.5, true)]
    [InlineData(Leave, "ada,p,2025-11-06,3,Approved,Unpaid leave", 6, false)]
    public async Task A_later_version_that_fixes_the_row_closes_its_item(
        string row,
        string fix,
        double hours,
        bool isWhole
    )
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet + row);
        var item = await ItemAsync(team);

        var id = await team.ImportAsync(Sheet + fix);
        await team.OkAsync("POST", $"imports/uncounted/{item}/count");

        Assert.Equal((hours, isWhole), await team.PayAsync());
        await team.UndoAsync(id);
        Assert.Equal(item, await ItemAsync(team));
    }

    [Fact]
    public async Task A_counted_row_whose_day_is_full_stays_uncounted()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Sheet + Leave);
        await team.OkAsync("POST", "imports/entries", Entry(14, ("date", "2025-11-06")));

        var result = await team.OkAsync("POST", $"imports/{id}/uncounted/count");

        Assert.Equal("0 too_long", $"{result["counted"]} {result["refusals"]![0]!["reason"]}");
        Assert.Equal((20, false), await team.PayAsync());
    }

    [Fact]
    public async Task A_row_that_drops_out_of_a_rolling_export_stays_held()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet + Leave.Replace("11-06", "11-02"));

        await team.ImportAsync(Sheet + Later);

        Assert.Equal((6.5, false), await team.PayAsync());
    }

    [Fact]
    public async Task A_stored_row_is_not_held_but_a_cell_that_newly_marks_it_is_a_conflict()
    {
        var team = await CreateAsync();
        await team.ImportAsync("Name,Project,Date,Hours\nada,p,2024-11-10,6");
        await team.ImportAsync(Sheet + Stray + Rejected.Replace("Rejected", "Approved"));
        Assert.Empty(await team.ListAsync("imports/uncounted"));

        await team.AnswerAsync(Sheet + Stray + Rejected);
        Assert.Equal((6, false), await team.PayAsync());

        await team.OkAsync("DELETE", $"imports/uncounted/{await ItemAsync(team)}");
        await team.ImportAsync(Sheet + Stray + Rejected.Replace("Rejected", "Approved"));
        Assert.Equal((11, true), await team.PayAsync());
    }

    [Fact]
    public async Task An_erased_persons_row_is_not_kept_and_cannot_be_counted()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Sheet + Leave);
        await team.EraseAsync("ada");

        Assert.Equal("0", Fields(await team.OkAsync("POST", $"imports/{id}/uncounted/count"), "counted"));
        await team.ImportAsync(Sheet + Leave);

        Assert.Empty(await team.ListAsync("imports/uncounted"));
    }

    [Fact]
    public async Task With_pseudonyms_a_held_row_stores_no_name_and_counts_once()
    {
        var team = await CreateAsync();
        await using var ingest = await team.Stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Privacy__PseudonymKey", new string('5', 64))
        );
        team = team with { Url = ingest.Url };
        var file = (Sheet + Leave).Replace("ada", "lovelace");
        await team.ImportAsync(file);
        var stored = await team.Stores.Database.RowsAsync(
            "SELECT w::text FROM control.uncounted_work w WHERE tenant = $1",
            row => row.GetString(0),
            team.Tenant
        );
        Assert.DoesNotContain("lovelace", Assert.Single(stored), StringComparison.Ordinal);

        await team.OkAsync("POST", $"imports/uncounted/{await ItemAsync(team)}/count");
        await team.ImportAsync(file);

        Assert.Equal((7, true), await team.PayAsync($"{November}&user_id=lovelace"));
    }

    [Fact]
    public async Task An_entry_that_is_saved_again_with_its_id_counts_once()
    {
        var (team, id) = (await CreateAsync(), $"{Guid.NewGuid()}");

        var saved = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => team.OkAsync("POST", "imports/entries", Entry(2, ("id", id))))
        );

        Assert.Single(saved.Select(entry => $"{entry["id"]}").Distinct());
        (await team.SendAsync("POST", "imports/entries", Entry(3, ("id", id)))).AssertProblem(409, "already_corrected");
        Assert.Equal((2, 1), (await team.HoursAsync(), (await team.ListAsync("imports")).Length));
    }
}
