using Pipeline.Oracle;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Metrics;

[Release]
public sealed class FollowerTakeoverTests
{
    [Fact]
    [ChildProcess("Processors")]
    public async Task Another_processor_takes_over_the_task_states_from_a_killed_and_a_frozen_processor()
    {
        var trace = TeamQuarter.Of(CurrentTest.NewRandom().Next(), days: 5);
        await using var pipeline = await PipelineUnderTest.CreateAsync(partitions: 1);
        var ingest = await pipeline.StartIngestAsync();
        var killed = await pipeline.StartProcessorsAsync(("PIPELINE_ARMED", "InsideTasks:KILL:1"));
        await pipeline.Topic.PublishAsync(trace.Select(StatisticsApiTests.Record));
        Assert.Equal(128 + HostProcess.SigKill, await killed.WaitForCompletionAsync());

        var frozen = pipeline.LaunchProcessors(("PIPELINE_ARMED", "InsideTimes:STOP:1"));
        await Until.TrueAsync("the processor is frozen", TimeSpan.FromSeconds(60), () => frozen.IsSuspended);

        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();
        var actual = await StatisticsApiTests.QueryAsync(ingest, "stats/projects/quarter");
        Assert.Empty(MetricsOracle.Of(trace).Project("quarter").DifferencesFrom(actual));
    }
}
