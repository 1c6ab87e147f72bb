using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Support;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class PayApiTests
{
    const string Rate = "rates?start_date=2025-11-01";

    [Theory]
    [InlineData("PUT", Rate, """{"amount": -1}""", 400, "invalid_parameter")]
    [InlineData("PUT", Rate, """{"amount": 0.0000001}""", 400, "invalid_parameter")]
    [InlineData("PUT", Rate, """{"amount": 1e40}""", 400, "malformed_json")]
    [InlineData("PUT", Rate, """{"amount": "27,50"}""", 400, "malformed_json")]
    [InlineData("PUT", Rate, """{"unit": "hour"}""", 400, "malformed_json")]
    [InlineData("PUT", Rate, """{"amount": 1, "user_id": "ada"}""", 400, "malformed_json")]
    [InlineData("PUT", Rate, """{"amount": 1, "unit": "day"}""", 400, "invalid_parameter")]
    [InlineData("PUT", $"{Rate}&user_id=", """{"amount": 1}""", 400, "invalid_parameter")]
    [InlineData("PUT", "rates?start_date=2025-11-31", """{"amount": 1}""", 400, "invalid_parameter")]
    [InlineData("PUT", "rates", """{"amount": 1}""", 400, "invalid_parameter")]
    [InlineData("PUT", "currency", """{"currency": "YEN"}""", 400, "invalid_parameter")]
    [InlineData("PUT", "currency", """{"currency": null}""", 400, "malformed_json")]
    [InlineData("DELETE", Rate, null, 404, "not_found")]
    [InlineData("GET", "months/2025-13", null, 400, "invalid_parameter")]
    [InlineData("GET", "me/2025-11", null, 400, "no_user")]
    [InlineData("GET", "merge-effect?user_id=ada", null, 400, "invalid_parameter")]
    [InlineData("POST", "months/2999-12/close?confirm=true", null, 409, "month_not_started")]
    [InlineData("POST", "months/2025-11/close?confirm=true&expected_total=0.01", null, 409, "total_changed")]
    [InlineData("POST", "months/2025-11/reopen", null, 409, "not_last_month")]
    public async Task An_invalid_request_changes_nothing(
        string method,
        string path,
        string? body,
        int status,
        string code
    )
    {
        var team = await CreateTeamAsync();
        (await team.SendAsync(method, $"pay/{path}", body)).AssertProblem(status, code);
        Assert.Equal(
            "EUR false []",
            Team.Fields(await team.OkAsync("GET", "pay/rates"), "currency is_currency_fixed rates")
        );
    }

    [Fact]
    public async Task Months_close_once_and_in_order_and_the_audit_log_has_no_amount()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(123.45m, "user_id=quentin");
        await team.WorkAsync("11-03 09:00", 60, "quentin");
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ => team.SendAsync("POST", "pay/months/2025-11/close?confirm=true&expected_total=123.45"))
        );
        Assert.Equal([200, 409, 409, 409], responses.Select(response => response.Status).Order());
        Assert.Equal("2025-11 123.45", Team.Fields(Assert.Single(await team.ListAsync("pay/months")), "month total"));
        (await team.SendAsync("POST", "pay/months/2026-01/close")).AssertProblem(409, "not_next_month");
        (await team.SendAsync("POST", "pay/months/2025-10/close")).AssertProblem(409, "not_next_month");

        await team.WorkAsync("11-03 09:00", 1);
        await team.MergeAsync("ada", "quentin");
        var log = await team.Stores.Database.ValueAsync<string>("SELECT string_agg(a::text, ' ') FROM control.audit a");
        Assert.Contains("pay/months/2025-11/close", log, StringComparison.Ordinal);
        Assert.Matches(@"other_user\W+[0-9a-f]{16}", log);
        Assert.DoesNotMatch(@"123\.45|quentin", log);
    }

    [Fact]
    public async Task An_annotator_gets_only_their_own_lines_under_all_their_ids()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.SetRateAsync(77, "user_id=bo");
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,1\nada2,a,2025-11-03,2\nbo,a,2025-11-03,1");
        await team.CloseAsync(11);
        await team.MergeAsync("ada2", "ada");
        await team.ImportAsync(Team.Hours + "ada2,a,2025-11-20,3\nbo,a,2025-11-20,1");
        var key = await team.OkAsync("POST", $"ops/keys?name=own&role=reader&tenant={team.Tenant}&user_id=ada2");
        using var annotator = new HttpClient
        {
            BaseAddress = team.Url,
            DefaultRequestHeaders = { { "X-API-Key", $"{key["key"]}" } },
        };

        Assert.Equal(["ada a 3600 × 20 = 20", "ada2 a 7200 × 20 = 40"], await OwnAsync(11));
        Assert.Equal(["ada a 10800 × 20 = 60 for 2025-11"], await OwnAsync(12));

        async Task<string[]> OwnAsync(int month) =>
            Lines(JsonNode.Parse(await annotator.GetStringAsync($"api/v1/pay/me/{Month(month)}"))!["lines"]);
    }

    [Fact]
    public async Task The_file_states_its_basis_and_keeps_names_as_text()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(27.50125m);
        await team.WorkAsync("11-03 09:00", 15, "=ada");
        var file = await team.SendAsync("GET", "pay/months/2025-11?format=csv&separator=semicolon");
        const string basis = "EUR;2025-11;open;Europe/Berlin;2025-10-31T23:00:00Z;2025-11-30T23:00:00Z;;";
        Assert.Equal(
            [
                "kind;user_id;user_name;project_id;project_name;corrects_month;unit;quantity;seconds;rate;amount;total;currency;month;state;time_zone;from_utc;to_utc;rate_unit;unpaid_reason",
                $"work;'=ada;;a;;;hour;0,25;900;27,50125;6,88;;{basis}",
                $"person_total;'=ada;;;;;;;;;;6,88;{basis}",
                $"total;;;;;;;;;;;6,88;{basis}",
            ],
            file.Text.Trim().Split("\r\n")
        );
    }

    [Fact]
    public async Task A_replay_keeps_a_closed_month_and_adjusts_what_it_recounts()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(1);
        await stores.StartProcessorsAsync(("Pipeline__Processors__DaysInterval", "00:00:01"));
        var team = new Team(
            stores,
            (await stores.StartIngestAsync(("Pipeline__Ingest__Operations", "true"))).Url,
            "default"
        );
        await team.OkAsync("PUT", "pay/currency", new { currency = "EUR" });
        await team.SetRateAsync(36);
        await team.TrackAsync(
            Event("ada", "a", At("11-03 09:59:59"), "user_interaction", new { action = "paint", duration = 3_599_000 })
        );
        await stores.WaitForDailyRollupAsync();
        await team.CloseAsync(11);
        await team.ChangeAsync("POST", "ops/replays?name=longer&longest_duration_s=7200");
        await Until.DoneAsync(
            "the replay is promoted",
            async () => (await team.SendAsync("POST", "ops/replays/longer/promotion?force=true")).Status,
            status => status == 200
        );
        await team.ExpectAsync(11, 0.10m, "ada a 10 × 36 = 0.1");
        await team.ExpectAsync(12, 35.90m, "ada a 3590 × 36 = 35.9 for 2025-11");
    }
}
