using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.DeadLetters;

/// <summary>Stores dead letters in PostgreSQL through its circuit breaker, and updates the metrics.</summary>
sealed class DeadLetterStore(
    DeadLetterWriter writer,
    [FromKeyedServices(Dependencies.Postgres)] Breaker breaker,
    SchemaReady schema,
    RetryMetrics metrics,
    ProcessorMetrics processorMetrics
)
{
    /// <inheritdoc cref="DeadLetterWriter.WriteAsync(ConsumerPartition, IReadOnlyCollection{DeadLetter}, CancellationToken)"/>
    public async Task WriteAsync(
        ConsumerPartition partition,
        IReadOnlyCollection<DeadLetter> deadLetters,
        CancellationToken cancellationToken
    )
    {
        if (deadLetters.Count == 0)
            return;
        try
        {
            await breaker.RunAsync(token => writer.WriteAsync(partition, deadLetters, token), cancellationToken);
            processorMetrics.CountDeadLetters(deadLetters);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e) && deadLetters.Count > 1)
        {
            foreach (var deadLetter in deadLetters)
                await WriteAsync(partition, [deadLetter], cancellationToken);
        }
        catch (Exception e)
            when (PostgresFaults.IsRejection(e) && StorableText.Escape(deadLetters.First()) is { } escaped)
        {
            await WriteAsync(partition, [escaped], cancellationToken);
        }
    }

    /// <inheritdoc cref="DeadLetterWriter.CloseRedrivenAsync"/>
    public Task CloseRedrivenAsync(
        string consumer,
        IReadOnlyCollection<RedriveHeader> redriven,
        CancellationToken cancellationToken
    ) =>
        redriven.Count == 0
            ? Task.CompletedTask
            : breaker.RunAsync(token => writer.CloseRedrivenAsync(consumer, redriven, token), cancellationToken);

    /// <inheritdoc cref="DeadLetterWriter.WriteAsync(ConsumerPartition, IReadOnlyCollection{FailedJob}, string,
    /// CancellationToken)"/>
    public async Task<IReadOnlyList<FailedJob>> WriteAsync(
        ConsumerPartition partition,
        IReadOnlyCollection<FailedJob> failed,
        string owner,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var stored = await breaker.RunAsync(
                token => writer.WriteAsync(partition, failed, owner, token),
                cancellationToken
            );
            processorMetrics.CountDeadLetters(stored.Select(f => f.DeadLetter));
            return stored;
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e) && failed.Count > 1)
        {
            List<FailedJob> stored = [];
            foreach (var job in failed)
                stored.AddRange(await WriteAsync(partition, [job], owner, cancellationToken));
            return stored;
        }
        catch (Exception e)
            when (PostgresFaults.IsRejection(e) && StorableText.Escape(failed.First().DeadLetter) is { } escaped)
        {
            var job = failed.First();
            return await WriteAsync(
                partition,
                [new FailedJob(escaped, job.Job, StorableText.Escape(job.Error))],
                owner,
                cancellationToken
            );
        }
    }

    /// <inheritdoc cref="DeadLetterWriter.WriteReceivedAsync"/>
    public async Task<bool> WriteReceivedAsync(
        ConsumerPartition partition,
        DeadLetter deadLetter,
        CancellationToken cancellationToken
    )
    {
        await schema.WaitAsync(cancellationToken);
        bool isStored;
        try
        {
            isStored = await breaker.RunAsync(
                token => writer.WriteReceivedAsync(partition, deadLetter, token),
                cancellationToken
            );
        }
        catch (PostgresException e)
            when (e.SqlState == PostgresErrorCodes.UntranslatableCharacter
                && StorableText.Escape(deadLetter) is { } escaped
            )
        {
            return await WriteReceivedAsync(partition, escaped, cancellationToken);
        }
        metrics.RecordReceivedDeadLetter(isStored);
        if (isStored)
            processorMetrics.CountDeadLetters([deadLetter]);
        return isStored;
    }

    /// <summary>Counts a received dead letter that came from the outbox and is therefore already stored.</summary>
    public void CountAlreadyStored() => metrics.RecordReceivedDeadLetter(stored: false);
}
