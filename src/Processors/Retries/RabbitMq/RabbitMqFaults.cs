namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// Thrown if RabbitMQ is unreachable, times out or rejects a publish. The messages might not have been queued, and the
/// publish can be retried.
/// </summary>
class RabbitMqUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Thrown if RabbitMQ returns a message as unroutable. The message is not queued.</summary>
sealed class MessageReturnedException(string exchange, string routingKey)
    : RabbitMqUnavailableException($"no queue is bound to exchange {exchange} with routing key {routingKey}");

/// <summary>Thrown if an exchange or queue exists with incompatible settings, which an operator must fix.</summary>
sealed class TopologyMismatchException(string message, Exception? inner = null) : Exception(message, inner);
