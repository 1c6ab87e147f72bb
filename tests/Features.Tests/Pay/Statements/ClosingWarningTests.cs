using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class ClosingWarningTests
{
    const string Close = "pay/months/2025-11/close";

    static string[] Unpaid(JsonNode statement) =>
        [
            .. statement["unpaid"]!
                .AsArray()
                .Select(line => Team.Fields(line!, "user_id unit quantity amount rate_unit unpaid_reason")),
        ];

    static async Task<JsonNode> WarningAsync(Team team)
    {
        var response = await team.SendAsync("POST", Close);
        response.AssertProblem(409, "confirmation_required");
        return JsonNode.Parse(response.Text)!;
    }

    [Fact]
    public async Task Work_that_its_rate_does_not_measure_is_listed_with_a_reason()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(2, unit: "accepted_task");
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,1\nbo,a,2025-11-03,2\ncy,a,2025-11-03,8");
        await team.TrackAsync([
            .. Stint("ada", "a", At("11-04 09:00"), 3600),
            .. Stint("bo", "a", At("11-04 10:00"), 3600),
            Step("ada", "a", At("11-04 09:30"), "submit", "t"),
            Step("bo", "a", At("11-04 10:30"), "mark_valid", "t"),
        ]);
        await team.TasksCountedAsync();
        string[] unpaid =
        [
            "ada hour 2 0 accepted_task paid_by_count",
            "bo hour 3 0 accepted_task nothing_counted",
            "bo review 1 0 accepted_task other_work",
            "cy hour 8 0 accepted_task nothing_counted",
        ];

        Assert.Equal(unpaid, Unpaid(await WarningAsync(team)));
        await team.CloseAsync(11);
        var closed = await team.ExpectAsync(11, 2, "ada a 1 × 2 = 2");
        Assert.Equal(unpaid, Unpaid(closed));
        Assert.Equal(
            ["ada 2", "bo 0", "cy 0"],
            closed["people"]!.AsArray().Select(p => Team.Fields(p!, "user_id total"))
        );
        Assert.Matches(
            @"\nunpaid,cy,,a,,,hour,8,28800,,0,,.*,accepted_task,nothing_counted\r",
            (await team.SendAsync("GET", "pay/months/2025-11?format=csv")).Text
        );
        Assert.Empty(Unpaid(await team.ExpectAsync(12, 0)));

        await team.ImportAsync(Team.Hours + "di,a,2025-11-05,4");
        await team.SetRateAsync(10, "user_id=cy&confirm=true");
        Assert.Equal(
            ["di hour 4 0 accepted_task nothing_counted"],
            Unpaid(await team.ExpectAsync(12, 80, "cy a 28800 × 10 = 80 for 2025-11"))
        );
    }

    [Fact]
    public async Task Hours_that_are_paid_by_count_and_a_rate_for_a_newcomer_need_no_confirmation()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(3, "user_id=newcomer", unit: "annotation");
        await team.SetRateAsync(2, unit: "annotation");
        await team.ImportAsync(Team.WithIds + "r1,ada,a,2025-11-03,1,30");
        await team.TasksCountedAsync();

        var closed = await Until.DoneAsync(
            "the month is complete",
            async () => JsonNode.Parse((await team.SendAsync("POST", Close)).Text)!,
            response => response["incomplete_reasons"]!.AsArray().Count == 0
        );

        Assert.NotNull(closed["closed_at"]);
        Assert.Equal("newcomer", (string?)Assert.Single(closed["unmatched_rates"]!.AsArray())!["user_id"]);
        Assert.Equal(["ada hour 1 0 annotation paid_by_count"], Unpaid(closed));
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-04,2");
        Assert.Equal(["ada hour 2 0 annotation paid_by_count"], Unpaid(await team.ExpectAsync(12, 0)));
    }

    [Fact]
    public async Task Objects_without_hours_are_listed_whatever_the_rate()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20, "project_id=a");
        await team.ImportAsync("user,project,date,count\nada,a,2025-11-03,50\nbo,b,2025-11-03,7");

        var warning = await WarningAsync(team);

        Assert.Equal(["ada annotation 50 0 hour other_work"], Unpaid(warning));
        Assert.Equal(
            "bo annotation 7",
            Team.Fields(Assert.Single(warning["unpriced"]!.AsArray())!, "user_id unit quantity")
        );
    }

    [Fact]
    public async Task A_month_that_was_closed_without_its_unpaid_work_gets_no_adjustment()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(2, unit: "annotation");
        await team.ImportAsync(Team.WithIds + "r1,ada,a,2025-11-03,1,30\nr2,bo,a,2025-11-03,8,0");
        // This is what release 0.3.0 stores.
        await team.Stores.Database.RowsAsync(
            """
            WITH month AS (INSERT INTO control.pay_months (tenant, month, starts_at, ends_at, time_zone, closed_at)
                VALUES ($1, '2025-11-01', '2025-10-31 23:00Z', '2025-11-30 23:00Z', 'Europe/Berlin', now()))
            INSERT INTO control.pay_lines (tenant, month, work_month, user_id, project_id, unit, rate, quantity, amount)
            VALUES ($1, '2025-11-01', '2025-11-01', 'ada', 'a', 'annotation', 2, 30, 60)
            """,
            _ => 0,
            team.Tenant
        );

        Assert.Empty(Unpaid(await team.ExpectAsync(11, 60, "ada a 30 × 2 = 60")));
        Assert.Equal("[] [] []", Team.Fields(await team.ExpectAsync(12, 0), "people unpriced unpaid"));
    }

    [Fact]
    public async Task Rates_of_the_month_that_match_no_work_are_shown_only_in_the_teams_statement()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.SetRateAsync(30, "project_id=retail");
        await team.SetRateAsync(40, "user_id=newcomer", from: "12-01");
        await team.ImportAsync(Team.Hours + "ada,Retail,2025-11-03,1");

        foreach (var response in (JsonNode[])[await team.StatementAsync(11), await WarningAsync(team)])
            Assert.Equal(
                "retail 30",
                Team.Fields(Assert.Single(response["unmatched_rates"]!.AsArray())!, "project_id amount")
            );
        Assert.Empty((await team.OkAsync("GET", "pay/months/2025-11?user_id=ada"))["unmatched_rates"]!.AsArray());
    }
}
