using RabbitMQ.Client;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// A message that was delivered: acknowledged when its handler returns, given back to the queue when it throws.
/// </summary>
/// <param name="Stopping">
/// Set when the process stops, or its connection is lost and the message somebody else's: what only waits ends then,
/// what works may finish.
/// </param>
sealed record Delivery(string Queue, IReadOnlyBasicProperties Properties, byte[] Body, CancellationToken Stopping)
{
    /// <summary>Whether it was delivered before and not acknowledged.</summary>
    public bool IsRepeated => Properties.Headers?.Any(h => IsCount(h.Key) && h.Value is not (0 or 0L)) == true;

    /// <summary>Since RabbitMQ 4.3, a negative acknowledgement or a consumer timeout raises only the second.</summary>
    static bool IsCount(string header) => header is "x-delivery-count" or "x-acquired-count";

    /// <summary>
    /// Its properties without the server's count, and without the sender's name: the server takes no message in another
    /// one's.
    /// </summary>
    public BasicProperties AsNew() =>
        new(Properties)
        {
            Persistent = true,
            UserId = null,
            Headers = Properties.Headers?.Where(h => !IsCount(h.Key)).ToDictionary(),
        };
}
