using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>
/// Guards the code that parses records, which may throw, hang or crash the process. All consumers share the guard,
/// because one consumer's poison record crashes the whole process.
/// </summary>
sealed class ParseGuard(ConcurrencyLimiter limiter, ProcessingDeadline deadline, FailureLimit failures)
{
    readonly ConcurrentDictionary<TopicPartition, bool> _suspected = new();

    public static ParseGuard Create(ProcessorsOptions options, TimeProvider clock) =>
        new(
            new ConcurrencyLimiter(int.MaxValue),
            new ProcessingDeadline(options.ProcessingDeadline, clock),
            new FailureLimit(options.FaultyRecordsMax, clock)
        );

    /// <summary>
    /// Creates a guard for a replay. The new guard shares the permits and the deadline, but not the suspected
    /// partitions. It has no failure limit, because a replay can read years of failing records within a minute.
    /// </summary>
    public ParseGuard ForReplay(TimeProvider clock) => new(limiter, deadline, new FailureLimit(int.MaxValue, clock));

    /// <summary>Sets whether the partition is being searched for a poison record.</summary>
    public void SetSuspected(TopicPartition partition, bool isSuspected)
    {
        if (isSuspected)
            _suspected[partition] = true;
        else
            _suspected.TryRemove(partition, out _);
    }

    public bool IsSuspected(TopicPartition partition) => _suspected.ContainsKey(partition);

    /// <summary>
    /// Acquires a shared or exclusive permit to parse records. An exclusive permit blocks all other partitions, so that
    /// a crash can be attributed to a single record.
    /// </summary>
    public Task<ConcurrencyLimiter.Permit> AcquireAsync(bool exclusive, CancellationToken cancellationToken) =>
        limiter.AcquireAsync(exclusive, cancellationToken);

    /// <summary>Runs the parsing code with a shared permit and the deadline.</summary>
    public async Task<T> RunAsync<T>(string description, Func<T> parse, CancellationToken cancellationToken)
    {
        using (await AcquireAsync(exclusive: false, cancellationToken))
            return RunWithDeadline(description, parse);
    }

    /// <summary>Runs the parsing code with the deadline. The caller must hold a permit.</summary>
    public T RunWithDeadline<T>(string description, Func<T> parse)
    {
        using (deadline.Start(description))
            return parse();
    }

    /// <summary>Counts an unexpected exception. If this method returns, the record may become a dead letter.</summary>
    /// <param name="isRedriven">
    /// Whether the record is a redriven dead letter. Those don't count, so that a bulk redrive can't stop the process.
    /// </param>
    /// <exception cref="ProcessorFaultyException">Too many records have failed.</exception>
    public void ReportException(TopicPartitionOffset record, Exception cause, bool isRedriven = false)
    {
        // Skipping the record isn't enough, because running out of memory may also have affected concurrent work.
        if (cause is OutOfMemoryException)
            ProcessingDeadline.KillProcess(cause.Message);
        if (!isRedriven)
            failures.Add(record, cause);
    }
}
