using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>Thrown if the Kafka client can't decode a batch. No bytes are available for dead letters.</summary>
sealed class UnreadableBatchException(TopicPartitionOffset batch, Error error)
    : Exception(
        $"{batch.Topic}[{batch.Partition.Value}]: the Kafka client can't decode the batch at offset {batch.Offset}: "
            + $"{error.Reason}. It is damaged, or larger than Pipeline:Kafka:Client:receive.message.max.bytes when "
            + "decompressed."
    )
{
    public const string Code = "unreadable_batch";

    public static bool IsDecodeError(Error error) =>
        error.Code is ErrorCode.Local_BadCompression or ErrorCode.Local_BadMsg or ErrorCode.Local_NotImplemented;
}
