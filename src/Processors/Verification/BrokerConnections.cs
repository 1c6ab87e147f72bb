using Confluent.Kafka;

namespace Pipeline.Processors.Verification;

/// <summary>
/// Detects each new connection of a Kafka client before any record arrives over it. This needs librdkafka's debug log,
/// because the error callback omits some disconnects, and statistics arrive later than the records.
/// </summary>
sealed class BrokerConnections
{
    bool _hasNewConnection;

    /// <summary>Enables connection logging, which adds no messages per fetch or per record.</summary>
    public static Dictionary<string, string> WithConnectionLogging(ConsumerConfig config) =>
        new(config) { ["debug"] = "broker", ["log.queue"] = "false" };

    /// <summary>librdkafka calls this on the connection's own thread.</summary>
    public void OnLog(LogMessage message)
    {
        if (message.Facility == "STATE" && message.Message.EndsWith("-> UP", StringComparison.Ordinal))
            Volatile.Write(ref _hasNewConnection, true);
    }

    /// <summary>Returns whether a connection was opened since the last call.</summary>
    public bool CheckForNewConnection() =>
        Volatile.Read(ref _hasNewConnection) && Interlocked.Exchange(ref _hasNewConnection, false);
}
