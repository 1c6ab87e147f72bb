using System.Diagnostics;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>The failpoints between sending messages to RabbitMQ and returning to the caller.</summary>
enum PublishFailpoint
{
    BeforeConfirm,
    AfterConfirm,
}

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
/// src/Processors/README.md).
/// </summary>
sealed class RabbitMqPublisher(
    RabbitMqConnector connector,
    RabbitMqTopology topology,
    [FromKeyedServices(Dependencies.RabbitMq)] Breaker breaker,
    RetryMetrics metrics,
    Failpoints failpoints
) : IAsyncDisposable
{
    readonly Action<PublishFailpoint>? _failpoint = failpoints.Of<PublishFailpoint>();

    /// <summary>
    /// Enables publisher confirms without the client's rate limiter, which would only slow publishing down. Callers
    /// already limit the size of each batch.
    /// </summary>
    static readonly CreateChannelOptions ChannelOptions = new(
        publisherConfirmationsEnabled: true,
        publisherConfirmationTrackingEnabled: true
    );

    readonly SemaphoreSlim _connectLock = new(1);
    volatile Session? _session;

    /// <summary>
    /// The last confirm timeout, cleared when a publish succeeds. The health check needs it, because a server that
    /// blocks publishers still responds to other requests.
    /// </summary>
    volatile ConfirmTimeout? _lastTimeout;

    public MessageSizeLimit SizeLimit { get; } = new(connector.Clock);

    /// <summary>
    /// The last connection's <c>frame_max</c>, capped at RabbitMQ's default. A message serialized before the first
    /// connection may exceed this size. The publish then fails, and the caller serializes the message again.
    /// </summary>
    public int FrameBytes { get; private set; } = FailureMessage.DefaultFrameBytes;

    public RabbitMqNames Names => topology.Names;

    /// <summary>The reason why the server is blocking this connection, such as a memory alarm, or null.</summary>
    public string? BlockedReason { get; private set; }

    /// <summary>False if the record's message is known to exceed <see cref="SizeLimit"/>.</summary>
    public bool Fits(FailedRecord record) =>
        SizeLimit.Bytes is not { } limit
        || FailureMessage.Write(record, "", isDeadLetter: false, FrameBytes).Body.Length <= limit;

    /// <summary>
    /// Publishes the messages in order, and then waits for all confirms. After an exception, any of the messages may
    /// still have been queued.
    /// </summary>
    /// <exception cref="RabbitMqUnavailableException">At least one message was not confirmed.</exception>
    /// <exception cref="MessageReturnedException">A message was unroutable.</exception>
    /// <exception cref="DependencyUnavailableException">The circuit breaker is open, so nothing was sent.</exception>
    public Task PublishAsync(IReadOnlyList<OutgoingMessage> messages, CancellationToken cancellationToken) =>
        messages.Count == 0
            ? Task.CompletedTask
            : breaker.RunAsync(token => PublishAndConfirmAsync(messages, token), cancellationToken);

    async Task PublishAndConfirmAsync(IReadOnlyList<OutgoingMessage> messages, CancellationToken cancellationToken)
    {
        var session = await GetSessionAsync(cancellationToken);
        var confirms = messages.Select(m => PublishAsync(session, m)).ToList();
        var allConfirms = Task.WhenAll(confirms);
        _failpoint?.Invoke(PublishFailpoint.BeforeConfirm);
        try
        {
            await allConfirms.WaitAsync(connector.Timeout, connector.Clock, cancellationToken);
            _failpoint?.Invoke(PublishFailpoint.AfterConfirm);
            metrics.RecordPublished(messages.Count);
            _lastTimeout = null;
        }
        catch (TimeoutException e)
        {
            metrics.RecordPublishTimeout();
            DropSession(session);
            ObserveException(allConfirms);
            var message =
                $"RabbitMQ did not confirm the message within {connector.Timeout.TotalSeconds} s{(BlockedReason is { } reason ? $"; it is blocking publishers: {reason}" : "")}";
            _lastTimeout = new ConfirmTimeout(message, connector.Clock.GetTimestamp());
            throw new RabbitMqUnavailableException(message, e);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            ObserveException(allConfirms);
            throw;
        }
        catch (MessageReturnedException)
        {
            metrics.RecordReturned();
            // The queue may have been deleted since the connection was opened. Reconnecting declares it again.
            DropSession(session);
            throw;
        }
        catch (Exception e)
        {
            DropSession(session);
            throw e as RabbitMqUnavailableException
                ?? new RabbitMqUnavailableException($"RabbitMQ did not accept the message: {e.Message}", e);
        }
    }

    /// <summary>Checks the publishing connection by reading the queue lengths, and updates their metric.</summary>
    /// <exception cref="RabbitMqUnavailableException">
    /// RabbitMQ doesn't respond, is blocking publishers, or recently failed to confirm a publish.
    /// </exception>
    public async Task PingAsync(CancellationToken cancellationToken)
    {
        var session = await GetSessionAsync(cancellationToken);
        if (BlockedReason is { } reason)
            throw new RabbitMqUnavailableException($"RabbitMQ is blocking publishers: {reason}");
        if (_lastTimeout is { } timeout && connector.Clock.GetElapsedTime(timeout.At) < connector.Timeout * 3)
            throw new RabbitMqUnavailableException(timeout.Message);
        try
        {
            var channel = await session
                .Connection.CreateChannelAsync(cancellationToken: cancellationToken)
                .WaitAsync(connector.Timeout, connector.Clock, cancellationToken);
            metrics.SetQueueLengths(
                await topology
                    .CountMessagesAsync(channel, cancellationToken)
                    .WaitAsync(connector.Timeout, connector.Clock, cancellationToken)
            );
            await channel.DisposeAsync().AsTask().WaitAsync(connector.Timeout, connector.Clock, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new RabbitMqUnavailableException($"RabbitMQ is not responding: {e.Message}", e);
        }
    }

    async Task PublishAsync(Session session, OutgoingMessage message)
    {
        using var trace = StartPublishSpan(message);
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
    static Activity? StartPublishSpan(OutgoingMessage message)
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

    async Task<Session> GetSessionAsync(CancellationToken cancellationToken)
    {
        if (_session is { IsOpen: true } open)
            return open;
        if (!await _connectLock.WaitAsync(connector.Timeout * 3, cancellationToken))
            throw new RabbitMqUnavailableException(
                "RabbitMQ cannot be reached: another connection attempt is still in progress"
            );
        try
        {
            if (_session is { IsOpen: true } opened)
                return opened;
            if (_session is { } broken)
                DropSession(broken);
            return _session = await OpenAsync(cancellationToken);
        }
        finally
        {
            _connectLock.Release();
        }
    }

    async Task<Session> OpenAsync(CancellationToken cancellationToken)
    {
        var connection = await connector.OpenAsync("publisher", cancellationToken);
        FrameBytes = connection.FrameMax is > 0 and < FailureMessage.DefaultFrameBytes
            ? (int)connection.FrameMax
            : FailureMessage.DefaultFrameBytes;
        try
        {
            await topology
                .DeclareAsync(connection, cancellationToken)
                .WaitAsync(connector.Timeout * 2, connector.Clock, cancellationToken);
            var channel = await connection
                .CreateChannelAsync(ChannelOptions, cancellationToken)
                .WaitAsync(connector.Timeout, connector.Clock, cancellationToken);
            BlockedReason = null;
            connection.ConnectionBlockedAsync += (_, blocked) =>
            {
                BlockedReason = blocked.Reason;
                return Task.CompletedTask;
            };
            connection.ConnectionUnblockedAsync += (_, _) =>
            {
                BlockedReason = null;
                return Task.CompletedTask;
            };
            return new Session(connection, channel);
        }
        catch (Exception e)
        {
            connector.Drop(connection);
            if (
                e is TopologyMismatchException
                || (e is OperationCanceledException && cancellationToken.IsCancellationRequested)
            )
                throw;
            throw new RabbitMqUnavailableException($"RabbitMQ cannot be used: {e.Message}", e);
        }
    }

    void DropSession(Session session)
    {
        SizeLimit.UpdateFromCloseReason(session.Channel.CloseReason?.ReplyText);
        if (Interlocked.CompareExchange(ref _session, null, session) == session)
        {
            metrics.RecordDroppedConnection();
            connector.Drop(session.Connection);
        }
    }

    /// <summary>Prevents an abandoned task from raising an unobserved task exception.</summary>
    static void ObserveException(Task task) =>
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
        _connectLock.Dispose();
        return ValueTask.CompletedTask;
    }

    sealed record ConfirmTimeout(string Message, long At);

    sealed record Session(IConnection Connection, IChannel Channel)
    {
        public bool IsOpen => Connection.IsOpen && Channel.IsOpen;
    }
}
