using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Scaling;

[Release]
public sealed class AutoTuningTests
{
    [Fact]
    [ChildProcess("Processors")]
    public async Task Every_event_is_stored_once_while_the_settings_change_and_a_processor_is_killed()
    {
        const int Events = 2000,
            Copies = 25;
        await using var pipeline = await PipelineUnderTest.CreateAsync(4);
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(Events), Copies, 4, CurrentTest.NewRandom()));
        var tuned = await pipeline.StartProcessorsAsync(
            ("Pipeline__Advisor__AutoTune", "true"),
            ("Pipeline__Advisor__SnapshotInterval", "1s"),
            ("Pipeline__Processors__BatchEventsMax", "1"),
            ("Pipeline__Processors__ConcurrentBatchesMax", "1")
        );

        await Until.DoneAsync(
            "the auto-tuner has kept a step",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM control.tuning_steps WHERE step ->> 'outcome' = 'kept'"
                ),
            kept => kept > 0
        );
        await tuned.KillAsync();
        await pipeline.StartProcessorsAsync();

        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            new Outcomes(Stored: Events, Duplicate: Events * (Copies - 1)),
            await pipeline.Database.OutcomesAsync()
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }
}
