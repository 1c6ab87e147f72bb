using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

/// <summary>The worked examples of docs/team/pay.md. The team is in Berlin, one hour ahead of UTC in winter.</summary>
[Slow]
public sealed class PayExampleTests
{
    [Fact]
    [Smoke]
    public async Task Each_line_is_rounded_once()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(27.50m);
        await team.TrackAsync([
            .. ((string[])["ada", "bo", "cy"]).SelectMany(user => Stint(user, "a", At("11-03 09:00"), 900)),
            .. Stint("ada", "a", At("11-04 09:00"), 900),
            .. Stint("bo", "b", At("11-04 09:00"), 900),
        ]);
        await team.CloseAsync(11);
        await team.WorkAsync("11-04 09:00", 15, "cy");
        await team.ExpectAsync(
            11,
            34.39m,
            "ada a 1800 × 27.5 = 13.75",
            "bo a 900 × 27.5 = 6.88",
            "bo b 900 × 27.5 = 6.88",
            "cy a 900 × 27.5 = 6.88"
        );
        await team.ExpectAsync(12, 6.87m, "cy a 900 × 27.5 = 6.87 for 2025-11");
    }

    [Fact]
    public async Task Seconds_are_multiplied_by_the_rate_before_they_are_converted_to_hours()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(100);
        await team.SetRateAsync(21, "user_id=bo");
        await team.WorkAsync("11-03 09:00", 50);
        await team.WorkAsync("11-03 09:00", 6.5, "bo");
        await team.ExpectAsync(11, 85.61m, "ada a 3000 × 100 = 83.33", "bo a 390 × 21 = 2.28");
    }

    public static TheoryData<string, decimal, decimal> Currencies => [("JPY", 4.5m, 1499m), ("KWD", 0.0045m, 1.499m)];

    [Theory]
    [MemberData(nameof(Currencies))]
    public async Task Amounts_use_the_decimals_of_the_currency_and_closing_a_month_locks_the_currency(
        string currency,
        decimal rate,
        decimal total
    )
    {
        var team = await CreateTeamAsync(currency);
        await team.SetRateAsync(rate, unit: "annotation");
        await team.ImportAsync(Team.WithIds + "r1,ada,a,2025-11-03,1,333");
        await team.CloseAsync(11);
        await team.ExpectAsync(11, total, $"ada a 333 × {rate} = {total}");
        (await team.SendAsync("PUT", "pay/currency", new { currency = "EUR" })).AssertProblem(409, "currency_fixed");
    }

    [Fact]
    public async Task A_rate_of_zero_is_a_rate_and_work_without_one_is_unpriced()
    {
        var team = await CreateTeamAsync();
        await team.WorkAsync("11-03 09:00", 120);
        Assert.Equal(["ada a 7200 × none = 0"], Lines((await team.ExpectAsync(11, 0))["unpriced"]));
        var warning = await team.SendAsync("POST", "pay/months/2025-11/close");
        warning.AssertProblem(409, "confirmation_required");
        Assert.Equal(["ada a 7200 × none = 0"], Lines(JsonNode.Parse(warning.Text)!["unpriced"]));

        await team.SetRateAsync(20);
        await team.SetRateAsync(25, "project_id=a");
        await team.SetRateAsync(0, "user_id=ada");
        Assert.Empty(Lines((await team.ExpectAsync(11, 0, "ada a 7200 × 0 = 0"))["unpriced"]));
    }

    [Fact]
    public async Task A_rate_starts_at_the_teams_midnight_on_the_night_when_clocks_go_back()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.SetRateAsync(24, from: "10-26");
        await team.ImportAsync(Team.Shifts + "ada,a,2025-10-25 22:00,2025-10-26 06:00,0", "time_zone=Europe/Berlin");
        await team.ExpectAsync(10, 208, "ada a 7200 × 20 = 40", "ada a 25200 × 24 = 168");
    }

    [Fact]
    public async Task Midnight_splits_work_between_months()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.SetRateAsync(1, "user_id=bo", unit: "submission");
        await team.TrackAsync([
            .. Stint("ada", "a", At("11-30 22:00"), 7200),
            Step("bo", "a", At("11-30 23:00"), "submit", "t"),
        ]);
        await team.TasksCountedAsync();
        await team.ExpectAsync(11, 20, "ada a 3600 × 20 = 20");
        await team.ExpectAsync(12, 21, "ada a 3600 × 20 = 20", "bo a 1 × 1 = 1");
    }

    [Fact]
    public async Task A_closed_month_keeps_its_zone_and_the_next_starts_where_it_ended()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.WorkAsync("11-30 20:00", 60);
        await team.CloseAsync(11);
        await team.SetZoneAsync("Asia/Shanghai");
        await team.SetRateAsync(24, from: "12-01");
        await team.ExpectAsync(11, 20, "ada a 3600 × 20 = 20");
        Assert.Equal(
            "2025-11-30T23:00:00Z 2025-12-31T16:00:00Z",
            Team.Fields(await team.ExpectAsync(12, 0), "from to")
        );
    }

    [Fact]
    public async Task A_backdated_rate_needs_a_confirmation_and_pays_only_the_difference()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.WorkAsync("11-03 08:00", 600);
        await team.CloseAsync(11);
        await team.WorkAsync("11-04 08:00", 60);
        await team.CloseAsync(12);

        var unconfirmed = await team.SendAsync("PUT", "pay/rates?start_date=2025-11-01", new { amount = 22 });
        unconfirmed.AssertProblem(409, "confirmation_required");
        Assert.Equal(22, unconfirmed.Json.GetProperty("effect").GetProperty("total").GetDecimal());
        await team.ExpectAsync(13, 0);
        await team.SetRateAsync(22, "confirm=true", "11-01");
        await team.ExpectAsync(11, 200, "ada a 36000 × 20 = 200");
        await team.ExpectAsync(12, 20, "ada a 3600 × 20 = 20 for 2025-11");
        await team.ExpectAsync(13, 22, "ada a -39600 × 20 = -220 for 2025-11", "ada a 39600 × 22 = 242 for 2025-11");
    }

    [Fact]
    public async Task A_late_review_pays_the_rate_of_the_submissions_day()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(0.50m, unit: "accepted_task");
        await team.SetRateAsync(0.60m, from: "12-01", unit: "accepted_task");
        await team.TrackAsync(Step("ada", "a", At("11-28 09:00"), "submit", "t"));
        await team.TasksCountedAsync();
        var warning = await team.SendAsync("POST", "pay/months/2025-11/close");
        warning.AssertProblem(409, "confirmation_required");
        Assert.Contains("\"awaiting_review\"", warning.Text, StringComparison.Ordinal);
        await team.CloseAsync(11);
        await team.TrackAsync(Step("bo", "a", At("12-03 09:00"), "mark_valid", "t"));
        await team.TasksCountedAsync();
        await team.ExpectAsync(11, 0);
        await team.ExpectAsync(12, 0.50m, "ada a 1 × 0.5 = 0.5 for 2025-11");
    }

    [Fact]
    public async Task A_negative_total_is_flagged_and_not_carried_forward()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        var wrong = await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,12");
        await team.CloseAsync(11);
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,2", $"replace={wrong}");
        await team.ChangeAsync("PUT", "team/people/ada", new { archived = true });
        await team.CloseAsync(12);
        var december = await team.ExpectAsync(12, -200, "ada a -36000 × 20 = -200 for 2025-11");
        Assert.True((bool)december["people"]![0]!["is_negative"]!);
        await team.ExpectAsync(13, 0);
    }

    [Fact]
    public async Task A_merge_pays_the_kept_persons_rate_once_and_can_be_undone()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20, "user_id=ada");
        await team.SetRateAsync(30, "user_id=bo");
        await team.WorkAsync("11-03 09:00", 120);
        await team.WorkAsync("11-03 10:00", 120, "bo");
        Assert.Equal(100, (decimal)(await team.CloseAsync(11))["total"]!);
        Assert.Equal(-40, (decimal)(await team.OkAsync("GET", "pay/merge-effect?user_id=bo&into=ada"))["total"]!);

        var withoutPay = team with { Role = "events,team" };
        Assert.Equal(403, (await withoutPay.SendAsync("PUT", "team/merges/bo", new { into = "ada" })).Status);
        await team.MergeAsync("bo", "ada");
        (await team.SendAsync("PUT", "pay/rates?user_id=bo&start_date=2025-12-01", new { amount = 1 })).AssertProblem(
            409,
            "already_merged"
        );
        await team.ExpectAsync(12, -40, "ada a 3600 × 20 = 20 for 2025-11", "ada a -7200 × 30 = -60 for 2025-11");
        await team.ChangeAsync("DELETE", "team/merges/bo");
        await team.ExpectAsync(12, 0);
    }

    public static TheoryData<string, decimal, string> SecondStarts =>
        [("11-03 09:11", 9.30m, "ada a 660 × 18 = 3.3"), ("11-03 09:05", 7.50m, "ada a 300 × 18 = 1.5")];

    [Theory]
    [MemberData(nameof(SecondStarts))]
    public async Task A_pause_goes_to_the_earlier_project_and_an_overlap_to_the_higher_rate(
        string second,
        decimal total,
        string first
    )
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(18, "project_id=a");
        await team.SetRateAsync(36, "project_id=b");
        await team.WorkAsync("11-03 09:00", 10);
        await team.WorkAsync(second, 10, project: "b");
        await team.ExpectAsync(11, total, first, "ada b 600 × 36 = 6");
    }
}
