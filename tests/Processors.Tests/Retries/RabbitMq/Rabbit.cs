using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Health;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Support;
using RabbitMQ.Client;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

/// <summary>
/// The exchanges and queues of one test, with a separate connection to inspect them. They have a unique prefix and are
/// deleted after the test.
/// </summary>
sealed class Rabbit : IAsyncDisposable
{
    static readonly ServiceProvider Services = new ServiceCollection().AddMetrics().BuildServiceProvider();

    readonly IConnection _connection;
    readonly string[] _consumers;
    readonly List<RabbitMqPublisher> _publishers = [];

    Rabbit(RabbitMqOptions options, IConnection connection, string[] consumers)
    {
        (Options, _connection, _consumers) = (options, connection, consumers);
        Topology = new RabbitMqTopology(options, consumers.Select(c => new RetryQueueRegistration(c)), []);
        Connector = new RabbitMqConnector(options, TimeProvider.System);
    }

    public RabbitMqOptions Options { get; }
    public RabbitMqTopology Topology { get; }
    public RabbitMqConnector Connector { get; }
    public RabbitMqNames Names => Topology.Names;
    public RetryMetrics Metrics { get; } = new(Services.GetRequiredService<IMeterFactory>());

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Task<Rabbit> StartAsync(params string[] consumers) => StartOnAsync(TestServers.RabbitMq, consumers);

    /// <param name="uri">A server to use instead of the shared one.</param>
    public static async Task<Rabbit> StartOnAsync(string uri, params string[] consumers)
    {
        var options = new RabbitMqOptions
        {
            Uri = uri,
            Prefix = $"t{Guid.NewGuid():N}"[..12] + ".",
            RetryDelays = [TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300)],
            PublishTimeout = TimeSpan.FromSeconds(30),
        };
        var connection = await new ConnectionFactory { Uri = new Uri(options.Uri) }.CreateConnectionAsync(Cancellation);
        return new Rabbit(options, connection, consumers);
    }

    public RabbitMqPublisher Publisher(RabbitMqConnector? connector = null, Action<PublishFailpoint>? armed = null)
    {
        var publisher = new RabbitMqPublisher(
            connector ?? Connector,
            Topology,
            TestBreaker.New(Dependencies.RabbitMq),
            Metrics,
            new CallbackFailpoints<PublishFailpoint>(armed)
        );
        _publishers.Add(publisher);
        return publisher;
    }

    public async Task DeclareAsync() => await Topology.DeclareAsync(_connection, Cancellation);

    /// <summary>
    /// Runs the action on its own channel, which the server may close. Publishes wait for confirmation, because a
    /// quorum queue can lose in-flight messages when the channel closes (rabbitmq/ra, issue 393).
    /// </summary>
    public async Task DoAsync(Func<IChannel, Task> act)
    {
        await using var channel = await _connection.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true),
            Cancellation
        );
        await act(channel);
    }

    public async Task<BasicGetResult?> GetAsync(string queue)
    {
        await using var channel = await _connection.CreateChannelAsync(cancellationToken: Cancellation);
        return await channel.BasicGetAsync(queue, autoAck: true, Cancellation);
    }

    public async Task<uint> CountAsync(string queue)
    {
        await using var channel = await _connection.CreateChannelAsync(cancellationToken: Cancellation);
        return (await channel.QueueDeclarePassiveAsync(queue, Cancellation)).MessageCount;
    }

    public async Task<uint> ConsumersAsync(string queue)
    {
        await using var channel = await _connection.CreateChannelAsync(cancellationToken: Cancellation);
        return (await channel.QueueDeclarePassiveAsync(queue, Cancellation)).ConsumerCount;
    }

    /// <summary>Waits for the message count, which lags slightly in quorum queues.</summary>
    public Task WaitForCountAsync(string queue, uint messages) =>
        Until.TrueAsync(
            $"{queue} holds {messages}",
            TimeSpan.FromSeconds(30),
            () => CountAsync(queue),
            n => n == messages
        );

    public async Task<BasicGetResult> TakeAsync(string queue) =>
        (
            await Until.TrueAsync(
                $"{queue} delivers a message",
                TimeSpan.FromSeconds(30),
                () => GetAsync(queue),
                m => m is not null
            )
        )!;

    public async ValueTask DisposeAsync()
    {
        foreach (var publisher in _publishers)
            await publisher.DisposeAsync();
        await using (var channel = await _connection.CreateChannelAsync())
        {
            string[] queues =
            [
                Names.DeadLetters,
                .. Options.Delays.Select(Names.RetryQueue),
                .. _consumers.Select(Names.WorkQueue),
                .. _consumers.Select(Names.IsolationQueue),
            ];
            foreach (var queue in queues)
                await channel.QueueDeleteAsync(queue);
            foreach (var exchange in (string[])[Names.WorkExchange, .. queues])
                await channel.ExchangeDeleteAsync(exchange);
        }
        await _connection.DisposeAsync();
    }
}
