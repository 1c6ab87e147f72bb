using RabbitMQ.Client;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>A received message. It is acknowledged if its handler returns, and requeued on an exception.</summary>
/// <param name="Stopping">
/// Cancelled when the process shuts down, or when the connection is lost and another process may receive the message. A
/// handler should then stop waiting, but may finish work in progress.
/// </param>
sealed record Delivery(string Queue, IReadOnlyBasicProperties Properties, byte[] Body, CancellationToken Stopping)
{
    /// <summary>Whether the message was delivered before without being acknowledged.</summary>
    public bool IsRedelivered =>
        Properties.Headers?.Any(h => IsDeliveryCounter(h.Key) && h.Value is not (0 or 0L)) == true;

    /// <summary>
    /// Matches both delivery counters. Since RabbitMQ 4.3, a negative acknowledgement or a consumer timeout increments
    /// only <c>x-acquired-count</c>.
    /// </summary>
    static bool IsDeliveryCounter(string header) => header is "x-delivery-count" or "x-acquired-count";

    /// <summary>
    /// Copies the properties for republishing, without the delivery counters. The user id is removed too, because
    /// RabbitMQ rejects a message whose user id isn't the publisher's.
    /// </summary>
    public BasicProperties CopyPropertiesForRepublish() =>
        new(Properties)
        {
            Persistent = true,
            UserId = null,
            Headers = Properties.Headers?.Where(h => !IsDeliveryCounter(h.Key)).ToDictionary(),
        };
}
