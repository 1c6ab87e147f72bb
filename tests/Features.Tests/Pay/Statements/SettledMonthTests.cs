using Pipeline.Features.Tests.Imports.Uploads;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class SettledMonthTests
{
    [Fact]
    public async Task A_closed_month_is_recomputed_after_each_kind_of_change_and_only_then()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(3600);
        await team.SetRateAsync(7, "project_id=b", unit: "accepted_task");
        var sheet = await team.ImportAsync(
            Team.Shifts + "ada,a,2025-01-06 09:00:00,2025-01-06 09:00:01,0",
            "time_zone=UTC"
        );
        await team.TrackAsync([
            .. Stint("bo", "a", At("01-31 22:59:00"), 10),
            Step("ada", "b", At("01-07 09:00"), "submit", "t"),
        ]);
        await team.SetRateAsync(7200, "user_id=bo");
        var month = 1;
        await team.RolledUpAsync();

        // The new file has the same number of events in the same slot, so the rollup's values don't change.
        await AdjustsAsync(1, async () =>
        {
            await team.UndoAsync(sheet);
            await team.ImportAsync(Team.Shifts + "ada,a,2025-01-06 09:00:00,2025-01-06 09:00:02,0", "time_zone=UTC");
        });
        await AdjustsAsync(7, () => team.TrackAsync(Step("bo", "b", At("12-03 09:00"), "mark_valid", "t")));
        // Work in February bridges the last 50 seconds of January.
        await AdjustsAsync(120, () => team.TrackAsync(Stint("bo", "a", At("01-31 23:00:00"), 10)));
        await AdjustsAsync(-70, () => team.MergeAsync("bo", "ada"));
        await AdjustsAsync(2, () => team.SetRateAsync(9, "project_id=b&confirm=true", unit: "accepted_task"));
        await AdjustsAsync(2, () => team.ChangeAsync("POST", $"pay/months/{Month(--month)}/reopen"));
        // This change bypasses the rollups, so it would cause an adjustment only if January were recomputed.
        await AdjustsAsync(0, () =>
            team.Stores.Database.RowsAsync(
                "UPDATE rev_1.activity SET stated_times = NULL WHERE tenant = $1",
                _ => 0,
                team.Tenant
            )
        );

        async Task AdjustsAsync(decimal amount, Func<Task> change)
        {
            await team.CloseAsync(month++);
            await change();
            await team.RolledUpAsync();
            Assert.Equal(amount, (decimal)(await team.StatementAsync(month))["total"]!);
        }
    }
}
