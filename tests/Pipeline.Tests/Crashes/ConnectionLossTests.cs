using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// PostgreSQL connections can break at any moment. The outcome of an interrupted COMMIT is read from the database,
/// never guessed.
/// </summary>
[Release]
public sealed class ConnectionLossTests
{
    const int Copies = 2;

    [Fact]
    public async Task Every_event_is_stored_once_while_PostgreSQL_sessions_are_repeatedly_terminated()
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        var events = RealEvents.Sample(15_000);
        var processor = await pipeline.StartProcessorsAsync(("Pipeline__Processors__BatchEventsMax", "200"));
        // Start the load only once the processor is consuming, however long it takes to start.
        var records = Load.Records(events, Copies, pipeline.Topic.Partitions, random);
        await pipeline.Topic.PublishAsync(records.Take(100));
        await pipeline.WaitForStoredOffsetsAsync(1);
        var loading = pipeline.Topic.PublishOverAsync(records[100..], TimeSpan.FromSeconds(12));
        long cuts = 0,
            sessions = 0;
        while (!loading.IsCompleted)
        {
            sessions += await pipeline.Database.TerminateSessionsAsync();
            cuts++;
            await Task.WhenAny(Task.Delay(random.Next(50, 700)), loading);
        }
        await loading;
        CurrentTest.Log($"{sessions} sessions were terminated in {cuts} rounds");
        Assert.True(sessions > cuts, "too few sessions were terminated");
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));
    }
}
