using System.Net.Security;
using System.Security.Authentication;
using MassTransit;
using MassTransit.Configuration;
using MassTransit.RabbitMqTransport;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <param name="ExchangeType">
/// The type of the exchange that MassTransit declares with the queue's name. If <see cref="RabbitMqTopology"/> declares
/// the same exchange, both must use the same type. If not, the exchange is unused.
/// </param>
/// <param name="Prefetch">The number of messages to handle concurrently, or null for the configured value.</param>
/// <param name="RepublishesRedeliveries">
/// Whether a redelivered message is republished to the end of its queue, which resets its delivery count. Use this for
/// queues that must have no delivery limit, because a RabbitMQ policy can impose one and remove a message after many
/// restarts.
/// </param>
readonly record struct QueueSubscription(
    string Name,
    string ExchangeType,
    int? Prefetch = null,
    bool RepublishesRedeliveries = false
);

/// <summary>
/// Consumes a queue with MassTransit, which handles the channel, prefetch, concurrency, acknowledgements and graceful
/// shutdown. Messages are taken from the receive pipe before deserialization, because their bodies are raw records. If
/// the endpoint fails, the bus is recreated, because MassTransit would wait up to 30 s between attempts, and forever
/// after some errors.
/// </summary>
/// <remarks>
/// Each consumed queue has its own connection, so a server that blocks publishers still delivers messages. MassTransit
/// never moves a message to a <c>_skipped</c> or <c>_error</c> queue. The bus is created with <c>Bus.Factory</c>, which
/// avoids the usage telemetry that comes with <c>AddMassTransit</c>.
/// </remarks>
sealed class RabbitMqReceiver(
    RabbitMqConnector connector,
    RabbitMqTopology topology,
    RabbitMqPublisher publisher,
    FailureWorkerSupervisor supervisor,
    ILoggerFactory loggerFactory
)
{
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(15),
        StopAfterFailureTimeout = TimeSpan.FromSeconds(5),
        MaxShutdownWait = TimeSpan.FromMinutes(10),
        RetryDelay = TimeSpan.FromSeconds(1);

    readonly ILogger _log = new RepeatFilterLogger<RabbitMqReceiver>(loggerFactory, TimeProvider.System);

    public RabbitMqNames Names => topology.Names;

    /// <summary>Receives messages until shutdown. Running handlers may finish until the shutdown times out.</summary>
    /// <param name="handle">
    /// The message handler, which runs concurrently up to the prefetch count. Its token is cancelled when this process
    /// no longer owns the message.
    /// </param>
    public async Task RunAsync(
        QueueSubscription subscription,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken stopping
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopping, supervisor.Shutdown.Refusing);
        var cancellationToken = linked.Token;
        await topology.Declared.WaitAsync(cancellationToken);
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await ReceiveAsync(
                    subscription,
                    subscription.RepublishesRedeliveries
                        ? (message, ownershipLost) => RepublishOrHandleAsync(message, handle, ownershipLost)
                        : handle,
                    cancellationToken
                );
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                supervisor.MarkFailed(subscription.Name, e.Message);
                _log.ReceiverInterrupted(subscription.Name, e.Message);
                await Task.Delay(RetryDelay, connector.Clock, cancellationToken)
                    .ContinueWith(_ => { }, TaskScheduler.Default);
            }
        }
    }

    /// <summary>
    /// Republishes the message if it was redelivered, and otherwise handles it. The copy goes through the default
    /// exchange, so that other subscribers get no duplicate. If the publish fails, for example without write
    /// permission, the message is handled directly.
    /// </summary>
    async Task RepublishOrHandleAsync(
        Delivery message,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken ownershipLost
    )
    {
        // Wait for the confirm even during a shutdown. Otherwise both the copy and the original would stay queued.
        if (!message.IsRedelivered || !await TryRepublishAsync(message, ownershipLost))
            await handle(message, ownershipLost);
    }

    async Task<bool> TryRepublishAsync(Delivery message, CancellationToken cancellationToken)
    {
        try
        {
            await publisher.PublishAsync(
                [new OutgoingMessage("", message.Queue, message.CopyPropertiesForRepublish(), message.Body)],
                cancellationToken
            );
            return true;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _log.MessageNotRepublished(message.Queue, e.Message);
            return false;
        }
    }

    async Task ReceiveAsync(
        QueueSubscription subscription,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken cancellationToken
    )
    {
        await DeclareAsync(cancellationToken);
        var observer = new EndpointStopObserver();
        LogContext.ConfigureCurrentLogContext(loggerFactory);
        var bus = Bus.Factory.CreateUsingRabbitMq(configure =>
            Configure(configure, subscription, new RawMessageFilter(subscription.Name, handle, cancellationToken))
        );
        bus.ConnectReceiveEndpointObserver(observer);
        try
        {
            using (var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken))
            {
                deadline.CancelAfter(StartTimeout);
                await bus.StartAsync(deadline.Token).WaitAsync(StartTimeout * 2, connector.Clock, cancellationToken);
            }
            supervisor.MarkRunning(subscription.Name);
            _log.Receiving(subscription.Name);
            await observer.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            // A shutdown waits for messages in progress. After a connection failure, RabbitMQ requeues them anyway.
            using var stopDeadline = CancellationTokenSource.CreateLinkedTokenSource(supervisor.Shutdown.Abandoning);
            if (!cancellationToken.IsCancellationRequested)
                stopDeadline.CancelAfter(StopAfterFailureTimeout);
            await StopAsync(bus, observer.Endpoint, stopDeadline.Token)
                .WaitAsync(
                    cancellationToken.IsCancellationRequested ? MaxShutdownWait : StopAfterFailureTimeout * 2,
                    connector.Clock,
                    CancellationToken.None
                );
        }
    }

    /// <summary>
    /// Stops the endpoint and then the bus. Stopping the bus skips an endpoint that has completed, as happens when its
    /// connection is lost. That endpoint would reconnect and compete with its replacement.
    /// </summary>
    static async Task StopAsync(IBusControl bus, IReceiveEndpoint? endpoint, CancellationToken cancellationToken)
    {
        try
        {
            if (endpoint is not null)
                await endpoint.Stop(cancellationToken);
        }
        finally
        {
            await bus.StopAsync(cancellationToken);
        }
    }

    /// <summary>Recreates any deleted exchanges and queues before MassTransit uses them.</summary>
    async Task DeclareAsync(CancellationToken cancellationToken)
    {
        var connection = await connector.OpenAsync("topology", cancellationToken);
        try
        {
            await topology
                .DeclareAsync(connection, cancellationToken)
                .WaitAsync(StartTimeout, connector.Clock, cancellationToken);
        }
        finally
        {
            connector.Drop(connection);
        }
    }

    void Configure(IRabbitMqBusFactoryConfigurator bus, QueueSubscription subscription, RawMessageFilter filter)
    {
        var options = connector.Options;
        var uri = new Uri(options.Uri);
        var credentials = uri.UserInfo.Split(':', 2);
        var virtualHost = uri.AbsolutePath.Length > 1 ? Uri.UnescapeDataString(uri.AbsolutePath[1..]) : "/";
        bus.Host(
            uri.Host,
            (ushort)(
                uri.Port > 0 ? uri.Port
                : uri.Scheme == "amqps" ? 5671
                : 5672
            ),
            virtualHost,
            $"pipeline-processors {subscription.Name}",
            host =>
            {
                host.Username(Uri.UnescapeDataString(credentials[0]));
                host.Password(credentials.Length > 1 ? Uri.UnescapeDataString(credentials[1]) : "");
                host.Heartbeat(TimeSpan.FromSeconds(10));
                host.RequestedConnectionTimeout(options.PublishTimeout);
                host.ContinuationTimeout(options.PublishTimeout);
                if (uri.Scheme == "amqps")
                    host.UseSsl(ssl =>
                    {
                        ssl.ServerName = uri.Host;
                        // By default, MassTransit uses TLS 1.0 and accepts certificates from any issuer.
                        ssl.Protocol = SslProtocols.None;
                        ssl.EnforcePolicyErrors(SslPolicyErrors.RemoteCertificateChainErrors);
                        ssl.CertificateValidationCallback = options.CreateCertificateValidator();
                    });
            }
        );
        bus.ReceiveEndpoint(subscription.Name, endpoint =>
        {
            // The queue is already declared and checked. MassTransit would redeclare it with its own arguments.
            endpoint.BindQueue = false;
            endpoint.ConfigureConsumeTopology = false;
            endpoint.ExchangeType = subscription.ExchangeType;
            endpoint.PrefetchCount = subscription.Prefetch ?? options.Prefetch;
            endpoint.ConcurrentMessageLimit = subscription.Prefetch ?? options.Prefetch;
            endpoint.ConfigureReceive(pipe => pipe.AddPipeSpecification(filter));
        });
    }

    /// <summary>Provides a task that fails when the endpoint stops receiving.</summary>
    sealed class EndpointStopObserver : IReceiveEndpointObserver
    {
        readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => _stopped.Task;

        /// <summary>Null until the endpoint is ready.</summary>
        public IReceiveEndpoint? Endpoint { get; private set; }

        Task IReceiveEndpointObserver.Ready(ReceiveEndpointReady ready)
        {
            Endpoint = ready.ReceiveEndpoint;
            return Task.CompletedTask;
        }

        Task IReceiveEndpointObserver.Stopping(ReceiveEndpointStopping stopping) => Task.CompletedTask;

        Task IReceiveEndpointObserver.Completed(ReceiveEndpointCompleted completed)
        {
            _stopped.TrySetException(new RabbitMqUnavailableException("the RabbitMQ receiver stopped"));
            return Task.CompletedTask;
        }

        Task IReceiveEndpointObserver.Faulted(ReceiveEndpointFaulted faulted)
        {
            _stopped.TrySetException(
                new RabbitMqUnavailableException(
                    faulted.Exception?.Message ?? "the RabbitMQ receiver failed",
                    faulted.Exception
                )
            );
            return Task.CompletedTask;
        }
    }

    /// <summary>Intercepts each message before MassTransit tries to deserialize it.</summary>
    sealed class RawMessageFilter(
        string queue,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken stopping
    ) : IPipeSpecification<ReceiveContext>, IFilter<ReceiveContext>
    {
        public void Apply(IPipeBuilder<ReceiveContext> builder) => builder.AddFilter(this);

        public IEnumerable<ValidationResult> Validate() => [];

        public void Probe(ProbeContext context) => context.CreateFilterScope("raw");

        public async Task Send(ReceiveContext context, IPipe<ReceiveContext> next)
        {
            var message = (RabbitMqReceiveContext)context;
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopping, context.CancellationToken);
            try
            {
                await handle(
                    new Delivery(queue, message.Properties, context.Body.GetBytes(), linked.Token),
                    context.CancellationToken
                );
            }
            catch when (stopping.IsCancellationRequested)
            {
                // Delay the requeue until MassTransit has cancelled the subscription, which it doesn't signal.
                // Otherwise the message would come straight back, and each round would count towards its delivery
                // limit.
                await Task.Delay(RetryDelay, context.CancellationToken);
                throw;
            }
        }
    }
}
