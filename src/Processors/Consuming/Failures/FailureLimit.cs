using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>
/// Limits how many records per minute may become dead letters because of an unexpected exception. Many such failures
/// indicate a bug in the processor, so the process stops instead of dead-lettering a whole topic.
/// </summary>
sealed class FailureLimit(int maxFailures, TimeProvider clock)
{
    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly Lock _sync = new();
    readonly Queue<(long At, TopicPartitionOffset Record)> _failures = new();
    readonly HashSet<TopicPartitionOffset> _records = [];

    /// <param name="record">The failed record. It counts only once, even if its batch is retried.</param>
    /// <exception cref="ProcessorFaultyException">This failure exceeds the limit.</exception>
    public void Add(TopicPartitionOffset record, Exception cause)
    {
        lock (_sync)
        {
            while (_failures.TryPeek(out var oldest) && clock.GetElapsedTime(oldest.At) > Window)
                _records.Remove(_failures.Dequeue().Record);
            if (_records.Contains(record))
                return;
            if (_failures.Count >= maxFailures)
                throw new ProcessorFaultyException(
                    $"more than {maxFailures} records failed within a minute. Last error: {cause.Message}",
                    cause
                );
            _records.Add(record);
            _failures.Enqueue((clock.GetTimestamp(), record));
        }
    }
}

/// <summary>Thrown if too many records fail. The process stops without committing the batch.</summary>
sealed class ProcessorFaultyException(string message, Exception inner) : Exception(message, inner);
