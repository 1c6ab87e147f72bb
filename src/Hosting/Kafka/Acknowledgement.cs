using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>Verifies that the broker really acknowledged a record.</summary>
static class Acknowledgement
{
    static readonly Error NotAcknowledged = new(
        ErrorCode.Local_MsgTimedOut,
        "The broker acknowledged a later record, but not this one."
    );

    /// <summary>
    /// Returns the report's error, or a timeout error if librdkafka reports a success that no broker confirmed.
    /// </summary>
    /// <remarks>
    /// The idempotent producer considers a batch delivered as soon as a later batch is acknowledged. But a broker that
    /// has no state for the producer accepts any sequence number, so it may reject one batch and accept the next. The
    /// rejected batch is then lost, but reported as delivered. This method therefore checks the offset, which only
    /// acknowledged records have.
    /// </remarks>
    public static Error ErrorOf<TKey, TValue>(DeliveryReport<TKey, TValue> report) =>
        report.Error.IsError || report.Offset.Value >= 0 ? report.Error : NotAcknowledged;
}
