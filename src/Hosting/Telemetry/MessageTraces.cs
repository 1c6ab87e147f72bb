using System.Diagnostics;

namespace Pipeline.Hosting.Telemetry;

/// <summary>The source of the messages that a span processes.</summary>
/// <param name="Destination">A Kafka topic or a RabbitMQ queue.</param>
/// <param name="Consumer">The name of the Kafka consumer, or null for a queue.</param>
/// <param name="Count">The number of messages in the batch.</param>
readonly record struct MessageSource(string Destination, string? Consumer = null, int Partition = 0, int Count = 1);

/// <summary>
/// Creates spans that follow OpenTelemetry's semantic conventions for messaging. A consumer span is a child of the span
/// in the message's <c>traceparent</c> header.
/// </summary>
static class MessageTraces
{
    /// <summary>Starts a batch's processing span in the first sampled trace, with links to the others.</summary>
    /// <param name="parents">The messages' <c>traceparent</c> headers. Most messages have none.</param>
    /// <returns>Null if no message is traced.</returns>
    public static Activity? Process(MessageSource from, IEnumerable<byte[]> parents)
    {
        if (!Traces.Source.HasListeners())
            return null;
        var contexts = parents
            .Distinct(ByteArrayComparer.Instance)
            .Select(p => Traces.ParseSampled(p) ?? default)
            .Where(c => c != default)
            .ToList();
        return contexts.Count == 0 ? null : Process(from, contexts[0], contexts.Skip(1));
    }

    /// <summary>
    /// Starts the span for one message of a batch, so that the work appears only in that message's trace. This changes
    /// <see cref="Activity.Current"/>, so call it from a separate async method, which restores the value on return.
    /// </summary>
    /// <returns>Null if the message isn't traced, or if the batch's span is already in the message's trace.</returns>
    public static Activity? ProcessOne(MessageSource from, byte[]? parent)
    {
        if (Activity.Current is not { } batchSpan)
            return null;
        if (Traces.ParseSampled(parent) is { } context)
            return context.TraceId == batchSpan.TraceId ? null : Process(from, context, [batchSpan.Context]);
        Activity.Current = null;
        return null;
    }

    /// <summary>Starts the span for publishing a message to RabbitMQ.</summary>
    /// <returns>Null if the message isn't traced.</returns>
    public static Activity? Publish(string exchange, string routingKey, byte[]? parent)
    {
        if (!Traces.Source.HasListeners() || Traces.ParseSampled(parent) is not { } context)
            return null;
        var destination = $"{exchange}:{routingKey}";
        return Traces
            .Source.StartActivity($"publish {destination}", ActivityKind.Producer, context)
            ?.SetTag("messaging.system", "rabbitmq")
            .SetTag("messaging.operation.name", "publish")
            .SetTag("messaging.operation.type", "send")
            .SetTag("messaging.destination.name", destination)
            .SetTag("messaging.rabbitmq.destination.routing_key", routingKey);
    }

    static Activity? Process(MessageSource source, ActivityContext parent, IEnumerable<ActivityContext> linked)
    {
        var span = Traces
            .Source.StartActivity(
                $"process {source.Destination}",
                ActivityKind.Consumer,
                parent,
                links: linked.Select(c => new ActivityLink(c))
            )
            ?.SetTag("messaging.system", source.Consumer is null ? "rabbitmq" : "kafka")
            .SetTag("messaging.operation.name", "process")
            .SetTag("messaging.operation.type", "process")
            .SetTag("messaging.destination.name", source.Destination);
        return source.Consumer is null
            ? span
            : span
                ?.SetTag("messaging.client.id", $"pipeline-{source.Consumer}")
                .SetTag("messaging.destination.partition.id", $"{source.Partition}")
                .SetTag("messaging.batch.message_count", source.Count);
    }

    sealed class ByteArrayComparer : IEqualityComparer<byte[]>
    {
        public static readonly ByteArrayComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] bytes) => bytes.Length == 0 ? 0 : bytes[^1];
    }
}
