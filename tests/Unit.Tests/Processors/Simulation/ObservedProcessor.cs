using Pipeline.Processors.Consuming;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>What a partition's processor is doing.</summary>
enum ProcessorActivity
{
    Nothing,
    Acquiring,
    Processing,
}

/// <summary>Wraps the product's processor to observe what it does.</summary>
sealed class ObservedProcessor(IPartitionProcessor processor, World world) : IPartitionProcessor
{
    public ProcessorActivity ProcessorActivity { get; private set; }

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        ProcessorActivity = ProcessorActivity.Acquiring;
        try
        {
            return await processor.AcquireAsync(cancellationToken);
        }
        catch (TopicUnavailableException e) when (e.Message.Contains("recreated", StringComparison.Ordinal))
        {
            world.Cover(Transition.TopicMadeAnewInAcquisition);
            throw;
        }
        finally
        {
            ProcessorActivity = ProcessorActivity.Nothing;
        }
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        ProcessorActivity = ProcessorActivity.Processing;
        try
        {
            var next = await (
                world.Bug == Bug.GapBelievedAtOnce
                    ? AcceptGapUnconfirmedAsync(batch, cancellationToken)
                    : processor.ProcessAsync(batch, cancellationToken)
            );
            if (next != batch.Next)
                world.Cover(Transition.GapReadTwice);
            return next;
        }
        catch (TopicUnavailableException e)
        {
            world.Cover(
                e.Message.Contains("deleted before it was read", StringComparison.Ordinal) ? Transition.RemovedUnread
                : e.Message.Contains("again to confirm", StringComparison.Ordinal) ? Transition.GapReadTwice
                : e.Message.Contains("recreated", StringComparison.Ordinal) ? Transition.TopicMadeAnewInBatch
                : Transition.TopicUnavailable
            );
            throw;
        }
        finally
        {
            ProcessorActivity = ProcessorActivity.Nothing;
        }
    }

    /// <summary>
    /// The planted bug: passes the same gap to the processor again, without reading it again from the broker.
    /// </summary>
    async Task<long> AcceptGapUnconfirmedAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        try
        {
            var next = await processor.ProcessAsync(batch, cancellationToken);
            return next == batch.Next
                ? next
                : await processor.ProcessAsync(
                    new RecordBatch([.. batch.Records.Where(r => r.Offset >= next)], next, batch.Next),
                    cancellationToken
                );
        }
        catch (TopicUnavailableException e) when (e.Message.Contains("again to confirm", StringComparison.Ordinal))
        {
            return await processor.ProcessAsync(batch, cancellationToken);
        }
    }

    public async Task ReleaseAsync(CancellationToken cancellationToken)
    {
        try
        {
            await processor.ReleaseAsync(cancellationToken);
        }
        catch (Exception)
        {
            world.Cover(Transition.NotReleased);
            throw;
        }
    }

    public PartitionVerifier? Verifier => processor.Verifier;

    public Task CheckAsync(long nextOffset, CancellationToken cancellationToken) =>
        world.Bug == Bug.IdleOwnerNotChecked ? Task.CompletedTask : processor.CheckAsync(nextOffset, cancellationToken);

    public PartitionCounts Counts => processor.Counts;

    public ValueTask DisposeAsync() => processor.DisposeAsync();
}
