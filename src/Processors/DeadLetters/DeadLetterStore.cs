using Npgsql;
using Pipeline.Contracts;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.DeadLetters;

/// <summary>Stores dead letters in PostgreSQL through its circuit breaker, and updates the metrics.</summary>
sealed class DeadLetterStore(
    DeadLetterWriter writer,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    SchemaReady schema,
    RetryMetrics metrics,
    ProcessorMetrics processorMetrics
)
{
    /// <inheritdoc cref="DeadLetterWriter.WriteAsync(ConsumerPartition, IReadOnlyCollection{DeadLetter}, CancellationToken)"/>
    public async Task WriteAsync(
        ConsumerPartition log,
        IReadOnlyCollection<DeadLetter> deadLetters,
        CancellationToken stop
    )
    {
        if (deadLetters.Count == 0)
            return;
        try
        {
            await postgres.RunAsync(s => writer.WriteAsync(log, deadLetters, s), stop);
            processorMetrics.DeadLettered(deadLetters);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e) && deadLetters.Count > 1)
        {
            foreach (var deadLetter in deadLetters)
                await WriteAsync(log, [deadLetter], stop);
        }
        catch (Exception e)
            when (PostgresFaults.IsRejection(e) && StorableText.Escape(deadLetters.First()) is { } escaped)
        {
            await WriteAsync(log, [escaped], stop);
        }
    }

    /// <inheritdoc cref="DeadLetterWriter.CloseRedrivenAsync"/>
    public Task SettleAsync(string consumer, IReadOnlyCollection<RedriveHeader> redriven, CancellationToken stop) =>
        redriven.Count == 0
            ? Task.CompletedTask
            : postgres.RunAsync(s => writer.CloseRedrivenAsync(consumer, redriven, s), stop);

    /// <inheritdoc cref="DeadLetterWriter.WriteAsync(ConsumerPartition, IReadOnlyCollection{FailedJob}, string,
    /// CancellationToken)"/>
    public async Task<IReadOnlyList<FailedJob>> WriteAsync(
        ConsumerPartition log,
        IReadOnlyCollection<FailedJob> failed,
        string owner,
        CancellationToken stop
    )
    {
        try
        {
            var stored = await postgres.RunAsync(s => writer.WriteAsync(log, failed, owner, s), stop);
            processorMetrics.DeadLettered(stored.Select(f => f.DeadLetter));
            return stored;
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e) && failed.Count > 1)
        {
            List<FailedJob> stored = [];
            foreach (var job in failed)
                stored.AddRange(await WriteAsync(log, [job], owner, stop));
            return stored;
        }
        catch (Exception e)
            when (PostgresFaults.IsRejection(e) && StorableText.Escape(failed.First().DeadLetter) is { } escaped)
        {
            var job = failed.First();
            return await WriteAsync(
                log,
                [new FailedJob(escaped, job.Job, StorableText.Escape(job.Error))],
                owner,
                stop
            );
        }
    }

    /// <inheritdoc cref="DeadLetterWriter.WriteReceivedAsync"/>
    public async Task<bool> WriteReceivedAsync(ConsumerPartition log, DeadLetter deadLetter, CancellationToken stop)
    {
        await schema.WaitAsync(stop);
        bool isStored;
        try
        {
            isStored = await postgres.RunAsync(s => writer.WriteReceivedAsync(log, deadLetter, s), stop);
        }
        catch (PostgresException e)
            when (e.SqlState == PostgresErrorCodes.UntranslatableCharacter
                && StorableText.Escape(deadLetter) is { } escaped
            )
        {
            return await WriteReceivedAsync(log, escaped, stop);
        }
        metrics.DeadLetterReceived(isStored);
        if (isStored)
            processorMetrics.DeadLettered([deadLetter]);
        return isStored;
    }

    /// <summary>Counts a received dead letter that came from the outbox and is therefore already stored.</summary>
    public void NoteKnown() => metrics.DeadLetterReceived(stored: false);
}
