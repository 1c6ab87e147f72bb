using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class PayErasureTests
{
    [Fact]
    public async Task Erasures_keep_the_totals_and_cause_no_adjustment()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.SetRateAsync(30, "user_id=ada");
        await team.ImportAsync(
            Team.Hours + "ada,a,2025-11-03,1\nada,a,2025-11-04,2\nada2,a,2025-11-04,1\nbo,a,2025-11-03,1"
        );
        await team.MergeAsync("ada2", "ada");
        await team.CloseAsync(11);
        await team.WorkAsync("11-10 09:00", 30);

        await team.EraseAsync("ada?from=2025-11-04T00:00:00Z&to=2025-11-05T00:00:00Z");
        Assert.Equal(2.5, await team.HoursAsync());
        await team.CloseAsync(12);
        await team.ExpectAsync(12, 15, "ada a 1800 × 30 = 15 for 2025-11");

        await team.EraseAsync("ada2");
        await team.ExpectAsync(11, 140, "bo a 3600 × 20 = 20", "erased a 14400 × 30 = 120");
        await team.ExpectAsync(13, 0);
        Assert.Single((await team.OkAsync("GET", "pay/rates"))["rates"]!.AsArray());

        await team.ChangeAsync("POST", "pay/months/2025-12/reopen");
        await team.CloseAsync(12);
        await team.ExpectAsync(12, 15, "erased a 1800 × 30 = 15 for 2025-11");
    }

    [Fact]
    public async Task The_preview_has_the_hours_that_no_closed_month_has_paid()
    {
        var team = await CreateTeamAsync();
        async Task<double?> UnpaidAsync(string range = "") =>
            (double?)(await team.OkAsync("GET", $"erasures/preview/ada?{range}"))["unpaid_hours"];
        Assert.Equal(0, await UnpaidAsync());
        await team.SetRateAsync(20, "project_id=a");
        await team.SetRateAsync(1, "project_id=pieces", unit: "annotation");
        await team.ImportAsync(
            Team.Hours + "ada,a,2025-11-03,8\nada,pieces,2025-11-05,4\nada2,a,2025-12-01,2\nbo,a,2025-12-01,16"
        );
        await team.MergeAsync("ada2", "ada");
        Assert.Equal(14, await UnpaidAsync());
        await team.ImportAsync(Team.Hours + "ada,unpriced,2025-11-06,1\nada,a,2025-10-06,0.25");
        await team.CloseAsync(11);
        await team.WorkAsync("11-10 09:00", 30);

        // October was skipped, one hour had no rate, half an hour came late, and December is open.
        Assert.Equal(3.75, await UnpaidAsync());
        Assert.Equal(0, await UnpaidAsync("from=2025-11-03T00:00:00Z&to=2025-11-04T00:00:00Z"));
        Assert.Equal(0.25, await UnpaidAsync("from=2025-11-10T09:15:00Z&to=2025-11-11T00:00:00Z"));
        Assert.Equal(2, await UnpaidAsync("from=2025-11-20T00:00:00Z"));
        await team.CloseAsync(12);
        Assert.Equal(1.25, await UnpaidAsync());
        (await team.SendAsync("GET", "erasures/preview/ada?from=yesterday-ish")).AssertProblem(400, "invalid_time");
    }

    [Fact]
    public async Task The_command_names_unpaid_hours_and_erases_them_only_once_confirmed()
    {
        var team = await CreateTeamAsync();
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,7.25");
        string[] erase = ["erasure", "start", "ada", "--tenant", team.Tenant, "--wait"];

        var (exitCode, _, error) = await team.RunAsync(erase);
        Assert.Equal((2, 7.25), (exitCode, await team.HoursAsync()));
        Assert.Matches(@"(?s)7\.25 unpaid hours.*--yes", error);

        (exitCode, _, error) = await team.RunAsync([.. erase, "--yes"]);
        Assert.Equal((0, 0), (exitCode, await team.HoursAsync()));
        Assert.Contains("7.25 unpaid hours", error);
    }

    [Fact]
    public async Task An_interrupted_erasure_blocks_closing_and_then_finishes_without_an_adjustment()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(1);
        var processors = await stores.StartProcessorsAsync();
        var ingest = await stores.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var team = new Team(stores, ingest.Url, "default");
        await team.OkAsync("PUT", "pay/currency", new { currency = "EUR" });
        await team.SetRateAsync(20);
        await team.ImportAsync(Team.Hours + "ada,a,2025-11-03,1\nada,a,2025-11-04,2");
        await team.CloseAsync(11);
        await processors.StopAsync(TimeSpan.FromSeconds(60));

        await team.ChangeAsync("DELETE", "events/events/ada?from=2025-11-04T00:00:00Z&to=2025-11-05T00:00:00Z");
        await using var sessions = TestDatabase.CreateDataSource(ingest.Service<PostgresOptions>().Build("eraser"));
        var request = Assert.Single(await new ErasureRequests(sessions).PendingAsync("postgres", default));
        await Assert.ThrowsAsync<IOException>(() =>
            new PostgresErasure(sessions, AllFeatures.Catalog, FailAfterDeleting).EraseAsync(request, default)
        );
        Assert.Equal(1, await team.HoursAsync());
        (await team.SendAsync("POST", "pay/months/2025-12/close?confirm=true")).AssertProblem(409, "erasure_pending");

        await new PostgresErasure(sessions, AllFeatures.Catalog).EraseAsync(request, default);
        await team.ExpectAsync(12, 0);
        await new PostgresErasure(sessions, AllFeatures.Catalog).EraseAsync(request, default);
        await team.ExpectAsync(12, 0);

        static void FailAfterDeleting(ErasurePoint point)
        {
            if (point == ErasurePoint.AfterPostgresCommit)
                throw new IOException();
        }
    }

    [Fact]
    public async Task An_erasure_does_not_change_the_pay_of_other_people()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(2, unit: "annotation");
        await team.SetRateAsync(5, "user_id=cy", unit: "accepted_task");
        await team.TrackAsync(
            Box("ada", "a", At("11-03 09:00"), "car"),
            Step("cy", "a", At("11-03 09:00"), "submit", "t")
        );
        await team.TrackAsync(
            Box("bo", "a", At("11-04 09:00"), "car"),
            Step("ada", "a", At("11-04 09:00"), "mark_valid", "t")
        );
        await team.TasksCountedAsync();
        await team.CloseAsync(11);
        await team.EraseAsync("ada");

        var bo = await team.OkAsync("GET", $"stats/timesheet/summary?{Team.November}&user_id=bo");
        Assert.Equal(1, (int)bo["total"]!["annotations_completed"]!);
        await team.ExpectAsync(11, 7, "cy a 1 × 5 = 5", "erased a 1 × 2 = 2");
        await team.ExpectAsync(12, 0);
    }
}
