using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>What a partition's processor is doing.</summary>
enum ProcessorActivity
{
    Nothing,
    Acquiring,
    Processing,
    InRound,
}

/// <summary>Wraps the product's processor to observe what it does.</summary>
sealed class ObservedProcessor(IPartitionProcessor processor, World world) : IPartitionProcessor
{
    public ProcessorActivity ProcessorActivity { get; set; }

    public IPartitionProcessor Inner => processor;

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

/// <summary>Wraps the product's round to observe which partitions take part.</summary>
sealed class ObservedRound(IRoundProcessor processor, World world) : IRoundProcessor
{
    public async Task ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken)
    {
        var members = round.Select(batch => (ObservedProcessor)batch.Partition).ToList();
        var inner = round.Zip(members, (batch, member) => new RoundBatch(member.Inner, batch.Records)).ToList();
        members.ForEach(member => member.ProcessorActivity = ProcessorActivity.InRound);
        try
        {
            await processor.ProcessAsync(inner, cancellationToken);
        }
        catch (Exception e)
            when (e is not ProcessorFaultyException
                && FailureClassifier.Classify(e).Kind == FailureKind.Fatal
                && e is not OperationCanceledException
            )
        {
            // The product only logs a bug in a round.
            world.Checker.Violated(Invariant.NothingUnforeseen, e.ToString());
        }
        catch (Exception) when (world.Bug == Bug.FailedRoundIsSuccess)
        {
            inner.ForEach(batch => batch.IsProcessed = true);
        }
        finally
        {
            members.ForEach(member => member.ProcessorActivity = ProcessorActivity.Nothing);
            foreach (var (batch, processed) in round.Zip(inner))
                batch.IsProcessed = processed.IsProcessed;
        }
    }
}
