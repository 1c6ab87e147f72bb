namespace Pipeline.Processors;

static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "{Consumer}: the Kafka client reported {Code}: {Reason}")]
    public static partial void ClientError(this ILogger log, string consumer, string code, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{Consumer}: reading {Partition} failed with {Code}: {Reason}")]
    public static partial void ConsumeError(
        this ILogger log,
        string consumer,
        string partition,
        string code,
        string reason
    );

    [LoggerMessage(
        EventId = 280,
        Message = "{Consumer}: a round of {Count} partitions failed, so each is processed on its own: {Reason}"
    )]
    public static partial void RoundFailed(this ILogger log, LogLevel level, string consumer, int count, string reason);

    [LoggerMessage(3, LogLevel.Debug, "{Consumer}: {Partition} is not ready to seek: {Reason}")]
    public static partial void SeekDeferred(this ILogger log, string consumer, string partition, string reason);

    [LoggerMessage(
        4,
        LogLevel.Error,
        "{Consumer}: {Partition} stopped, {Code}: {Message} Run pipeline doctor to see how to resume it."
    )]
    public static partial void PartitionStopped(
        this ILogger log,
        string consumer,
        string partition,
        string code,
        string message
    );

    [LoggerMessage(5, LogLevel.Information, "{Consumer}: reacquiring {Partition}: {Reason}")]
    public static partial void Fenced(this ILogger log, string consumer, string partition, string reason);

    [LoggerMessage(6, LogLevel.Warning, "{Consumer}: {Partition} is waiting to retry: {Reason}")]
    public static partial void WaitingToRetry(this ILogger log, string consumer, string partition, string reason);

    [LoggerMessage(7, LogLevel.Warning, "{Consumer}: {Partition} was not released cleanly: {Reason}")]
    public static partial void ReleaseFailed(this ILogger log, string consumer, string partition, string reason);

    [LoggerMessage(8, LogLevel.Warning, "Creating the topics failed and will be retried: {Reason}")]
    public static partial void TopicsNotCreated(this ILogger log, string reason);

    [LoggerMessage(
        11,
        LogLevel.Warning,
        "{Topic} has timestamp type {Type}. Set message.timestamp.type to LogAppendTime. Otherwise the producers' clocks determine how long duplicates are detected"
    )]
    public static partial void TopicUsesCreateTime(this ILogger log, string topic, string type);

    [LoggerMessage(
        21,
        LogLevel.Warning,
        "{Topic} has {Replicas} replicas but needs {Wanted}. If a broker fails, accepted records may be lost. Add replicas with kafka-reassign-partitions.sh"
    )]
    public static partial void TopicHasFewReplicas(this ILogger log, string topic, int replicas, int wanted);

    [LoggerMessage(
        12,
        LogLevel.Warning,
        "{Consumer}: {Partition} was processed up to offset {Offset}, but it now contains offsets {Start} to {End}. The consumer continues from the earliest offset"
    )]
    public static partial void OffsetOutOfRange(
        this ILogger log,
        string consumer,
        string partition,
        long offset,
        long start,
        long end
    );

    [LoggerMessage(
        9,
        LogLevel.Critical,
        "{Consumer}: the process is stopping after a fatal error. The failed batch was not committed."
    )]
    public static partial void Fatal(this ILogger log, Exception exception, string consumer);

    [LoggerMessage(
        162,
        LogLevel.Critical,
        "{Consumer}: the process is stopping because Pipeline's schema is gone from the database ({Error}). If the "
            + "database was dropped or recreated, restore a backup before you start the hosts again: see "
            + "docs/operate/backup.md. On an empty database, they store only the events that Kafka still has."
    )]
    public static partial void SchemaMissing(this ILogger log, string consumer, string error);

    [LoggerMessage(19, LogLevel.Critical, "The host is stopping: {Reason}")]
    public static partial void BrokerUnsupported(this ILogger log, string reason);

    [LoggerMessage(10, LogLevel.Information, "{Consumer}: consuming {Topics}")]
    public static partial void Consuming(this ILogger log, string consumer, string topics);

    [LoggerMessage(
        15,
        LogLevel.Error,
        "{Consumer}: the record at {Partition} offset {Offset} crashed every process that read it. It is now a dead letter and will not be read again"
    )]
    public static partial void PoisonRecordFound(this ILogger log, string consumer, string partition, long offset);

    [LoggerMessage(
        16,
        LogLevel.Error,
        "Tenant {Tenant} exceeded its dead-letter quota: {DeadLetters} of its {Records} recent records failed"
    )]
    public static partial void DeadLetterQuotaExceeded(this ILogger log, string tenant, long deadLetters, long records);

    [LoggerMessage(
        18,
        LogLevel.Warning,
        "{Consumer}: Kafka is not responding, so the process exits without leaving the consumer group"
    )]
    public static partial void LeaveGroupFailed(this ILogger log, string consumer);

    [LoggerMessage(30, LogLevel.Information, "Receiving from {Queue}")]
    public static partial void Receiving(this ILogger log, string queue);

    [LoggerMessage(31, LogLevel.Warning, "Receiving from {Queue} was interrupted and will resume: {Reason}")]
    public static partial void ReceiverInterrupted(this ILogger log, string queue, string reason);

    [LoggerMessage(32, LogLevel.Warning, "RabbitMQ is not ready. The host will retry: {Reason}")]
    public static partial void RabbitMqNotReady(this ILogger log, string reason);

    [LoggerMessage(33, LogLevel.Critical, "{Reason}")]
    public static partial void TopologyMismatch(this ILogger log, string reason);

    [LoggerMessage(34, LogLevel.Warning, "A message in {Queue} cannot be handled yet and will be retried: {Reason}")]
    public static partial void MessageDeferred(this ILogger log, string queue, string reason);

    [LoggerMessage(
        76,
        LogLevel.Warning,
        "A returned message in {Queue} is being handled immediately because RabbitMQ rejected republishing it: {Reason}"
    )]
    public static partial void MessageNotRepublished(this ILogger log, string queue, string reason);

    [LoggerMessage(
        35,
        LogLevel.Warning,
        "{Queue} contained a message in an unknown format. It is now a dead letter with topic_id {Digest}"
    )]
    public static partial void UnreadableMessage(this ILogger log, string queue, string digest);

    [LoggerMessage(37, LogLevel.Information, "This process now publishes the dead letters")]
    public static partial void OutboxAcquired(this ILogger log);

    [LoggerMessage(
        61,
        LogLevel.Error,
        "The Kafka producer for analysis requests and results had a fatal error and is being replaced: {Reason}"
    )]
    public static partial void TopicProducerReplaced(this ILogger log, string reason);

    [LoggerMessage(
        114,
        LogLevel.Error,
        "InfluxDB rejects the points of tenant {Tenant}, so they are skipped. The events are still stored in PostgreSQL. Error: {Reason}"
    )]
    public static partial void PointsRejected(this ILogger log, string tenant, string reason);

    [LoggerMessage(
        115,
        LogLevel.Warning,
        "Some fields of tenant {Tenant} are stored only in PostgreSQL. A tenant can create {FieldsMax} InfluxDB fields "
            + "(Pipeline:Influx:FieldsMax), and an event with more than {NewPerEventMax} new fields creates none"
    )]
    public static partial void FieldsLeftOut(this ILogger log, string tenant, int fieldsMax, int newPerEventMax);
}
