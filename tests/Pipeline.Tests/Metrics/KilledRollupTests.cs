using Pipeline.Oracle;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Metrics;

/// <summary>The processor is killed during the daily rollup and then restarted.</summary>
[Release]
public sealed class KilledRollupTests
{
    static readonly (string, string) FrequentRollups = ("Pipeline__Processors__DaysInterval", "00:00:01");

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_kill_at_any_step_of_the_daily_rollup_changes_no_metric_and_a_restart_completes_it()
    {
        var trace = Traces.Of(CurrentTest.NewRandom().Next());
        var (early, late) = (trace.Take(trace.Count / 2).ToList(), trace.Skip(trace.Count / 2).ToList());
        await using var pipeline = await PipelineUnderTest.CreateAsync(partitions: 1);
        var ingest = await pipeline.StartIngestAsync();
        await pipeline.Topic.PublishAsync(early.Select(StatisticsApiTests.Record));
        var processors = await pipeline.StartProcessorsAsync(FrequentRollups);
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();
        await processors.KillAsync();
        // Simulates a database from before daily rollups existed.
        await pipeline.Database.RowsAsync(
            """
            WITH days AS (DELETE FROM rev_1.activity_days), notes AS (DELETE FROM rev_1.changed_days)
            UPDATE rev_1.days_state SET noted_before = '2000-01-01 00:00Z', added_up_before = '2000-01-01 00:00Z'
            """,
            _ => 0
        );
        foreach (var point in (string[])["InsideMove", "InsideDays", "InsideChanged"])
        {
            if (point == "InsideChanged")
            {
                // Finish the first rollup, so that the kill hits a day that is rolled up again.
                processors = await pipeline.StartProcessorsAsync(FrequentRollups);
                await pipeline.WaitForDailyRollupAsync();
                await processors.KillAsync();
            }
            processors = await pipeline.StartProcessorsAsync(FrequentRollups, ("PIPELINE_ARMED", $"{point}:KILL:1"));
            if (point == "InsideChanged")
                await pipeline.Topic.PublishAsync(late.Select(StatisticsApiTests.Record));
            Assert.Equal(128 + HostProcess.SigKill, await processors.WaitForCompletionAsync());
            if (point != "InsideChanged")
                await CompareAsync(ingest, MetricsOracle.Of(early));
        }
        await pipeline.StartProcessorsAsync(FrequentRollups);
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();
        await CompareAsync(ingest, MetricsOracle.Of(trace));
        await pipeline.WaitForDailyRollupAsync();
        await CompareAsync(ingest, MetricsOracle.Of(trace));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    static async Task CompareAsync(HostProcess ingest, MetricsOracle oracle)
    {
        foreach (var user in oracle.Users)
            Assert.Empty(
                oracle
                    .User(user)
                    .ForOlderClients()
                    .DifferencesFrom(
                        await StatisticsApiTests.QueryAsync(ingest, $"events/stats/{Uri.EscapeDataString(user)}")
                    )
            );
        foreach (var project in oracle.Projects)
            Assert.Empty(
                oracle
                    .Project(project)
                    .DifferencesFrom(
                        await StatisticsApiTests.QueryAsync(ingest, $"stats/projects/{Uri.EscapeDataString(project)}")
                    )
            );
    }
}
