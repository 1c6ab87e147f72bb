using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Restores;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>Events that expire from a partition before it is first read never leave the status complete.</summary>
[Slow]
public sealed class UnreadPartitionTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task An_added_partition_stops_and_its_accepted_loss_is_an_incident()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("adopted", 10));
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, 4)]);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(Status.Operations);
        await Steps.DoctorNotesAsync(ingest, processors, "the first 4 offsets");
        await Status.IncompleteBecauseAsync(ingest);
        await processors.StopAsync(Within);

        await pipeline.Topic.IncreasePartitionsAsync(2);
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("lost", 25, partition: 1));
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(1, 25)]);
        processors = await pipeline.StartProcessorsAsync();
        await processors.WaitForStoppedPartitionsAsync([1], "(records_expired)");
        var accepted = await pipeline.CommandAsync("Processors", ["--accept", "loss", pipeline.Topic.Name]);
        Assert.True(accepted.ExitCode == 0, accepted.Output);

        await Status.IncompleteBecauseAsync(ingest, "unacknowledged_incident");
        await Steps.DoctorReportsAsync(ingest, processors, "partition 1, offsets 0 to 24", "incidents acknowledge");
        Assert.Equal(0, (await CommandLineTests.RunAsync(ingest.Url, "incidents", "acknowledge", "--all")).Code);
        await Status.IncompleteBecauseAsync(ingest);
    }

    [Fact]
    public async Task Accepted_events_that_expire_before_the_first_start_are_an_incident()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(Status.Operations);
        Assert.Equal(200, (await Steps.SendAsync(ingest, Enumerable.Range(0, 100).Select(_ => Steps.Event()))).Status);
        await pipeline.WaitForCountAsync(1, "control.partition_bounds WHERE accepted_until = 100");
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, 100)]);
        await Status.IncompleteBecauseAsync(ingest, "events_waiting");

        var processors = await pipeline.StartProcessorsAsync();

        await Status.IncompleteBecauseAsync(ingest, "unacknowledged_incident");
        await Steps.DoctorReportsAsync(ingest, processors, "before the processors first read it", "offsets 0 to 99");
        await Steps.SendAsync(ingest, Steps.Event());
        await pipeline.WaitForCountAsync(1, "pipeline.events");
    }
}
