namespace Pipeline.Ingest;

static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "The Kafka client reported {Code}: {Reason}")]
    public static partial void ClientError(this ILogger log, string code, string reason);

    [LoggerMessage(
        2,
        LogLevel.Error,
        "The Kafka producer had a fatal error and is being replaced. Clients are asked to resend its undelivered events. Error: {Reason}"
    )]
    public static partial void ProducerReplaced(this ILogger log, string reason);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "The latest counts of rejected and dropped events could not be saved at shutdown and are lost: {Reason}"
    )]
    public static partial void CountsLost(this ILogger log, string reason);

    [LoggerMessage(
        9,
        LogLevel.Information,
        "Retention of the events topic: {Bytes} bytes per partition and {TimeMs} ms (null means no limit). In memory only: {InMemory}"
    )]
    public static partial void RetentionDetected(this ILogger log, long? bytes, long? timeMs, bool inMemory);

    [LoggerMessage(
        10,
        LogLevel.Warning,
        "Ingest rejects events for {Closed} of {Partitions} partitions until events-postgres catches up. The backlog is up to {Unread} bytes, and a partition retains only {Kept} bytes"
    )]
    public static partial void PartitionsClosed(this ILogger log, int closed, int partitions, long unread, long kept);

    [LoggerMessage(11, LogLevel.Information, "Ingest accepts events for all partitions again")]
    public static partial void PartitionsReopened(this ILogger log);

    [LoggerMessage(12, LogLevel.Warning, "The events topic may lose accepted events: {Warning}")]
    public static partial void TopicMayLoseEvents(this ILogger log, string warning);
}
