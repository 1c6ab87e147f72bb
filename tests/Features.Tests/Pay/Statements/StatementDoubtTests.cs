using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class StatementDoubtTests
{
    const string Header = "Name,Project,Date,Start,End,Note\n",
        Sheet =
            Header
            + "ada,a,2025-11-03,09:00,12:00,\n"
            + "ada,b,2025-11-04,09:00,12:00,Sick\n"
            + "bo,a,2025-03-05,09:00,15:00,\n"
            + "ada & bo,a,2025-11-06,09:00,11:00,\n"
            + "ada,b,2025-11-07,09:00,10:00,Urlaub\n",
        TimeOff = "paid_time_off ada rows 2 4 row 3, row 6",
        Shared = "shared_rows ada & bo rows 1 2 row 5",
        Stray = "stray_date bo rows 1 6 row 4",
        Shift = "unused_hours ada rows 1 4 row 2";

    /// <summary>Stores the sheet as release 0.5.0 did: all rows count, and each has its doubt.</summary>
    static async Task<string> ImportWithDoubtsAsync(Team team, string query = "")
    {
        var id = await team.ImportAsync(Sheet, query);
        await team.OkAsync("POST", $"imports/{id}/uncounted/count");
        await team.Stores.Database.RowsAsync(
            """
            UPDATE control.upload_rows r SET is_unmarked = false, doubts = jsonb_build_array(to_jsonb(d))
            FROM (VALUES ('row 2', 'unused_hours', 4, NULL), ('row 3', 'paid_time_off', 3, NULL),
                ('row 4', 'stray_date', 6, '2025-11-04T09:00Z'), ('row 5', 'shared_rows', 2, NULL),
                ('row 6', 'paid_time_off', 1, NULL)) AS d (location, reason, hours, meant_at)
            WHERE tenant = $1 AND r.location = d.location
            """,
            _ => 0,
            team.Tenant
        );
        return id;
    }

    static string[] DoubtsIn(JsonNode statement) =>
        [
            .. statement["doubts"]!
                .AsArray()
                .Select(d => $"{Fields(d, "reason user_id")} rows {Fields(d, "rows hours where")}"),
        ];

    [Fact]
    public async Task Recorded_doubts_stay_in_the_statement_and_need_no_confirmation()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(10);
        await ImportWithDoubtsAsync(team, "file_name=first.csv");
        await team.ImportAsync(Sheet, "file_name=again.csv");

        var statement = await team.StatementAsync(11);
        Assert.Equal([TimeOff, Shared, Stray, Shift], DoubtsIn(statement));
        Assert.Equal("first.csv 2025-11-04", Fields(statement["doubts"]![0], "file date"));
        Assert.Equal([Stray], DoubtsIn(await team.StatementAsync(3)));
        Assert.Empty(DoubtsIn(await team.StatementAsync(10)));

        await Until.DoneAsync(
            "the month is complete",
            () => team.StatementAsync(11),
            s => s["incomplete_reasons"]!.AsArray().Count == 0
        );
        var closed = await team.OkAsync("POST", "pay/months/2025-11/close");
        Assert.Equal((90, 4), ((decimal)closed["total"]!, DoubtsIn(closed).Length));
    }

    [Fact]
    public async Task A_doubt_that_is_found_later_is_listed_with_the_month_that_paid_the_row()
    {
        const string Row = Header + "ada,b,2025-11-04,09:00,12:00,";
        var team = await CreateTeamAsync();
        await team.SetRateAsync(10);
        await team.ImportAsync(Row);
        await team.OkAsync("POST", "pay/months/2025-11/close?confirm=true");

        await team.ImportAsync(Row + "Sick", "keep_both=true");

        Assert.Equal(["paid_time_off ada rows 1 3 row 2"], DoubtsIn(await team.StatementAsync(11)));
        Assert.Empty(DoubtsIn(await team.StatementAsync(12)));
    }

    [Fact]
    public async Task A_doubt_goes_with_an_erasure_a_correction_a_replacement_and_an_undo()
    {
        var team = await CreateTeamAsync();
        var id = await ImportWithDoubtsAsync(team);

        await team.EraseAsync("bo");
        Assert.Equal([TimeOff, Shared, Shift], DoubtsIn(await team.StatementAsync(11)));

        var row = (await team.ListAsync($"imports/entries?{November}&user_id=ada")).Single(e =>
            $"{e["date"]}" == "2025-11-03"
        );
        await team.OkAsync("POST", "imports/entries", Entry(7, ("project_id", "a"), ("replaces", row["id"])));
        Assert.Equal([TimeOff, Shared], DoubtsIn(await team.StatementAsync(11)));

        id = await team.ImportAsync(Header + "ada,b,2025-11-04,09:00,12:00,Sick", $"replace={id}&keep_both=true");
        Assert.Equal(["paid_time_off ada rows 1 3 row 2"], DoubtsIn(await team.StatementAsync(11)));

        await team.UndoAsync(id);
        Assert.Empty(DoubtsIn(await team.StatementAsync(11)));
    }

    [Theory]
    [InlineData("user_id=ada", TimeOff, Shift)]
    [InlineData("user_id=ada&project_id=a", Shift)]
    public async Task A_bound_key_gets_only_its_own_doubts_without_the_file(string binding, params string[] doubts)
    {
        var team = await CreateTeamAsync();
        await ImportWithDoubtsAsync(team, "file_name=from-bo.csv");
        var key = await team.OkAsync(
            "POST",
            $"ops/keys?name={Guid.NewGuid():N}&role=reader&tenant={team.Tenant}&{binding}"
        );

        var statement = await (team with { Key = (string?)key["key"] }).OkAsync("GET", "pay/me/2025-11");

        Assert.Equal(doubts, DoubtsIn(statement));
        Assert.All(statement["doubts"]!.AsArray(), doubt => Assert.Equal("null null", Fields(doubt, "file import_id")));
    }
}
