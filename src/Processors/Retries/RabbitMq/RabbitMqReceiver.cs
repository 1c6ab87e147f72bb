using System.Net.Security;
using System.Security.Authentication;
using MassTransit;
using MassTransit.Configuration;
using MassTransit.RabbitMqTransport;
using Pipeline.Hosting;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <param name="ExchangeType">
/// The type of the exchange that MassTransit declares with the queue's name. It must match if that exchange is part of
/// the topology. Otherwise the exchange is unused.
/// </param>
/// <param name="Prefetch">The number of messages to handle concurrently, or null for the configured value.</param>
/// <param name="IsRenewed">
/// Whether a redelivered message is republished to the end of its queue, which resets its delivery count. Use this for
/// queues that must have no delivery limit, because a RabbitMQ policy can impose one and remove a message after many
/// restarts.
/// </param>
readonly record struct ReceivedQueue(string Name, string ExchangeType, int? Prefetch = null, bool IsRenewed = false);

/// <summary>
/// Consumes a queue with MassTransit, which handles the channel, prefetch, concurrency, acknowledgements and graceful
/// shutdown. Messages are taken from the receive pipe before deserialization, because their bodies are raw records. If
/// the endpoint fails, the bus is recreated, because MassTransit would wait up to 30 s between attempts, and forever
/// after some errors.
/// </summary>
sealed class RabbitMqReceiver(
    RabbitMqConnector connector,
    RabbitMqTopology topology,
    RabbitMqPublisher publisher,
    FailureWork work,
    ILoggerFactory logs
)
{
    static readonly TimeSpan StartWithin = TimeSpan.FromSeconds(15),
        EndWithin = TimeSpan.FromSeconds(5),
        StopMost = TimeSpan.FromMinutes(10),
        Pause = TimeSpan.FromSeconds(1);

    readonly ILogger _log = new RepeatFilterLogger<RabbitMqReceiver>(logs, TimeProvider.System);

    public RabbitMqNames Names => topology.Names;

    /// <summary>
    /// Receives messages until shutdown. Messages in progress may finish until the shutdown times out.
    /// </summary>
    /// <param name="handle">
    /// The message handler, which runs concurrently up to the prefetch count. Its token is cancelled when this process
    /// no longer owns the message.
    /// </param>
    public async Task RunAsync(
        ReceivedQueue source,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken stopping
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, work.Stop.Refusing);
        var stop = ending.Token;
        await topology.Declared.WaitAsync(stop);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await ReceiveAsync(
                    source,
                    source.IsRenewed ? (message, lost) => RenewOrHandleAsync(message, handle, lost) : handle,
                    stop
                );
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                work.Failed(source.Name, e.Message);
                _log.ReceiverWaits(source.Name, e.Message);
                await Task.Delay(Pause, connector.Clock, stop).ContinueWith(_ => { }, TaskScheduler.Default);
            }
        }
    }

    /// <summary>
    /// Republishes a redelivered message, and handles any other. It uses the default exchange, so that other
    /// subscribers get no duplicate. If the publish fails, for example without write permission, the message is handled
    /// directly.
    /// </summary>
    async Task RenewOrHandleAsync(
        Delivery message,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken lost
    )
    {
        // A shutdown waits for the confirmation. Otherwise both the copy and the original would stay in the queue.
        if (!message.IsRepeated || !await TryRenewAsync(message, lost))
            await handle(message, lost);
    }

    async Task<bool> TryRenewAsync(Delivery message, CancellationToken stop)
    {
        try
        {
            await publisher.PublishAsync([new OutgoingMessage("", message.Queue, message.AsNew(), message.Body)], stop);
            return true;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            _log.MessageNotRenewed(message.Queue, e.Message);
            return false;
        }
    }

    async Task ReceiveAsync(
        ReceivedQueue source,
        Func<Delivery, CancellationToken, Task> handle,
        CancellationToken stop
    )
    {
        await DeclareAsync(stop);
        var ended = new EndpointEnd();
        LogContext.ConfigureCurrentLogContext(logs);
        var bus = Bus.Factory.CreateUsingRabbitMq(configure =>
            Configure(configure, source, new RawMessages(source.Name, handle, stop))
        );
        bus.ConnectReceiveEndpointObserver(ended);
        try
        {
            using (var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop))
            {
                deadline.CancelAfter(StartWithin);
                await bus.StartAsync(deadline.Token).WaitAsync(StartWithin * 2, connector.Clock, stop);
            }
            work.Runs(source.Name);
            _log.Receiving(source.Name);
            await ended.Task.WaitAsync(stop);
        }
        finally
        {
            // A shutdown waits for messages in progress. After a connection failure, RabbitMQ requeues them anyway.
            using var end = CancellationTokenSource.CreateLinkedTokenSource(work.Stop.Abandoning);
            if (!stop.IsCancellationRequested)
                end.CancelAfter(EndWithin);
            await StopAsync(bus, ended.Endpoint, end.Token)
                .WaitAsync(
                    stop.IsCancellationRequested ? StopMost : EndWithin * 2,
                    connector.Clock,
                    CancellationToken.None
                );
        }
    }

    /// <summary>
    /// Stops the endpoint and then the bus. Stopping the bus skips an endpoint that has completed, as happens when its
    /// connection is lost. That endpoint would reconnect and compete with its replacement.
    /// </summary>
    static async Task StopAsync(IBusControl bus, IReceiveEndpoint? endpoint, CancellationToken end)
    {
        try
        {
            if (endpoint is not null)
                await endpoint.Stop(end);
        }
        finally
        {
            await bus.StopAsync(end);
        }
    }

    /// <summary>Recreates any deleted exchanges and queues before MassTransit uses them.</summary>
    async Task DeclareAsync(CancellationToken stop)
    {
        var connection = await connector.OpenAsync("topology", stop);
        try
        {
            await topology.DeclareAsync(connection, stop).WaitAsync(StartWithin, connector.Clock, stop);
        }
        finally
        {
            connector.Drop(connection);
        }
    }

    void Configure(IRabbitMqBusFactoryConfigurator bus, ReceivedQueue source, RawMessages messages)
    {
        var options = connector.Options;
        var uri = new Uri(options.Uri);
        var user = uri.UserInfo.Split(':', 2);
        var virtualHost = uri.AbsolutePath.Length > 1 ? Uri.UnescapeDataString(uri.AbsolutePath[1..]) : "/";
        bus.Host(
            uri.Host,
            (ushort)(
                uri.Port > 0 ? uri.Port
                : uri.Scheme == "amqps" ? 5671
                : 5672
            ),
            virtualHost,
            $"pipeline-processors {source.Name}",
            host =>
            {
                host.Username(Uri.UnescapeDataString(user[0]));
                host.Password(user.Length > 1 ? Uri.UnescapeDataString(user[1]) : "");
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
                        ssl.CertificateValidationCallback = options.CertificateCheck();
                    });
            }
        );
        bus.ReceiveEndpoint(source.Name, endpoint =>
        {
            // The queue is already declared and checked. MassTransit would redeclare it with its own arguments.
            endpoint.BindQueue = false;
            endpoint.ConfigureConsumeTopology = false;
            endpoint.ExchangeType = source.ExchangeType;
            endpoint.PrefetchCount = source.Prefetch ?? options.Prefetch;
            endpoint.ConcurrentMessageLimit = source.Prefetch ?? options.Prefetch;
            endpoint.ConfigureReceive(pipe => pipe.AddPipeSpecification(messages));
        });
    }

    /// <summary>Provides a task that fails when the endpoint stops receiving.</summary>
    sealed class EndpointEnd : IReceiveEndpointObserver
    {
        readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => _ended.Task;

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
            _ended.TrySetException(new RabbitMqUnavailableException("the RabbitMQ receiver stopped"));
            return Task.CompletedTask;
        }

        Task IReceiveEndpointObserver.Faulted(ReceiveEndpointFaulted faulted)
        {
            _ended.TrySetException(
                new RabbitMqUnavailableException(
                    faulted.Exception?.Message ?? "the RabbitMQ receiver failed",
                    faulted.Exception
                )
            );
            return Task.CompletedTask;
        }
    }

    /// <summary>Intercepts each message before MassTransit tries to deserialize it.</summary>
    sealed class RawMessages(string queue, Func<Delivery, CancellationToken, Task> handle, CancellationToken stopping)
        : IPipeSpecification<ReceiveContext>,
            IFilter<ReceiveContext>
    {
        public void Apply(IPipeBuilder<ReceiveContext> builder) => builder.AddFilter(this);

        public IEnumerable<ValidationResult> Validate() => [];

        public void Probe(ProbeContext context) => context.CreateFilterScope("raw");

        public async Task Send(ReceiveContext context, IPipe<ReceiveContext> next)
        {
            var message = (RabbitMqReceiveContext)context;
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, context.CancellationToken);
            try
            {
                await handle(
                    new Delivery(queue, message.Properties, context.Body.GetBytes(), ending.Token),
                    context.CancellationToken
                );
            }
            catch when (stopping.IsCancellationRequested)
            {
                // MassTransit is about to cancel the subscription, and doesn't report when it has. Until then, a
                // returned message would come straight back, and every round would count towards its delivery limit.
                await Task.Delay(Pause, context.CancellationToken);
                throw;
            }
        }
    }
}
