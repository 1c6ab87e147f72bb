using Pipeline.Contracts.Tls;
using RabbitMQ.Client;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>Opens RabbitMQ connections, and closes them without waiting for an unresponsive server.</summary>
sealed class RabbitMqConnector(RabbitMqOptions options, TimeProvider clock)
{
    static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10),
        AbortTimeout = TimeSpan.FromSeconds(5);

    public RabbitMqOptions Options => options;

    public TimeProvider Clock => clock;

    /// <summary>The timeout for publisher confirms and other requests.</summary>
    public TimeSpan Timeout => options.PublishTimeout;

    /// <exception cref="RabbitMqUnavailableException">The connection attempt failed or timed out.</exception>
    public async Task<IConnection> OpenAsync(string purpose, CancellationToken cancellationToken)
    {
        var opening = ConnectAsync(purpose);
        try
        {
            return await opening.WaitAsync(options.PublishTimeout, clock, cancellationToken);
        }
        catch (Exception e)
        {
            // Close the connection if the abandoned attempt still succeeds, or heartbeats would keep it open forever.
            _ = DropWhenOpenedAsync(opening);
            if (e is OperationCanceledException && cancellationToken.IsCancellationRequested)
                throw;
            throw new RabbitMqUnavailableException($"RabbitMQ cannot be reached: {Reason.Of(GetInnermost(e))}", e);
        }
    }

    async Task<IConnection> ConnectAsync(string purpose)
    {
        var factory = new ConnectionFactory
        {
            Uri = new Uri(options.Uri),
            ClientProvidedName = $"pipeline-processors {purpose}",
            // Pipeline reconnects and redeclares the topology itself, because automatic recovery reuses channels whose
            // publisher confirms were lost.
            AutomaticRecoveryEnabled = false,
            TopologyRecoveryEnabled = false,
            RequestedHeartbeat = HeartbeatInterval,
            RequestedConnectionTimeout = options.PublishTimeout,
            ContinuationTimeout = options.PublishTimeout,
        };
        factory.Ssl.CertificateValidationCallback = options.CreateCertificateValidator();
        return await factory.CreateConnectionAsync(CancellationToken.None);
    }

    /// <summary>
    /// Aborts the connection in the background, because a hung client also hangs while closing. RabbitMQ.Client 7.1 can
    /// hang after a server restart.
    /// </summary>
    public void Drop(IConnection connection) => _ = AbortAsync(connection);

    async Task AbortAsync(IConnection connection)
    {
        try
        {
            await connection.AbortAsync(AbortTimeout).WaitAsync(AbortTimeout * 2, clock);
            await connection.DisposeAsync().AsTask().WaitAsync(AbortTimeout, clock);
        }
        catch (Exception)
        {
            // The connection is no longer used, and the server closes it when its heartbeats stop.
        }
    }

    async Task DropWhenOpenedAsync(Task<IConnection> opening)
    {
        try
        {
            Drop(await opening);
        }
        catch (Exception)
        {
            // OpenAsync has already reported the failure to its caller.
        }
    }

    static Exception GetInnermost(Exception e) => e.InnerException is { } inner ? GetInnermost(inner) : e;
}
