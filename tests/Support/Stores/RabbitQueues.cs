using RabbitMQ.Client;

namespace Pipeline.Support;

/// <summary>
/// One test's queues and exchanges, identified by their prefix and accessed as an external client would.
/// </summary>
public sealed class RabbitQueues : IAsyncDisposable
{
    readonly string _uri,
        _prefix,
        _consumer;
    readonly List<string> _extraQueues = [];
    IConnection? _connection;

    RabbitQueues(string uri, string prefix, string consumer) => (_uri, _prefix, _consumer) = (uri, prefix, consumer);

    int[] DelaysMs { get; init; } = [];

    public string DeadLetters => _prefix + "dead-letters";
    public string Work => $"{_prefix}pipeline.work.{_consumer}";
    public string Alone => Work + ".alone";

    /// <summary>The queues of long jobs. Only the analysis consumer has them.</summary>
    public IReadOnlyList<string> Jobs =>
        _consumer == "analysis"
            ? [.. new[] { "high", "normal", "low" }.Select(p => $"{_prefix}pipeline.jobs.{p}")]
            : [];

    /// <summary>The retry queue with the shortest delay.</summary>
    public string Retry => $"{_prefix}pipeline.retry.{DelaysMs[0]}";

    /// <summary>The settings for a host with the role <c>failures</c>.</summary>
    public (string Name, string Value)[] Settings =>
        [
            ("Pipeline__RabbitMq__Uri", _uri),
            ("Pipeline__RabbitMq__Prefix", _prefix),
            .. DelaysMs.Select(
                (ms, i) => ($"Pipeline__RabbitMq__RetryDelays__{i}", $"{TimeSpan.FromMilliseconds(ms)}")
            ),
        ];

    /// <param name="own">A server that the test owns. The default is the shared one.</param>
    /// <param name="consumer">The consumer whose retries the queues carry.</param>
    public static RabbitQueues Create(OwnRabbit? own = null, string consumer = "failing", int firstDelayMs = 100) =>
        new(own?.Uri ?? TestServers.RabbitMq, $"t{Guid.NewGuid():N}"[..12] + ".", consumer)
        {
            DelaysMs = [.. Enumerable.Range(0, 4).Select(i => firstDelayMs + (100 * i))],
        };

    /// <summary>Runs the action on a new channel, because the server may close it.</summary>
    public async Task WithChannelAsync(Func<IChannel, Task> action)
    {
        if (_connection is not { IsOpen: true })
            _connection = await new ConnectionFactory
            {
                Uri = new Uri(_uri),
                AutomaticRecoveryEnabled = false,
            }.CreateConnectionAsync();
        await using var channel = await _connection.CreateChannelAsync();
        await action(channel);
    }

    public async Task<long> CountAsync(string queue)
    {
        var count = 0L;
        await WithChannelAsync(async c => count = (await c.QueueDeclarePassiveAsync(queue)).MessageCount);
        return count;
    }

    /// <summary>
    /// Waits until all queues are empty on more than ten consecutive polls, which take longer than the longest default
    /// delay.
    /// </summary>
    /// <param name="onPoll">Called on each poll, for example to restart a process that has exited.</param>
    public async Task WaitUntilEmptyAsync(Action? onPoll = null)
    {
        string[] queues =
        [
            DeadLetters,
            Work,
            Alone,
            .. Jobs,
            .. DelaysMs.Select(ms => $"{_prefix}pipeline.retry.{ms}"),
        ];
        var emptyPolls = 0;
        await Until.DoneAsync(
            "every queue is empty",
            async () =>
            {
                onPoll?.Invoke();
                var waiting = new List<string>();
                foreach (var queue in queues)
                    if (await CountAsync(queue) is > 0 and var n)
                        waiting.Add($"{queue}: {n}");
                emptyPolls = waiting.Count == 0 ? emptyPolls + 1 : 0;
                return string.Join(", ", waiting);
            },
            waiting => waiting.Length == 0 && emptyPolls > 10
        );
    }

    /// <summary>Binds a queue that receives every dead letter from now on, as an external system would.</summary>
    public async Task<string> SubscribeToDeadLettersAsync()
    {
        var name = _prefix + "watch";
        await WithChannelAsync(async c =>
        {
            await c.ExchangeDeclareAsync(DeadLetters, ExchangeType.Topic, durable: true);
            await c.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false);
            await c.QueueBindAsync(name, DeadLetters, "#");
        });
        _extraQueues.Add(name);
        return name;
    }

    /// <summary>Removes all messages from the queue, and returns their ids in order.</summary>
    public async Task<List<string>> TakeAllAsync(string queue)
    {
        var ids = new List<string>();
        await WithChannelAsync(async c =>
        {
            while (await c.BasicGetAsync(queue, autoAck: true) is { } message)
                ids.Add(message.BasicProperties.MessageId ?? "");
        });
        return ids;
    }

    public async ValueTask DisposeAsync()
    {
        await WithChannelAsync(async c =>
        {
            string[] queues =
            [
                DeadLetters,
                Work,
                Alone,
                .. Jobs,
                .. DelaysMs.Select(ms => $"{_prefix}pipeline.retry.{ms}"),
                .. _extraQueues,
            ];
            foreach (var queue in queues)
                await c.QueueDeleteAsync(queue);
            foreach (var exchange in (string[])[_prefix + "pipeline.work", _prefix + "pipeline.jobs", .. queues])
                await c.ExchangeDeleteAsync(exchange);
        });
        await _connection!.DisposeAsync();
    }
}
