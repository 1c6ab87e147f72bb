using System.Diagnostics;
using Pipeline.Processors.Consuming.Batches;

namespace Pipeline.Processors.Consuming.Rounds;

/// <summary>A processor that can handle the small batches of several partitions at the cost of one.</summary>
interface IRoundProcessor
{
    /// <summary>
    /// Processes the ordinary batches together, and sets their <see cref="RoundBatch.IsProcessed"/>. Every other batch
    /// then goes to its partition's <see cref="IPartitionProcessor.ProcessAsync"/>, also if this method throws, so its
    /// effects must be safe to repeat. Calls are sequential, and the partitions' workers wait for them.
    /// </summary>
    Task ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken);
}

/// <summary>One partition's records in a round.</summary>
sealed class RoundBatch(IPartitionProcessor partition, RecordBatch records)
{
    public IPartitionProcessor Partition => partition;

    public RecordBatch Records => records;

    /// <summary>Whether every offset of the batch has a durable outcome.</summary>
    public bool IsProcessed { get; set; }

    /// <summary>The batch's span, if it is traced. It ends with the round.</summary>
    public Activity? Trace { get; set; }
}
