using Pipeline.Processors.Consuming;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>What a partition's processor is doing.</summary>
enum Doing
{
    Nothing,
    Acquiring,
    Processing,
}

/// <summary>The product's processor, with a look at what it does.</summary>
sealed class WatchedProcessor(IPartitionProcessor processor, World world) : IPartitionProcessor
{
    public Doing Doing { get; private set; }

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        Doing = Doing.Acquiring;
        try
        {
            return await processor.AcquireAsync(cancellationToken);
        }
        catch (TopicUnavailableException e) when (e.Message.Contains("recreated", StringComparison.Ordinal))
        {
            world.Met(Transition.TopicMadeAnewInAcquisition);
            throw;
        }
        finally
        {
            Doing = Doing.Nothing;
        }
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        Doing = Doing.Processing;
        try
        {
            var next = await (
                world.Bug == Bug.GapBelievedAtOnce
                    ? BelieveAsync(batch, cancellationToken)
                    : processor.ProcessAsync(batch, cancellationToken)
            );
            if (next != batch.Next)
                world.Met(Transition.GapReadTwice);
            return next;
        }
        catch (TopicUnavailableException e)
        {
            world.Met(
                e.Message.Contains("deleted before it was read", StringComparison.Ordinal) ? Transition.RemovedUnread
                : e.Message.Contains("again to confirm", StringComparison.Ordinal) ? Transition.GapReadTwice
                : e.Message.Contains("recreated", StringComparison.Ordinal) ? Transition.TopicMadeAnewInBatch
                : Transition.TopicUnavailable
            );
            throw;
        }
        finally
        {
            Doing = Doing.Nothing;
        }
    }

    /// <summary>The planted bug: the processor is told of the same gap again, without reading it again.</summary>
    async Task<long> BelieveAsync(RecordBatch batch, CancellationToken stop)
    {
        try
        {
            var next = await processor.ProcessAsync(batch, stop);
            return next == batch.Next
                ? next
                : await processor.ProcessAsync(
                    new RecordBatch([.. batch.Records.Where(r => r.Offset >= next)], next, batch.Next),
                    stop
                );
        }
        catch (TopicUnavailableException e) when (e.Message.Contains("again to confirm", StringComparison.Ordinal))
        {
            return await processor.ProcessAsync(batch, stop);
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
            world.Met(Transition.NotReleased);
            throw;
        }
    }

    public PartitionVerifier? Verifier => processor.Verifier;

    public Task CheckAsync(long nextOffset, CancellationToken cancellationToken) =>
        world.Bug == Bug.IdleOwnerNotChecked ? Task.CompletedTask : processor.CheckAsync(nextOffset, cancellationToken);

    public PartitionCounts Counts => processor.Counts;

    public ValueTask DisposeAsync() => processor.DisposeAsync();
}
