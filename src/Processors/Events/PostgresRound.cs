using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>
/// Parses the verified records of one or more partitions, and stores them in one transaction. A partition that works
/// alone uses a round of one.
/// </summary>
/// <param name="isShared">
/// Whether other partitions wait for the round. It then gives way to locks, and leaves errors to each partition.
/// </param>
sealed class PostgresRound(Breaker postgres, bool isShared)
{
    /// <summary>The caller holds a permit of the <see cref="ParseGuard"/>, because writing can crash a process too.</summary>
    public async Task StoreAsync(
        IEnumerable<(PostgresPartition Partition, RecordBatch Records)> members,
        ParseMode mode,
        CancellationToken cancellationToken
    )
    {
        List<(PostgresPartition, EventBatch)> batches = [];
        foreach (var (partition, records) in members)
            batches.Add((partition, await partition.BuildBatchAsync(records, mode, cancellationToken)));
        await WriteAsync(batches, cancellationToken);
    }

    /// <summary>Stores each batch under its own fence. After a failure, the fences decide what is stored again.</summary>
    public async Task WriteAsync(
        List<(PostgresPartition Partition, EventBatch Batch)> batches,
        CancellationToken cancellationToken
    )
    {
        var traces = batches.ConvertAll(b => b.Partition.StartTrace(b.Batch));
        var writes = batches.ConvertAll(b => (b.Partition.Writer, b.Batch));
        try
        {
            var outcomes = await postgres.RunAsync(
                token => EventWriter.WriteAsync(writes, isShared, token),
                cancellationToken
            );
            foreach (var ((partition, batch), outcome) in batches.Zip(outcomes))
                partition.OnStored(batch, outcome);
        }
        catch (PostgresException e) when (!isShared && FailureClassifier.Classify(e).Kind == FailureKind.Invalid)
        {
            var (partition, batch) = batches.Single();
            var retries = Isolate(batch, e);
            if (retries is [])
                throw;
            partition.CountHalvedWrites(retries.Length - 1);
            foreach (var retry in retries)
                await WriteAsync([(partition, retry)], cancellationToken);
        }
        finally
        {
            traces.ForEach(trace => trace?.Dispose());
        }
    }

    /// <summary>Halves a batch that PostgreSQL rejects, until the invalid record is found and becomes a dead letter.</summary>
    /// <returns>The batches to write instead, or none if nothing can help.</returns>
    static EventBatch[] Isolate(EventBatch batch, PostgresException rejection) =>
        batch.TrySplit(out var first, out var second) ? [first, second]
        : batch.Events.Count == 1
            ? [batch.WithEventDeadLettered(new EventFault(FaultReason.StoreRefused), rejection.MessageText)]
        : StorableText.TryEscape(batch) ? [batch]
        : [];
}
