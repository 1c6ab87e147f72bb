using System.Diagnostics;
using Pipeline.Contracts;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// The failpoints in a publish to RabbitMQ: after the messages are sent, and after they are confirmed but before the
/// call returns.
/// </summary>
public enum HandOverPoint
{
    BeforeConfirm,
    AfterConfirm,
}

/// <summary>A message to publish.</summary>
readonly record struct OutgoingMessage(
    string Exchange,
    string RoutingKey,
    BasicProperties Properties,
    ReadOnlyMemory<byte> Body
);

/// <summary>
/// Publishes with the mandatory flag and publisher confirms, so success means that a queue holds the message. After a
/// timeout, the connection is dropped and the next publish reconnects, because RabbitMQ.Client 7.2 can hang forever in
/// a publish (its issue 1930). MassTransit isn't used here because it can't drop a connection on demand (see
/// docs/failure-handling.md).
/// </summary>
sealed class RabbitMqPublisher(
    RabbitMqConnector connector,
    RabbitMqTopology topology,
    [FromKeyedServices(Dependencies.RabbitMq)] Breaker breaker,
    RetryMetrics metrics,
    Failpoints failpoints
) : IAsyncDisposable
{
    readonly Action<HandOverPoint>? _armed = failpoints.Of<HandOverPoint>();

    /// <summary>
    /// Enables publisher confirms without the client's rate limiter, which would only slow publishing down. Callers
    /// already limit the size of each batch.
    /// </summary>
    static readonly CreateChannelOptions Confirming = new(
        publisherConfirmationsEnabled: true,
        publisherConfirmationTrackingEnabled: true
    );

    readonly SemaphoreSlim _opening = new(1);
    volatile Session? _session;

    /// <summary>
    /// The last confirm timeout, cleared when a publish succeeds. The health check needs it, because a server that
    /// blocks publishers still responds to other requests.
    /// </summary>
    volatile Silence? _silence;

    public MessageSizeLimit SizeLimit { get; } = new(connector.Clock);

    /// <summary>
    /// The last connection's <c>frame_max</c>, up to the default. A message that was written before the first connection
    /// may exceed it. That publish fails, and its caller writes the message again.
    /// </summary>
    public int FrameBytes { get; private set; } = FailureMessage.FrameBytesDefault;

    public RabbitMqNames Names => topology.Names;

    /// <summary>The reason why the server is blocking this connection, such as a memory alarm, or null.</summary>
    public string? Blocked { get; private set; }

    /// <summary>False if the record's message is known to exceed <see cref="SizeLimit"/>.</summary>
    public bool Fits(FailedRecord record) =>
        SizeLimit.Bytes is not { } limit
        || FailureMessage.Write(record, "", dead: false, FrameBytes).Body.Length <= limit;

    /// <summary>
    /// Publishes the messages in order, and then waits for all confirms. After an exception, any of the messages may
    /// still have been queued.
    /// </summary>
    /// <exception cref="RabbitMqUnavailableException">At least one message was not confirmed.</exception>
    /// <exception cref="MessageReturnedException">A message was unroutable.</exception>
    /// <exception cref="DependencyUnavailableException">The circuit breaker is open, so nothing was sent.</exception>
    public Task PublishAsync(IReadOnlyList<OutgoingMessage> messages, CancellationToken stop) =>
        messages.Count == 0 ? Task.CompletedTask : breaker.RunAsync(inner => ConfirmedAsync(messages, inner), stop);

    async Task ConfirmedAsync(IReadOnlyList<OutgoingMessage> messages, CancellationToken stop)
    {
        var session = await SessionAsync(stop);
        var confirms = messages.Select(m => PublishAsync(session, m)).ToList();
        var all = Task.WhenAll(confirms);
        _armed?.Invoke(HandOverPoint.BeforeConfirm);
        try
        {
            await all.WaitAsync(connector.Timeout, connector.Clock, stop);
            _armed?.Invoke(HandOverPoint.AfterConfirm);
            metrics.Published(messages.Count);
            _silence = null;
        }
        catch (TimeoutException e)
        {
            metrics.PublishDeadlinePassed();
            GiveUp(session);
            Observe(all);
            var message =
                $"RabbitMQ did not confirm the message within {connector.Timeout.TotalSeconds} s{(Blocked is { } why ? $"; it is blocking publishers: {why}" : "")}";
            _silence = new Silence(message, connector.Clock.GetTimestamp());
            throw new RabbitMqUnavailableException(message, e);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Observe(all);
            throw;
        }
        catch (MessageReturnedException)
        {
            metrics.Returned();
            // The queue may have been deleted since the connection was opened. Reconnecting declares it again.
            GiveUp(session);
            throw;
        }
        catch (Exception e)
        {
            GiveUp(session);
            throw e as RabbitMqUnavailableException
                ?? new RabbitMqUnavailableException($"RabbitMQ did not accept the message: {e.Message}", e);
        }
    }

    /// <summary>Checks the publishing connection by reading the queue lengths, and updates their metric.</summary>
    /// <exception cref="RabbitMqUnavailableException">
    /// RabbitMQ doesn't respond, is blocking publishers, or recently failed to confirm a publish.
    /// </exception>
    public async Task PingAsync(CancellationToken stop)
    {
        var session = await SessionAsync(stop);
        if (Blocked is { } why)
            throw new RabbitMqUnavailableException($"RabbitMQ is blocking publishers: {why}");
        if (_silence is { } silence && connector.Clock.GetElapsedTime(silence.At) < connector.Timeout * 3)
            throw new RabbitMqUnavailableException(silence.Message);
        try
        {
            var channel = await session
                .Connection.CreateChannelAsync(cancellationToken: stop)
                .WaitAsync(connector.Timeout, connector.Clock, stop);
            metrics.QueueMessages(
                await topology.CountAsync(channel, stop).WaitAsync(connector.Timeout, connector.Clock, stop)
            );
            await channel.DisposeAsync().AsTask().WaitAsync(connector.Timeout, connector.Clock, stop);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            throw new RabbitMqUnavailableException($"RabbitMQ is not responding: {e.Message}", e);
        }
    }

    async Task PublishAsync(Session session, OutgoingMessage message)
    {
        using var trace = Trace(message);
        try
        {
            // Never cancel a publish, because that corrupts the client's count of confirms.
            await session.Channel.BasicPublishAsync(
                message.Exchange,
                message.RoutingKey,
                mandatory: true,
                message.Properties,
                message.Body,
                CancellationToken.None
            );
        }
        catch (PublishException e) when (e.IsReturn)
        {
            throw new MessageReturnedException(message.Exchange, message.RoutingKey);
        }
    }

    /// <summary>
    /// Starts a publish span and updates the message's trace header. The client's built-in tracing isn't used, because
    /// it also adds a header to unsampled messages. A message that is republished to its own queue is left unchanged.
    /// </summary>
    static Activity? Trace(OutgoingMessage message)
    {
        if (message.Exchange.Length == 0 || message.Properties.Headers is not { } headers)
            return null;
        var span = MessageTraces.Publish(
            message.Exchange,
            message.RoutingKey,
            headers.TryGetValue(Topics.TraceHeaderName, out var parent) ? parent as byte[] : null
        );
        if (span is not null)
            headers[Topics.TraceHeaderName] = Traces.Parent();
        return span;
    }

    async Task<Session> SessionAsync(CancellationToken stop)
    {
        if (_session is { IsOpen: true } open)
            return open;
        if (!await _opening.WaitAsync(connector.Timeout * 3, stop))
            throw new RabbitMqUnavailableException(
                "RabbitMQ cannot be reached: another connection attempt is still in progress"
            );
        try
        {
            if (_session is { IsOpen: true } opened)
                return opened;
            if (_session is { } broken)
                GiveUp(broken);
            return _session = await OpenAsync(stop);
        }
        finally
        {
            _opening.Release();
        }
    }

    async Task<Session> OpenAsync(CancellationToken stop)
    {
        var connection = await connector.OpenAsync("publisher", stop);
        FrameBytes = connection.FrameMax is > 0 and < FailureMessage.FrameBytesDefault
            ? (int)connection.FrameMax
            : FailureMessage.FrameBytesDefault;
        try
        {
            await topology.DeclareAsync(connection, stop).WaitAsync(connector.Timeout * 2, connector.Clock, stop);
            var channel = await connection
                .CreateChannelAsync(Confirming, stop)
                .WaitAsync(connector.Timeout, connector.Clock, stop);
            Blocked = null;
            connection.ConnectionBlockedAsync += (_, blocked) =>
            {
                Blocked = blocked.Reason;
                return Task.CompletedTask;
            };
            connection.ConnectionUnblockedAsync += (_, _) =>
            {
                Blocked = null;
                return Task.CompletedTask;
            };
            return new Session(connection, channel);
        }
        catch (Exception e)
        {
            connector.Drop(connection);
            if (e is TopologyMismatchException || (e is OperationCanceledException && stop.IsCancellationRequested))
                throw;
            throw new RabbitMqUnavailableException($"RabbitMQ cannot be used: {e.Message}", e);
        }
    }

    void GiveUp(Session session)
    {
        SizeLimit.Learn(session.Channel.CloseReason?.ReplyText);
        if (Interlocked.CompareExchange(ref _session, null, session) == session)
        {
            metrics.PublisherRebuilt();
            connector.Drop(session.Connection);
        }
    }

    /// <summary>Prevents an abandoned task from raising an unobserved task exception.</summary>
    static void Observe(Task task) =>
        task.ContinueWith(
            t => t.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );

    public ValueTask DisposeAsync()
    {
        if (_session is { } session)
            connector.Drop(session.Connection);
        _opening.Dispose();
        return ValueTask.CompletedTask;
    }

    sealed record Silence(string Message, long At);

    sealed record Session(IConnection Connection, IChannel Channel)
    {
        public bool IsOpen => Connection.IsOpen && Channel.IsOpen;
    }
}
