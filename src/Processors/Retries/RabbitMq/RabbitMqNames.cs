namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// The names of exchanges and queues. A retry queue's name includes its delay, so changing a delay creates a new queue.
/// </summary>
sealed class RabbitMqNames(string prefix)
{
    const string RetryInfix = "pipeline.retry.";

    /// <summary>The direct exchange that routes retries back to their consumer after the delay.</summary>
    public string WorkExchange { get; } = prefix + "pipeline.work";

    /// <summary>The dead-letter queue and its topic exchange. The routing key is the consumer's name.</summary>
    public string DeadLetters { get; } = prefix + "dead-letters";

    /// <summary>The direct exchange that routes long jobs to the queue for their priority.</summary>
    public string JobsExchange { get; } = prefix + "pipeline.jobs";

    public string JobQueue(string queue) => $"{JobsExchange}.{queue}";

    public string WorkQueue(string consumer) => $"{WorkExchange}.{consumer}";

    /// <summary>
    /// Returns the name of the queue in which records run one at a time, after a crash or a deferred attempt.
    /// </summary>
    public string IsolationQueue(string consumer) => $"{WorkExchange}.{IsolationRoutingKey(consumer)}";

    public static string IsolationRoutingKey(string consumer) => consumer + ".alone";

    /// <summary>
    /// Returns the name of a retry queue and its exchange. The exchange type is fanout, so the routing key can remain
    /// the consumer's name.
    /// </summary>
    public string RetryQueue(TimeSpan delay) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}{RetryInfix}{(long)delay.TotalMilliseconds}");

    public static bool IsRetryQueue(string name) => name.Contains(RetryInfix, StringComparison.Ordinal);
}
