using RabbitMQ.Client;

namespace Pipeline.Support;

/// <summary>Queues and exchanges of one test, told apart by their prefix, as an outsider sees them.</summary>
public sealed class RabbitQueues : IAsyncDisposable
{
    readonly string _uri,
        _prefix,
        _consumer;
    readonly List<string> _own = [];
    IConnection? _connection;

    RabbitQueues(string uri, string prefix, string consumer) => (_uri, _prefix, _consumer) = (uri, prefix, consumer);

    int[] DelaysMs { get; init; } = [];

    public string DeadLetters => _prefix + "dead-letters";
    public string Work => $"{_prefix}pipeline.work.{_consumer}";
    public string Alone => Work + ".alone";

    /// <summary>Of requests that take long; only analyses have them.</summary>
    public IReadOnlyList<string> Jobs =>
        _consumer == "analysis"
            ? [.. new[] { "high", "normal", "low" }.Select(p => $"{_prefix}pipeline.jobs.{p}")]
            : [];

    /// <summary>Of the shortest delay.</summary>
    public string Retry => $"{_prefix}pipeline.retry.{DelaysMs[0]}";

    /// <summary>For a host with role failures.</summary>
    public (string Name, string Value)[] Settings =>
        [
            ("Pipeline__RabbitMq__Uri", _uri),
            ("Pipeline__RabbitMq__Prefix", _prefix),
            .. DelaysMs.Select(
                (ms, i) => ($"Pipeline__RabbitMq__RetryDelays__{i}", $"{TimeSpan.FromMilliseconds(ms)}")
            ),
        ];

    /// <param name="own">A server of the test; else the run's.</param>
    /// <param name="consumer">Whose retries they are.</param>
    public static RabbitQueues Create(OwnRabbit? own = null, string consumer = "failing", int firstDelayMs = 100) =>
        new(own?.Uri ?? TestServers.RabbitMq, $"t{Guid.NewGuid():N}"[..12] + ".", consumer)
        {
            DelaysMs = [.. Enumerable.Range(0, 4).Select(i => firstDelayMs + (100 * i))],
        };

    /// <summary>On a channel of its own, which the server may close.</summary>
    public async Task DoAsync(Func<IChannel, Task> act)
    {
        if (_connection is not { IsOpen: true })
            _connection = await new ConnectionFactory
            {
                Uri = new Uri(_uri),
                AutomaticRecoveryEnabled = false,
            }.CreateConnectionAsync();
        await using var channel = await _connection.CreateChannelAsync();
        await act(channel);
    }

    public async Task<long> CountAsync(string queue)
    {
        var count = 0L;
        await DoAsync(async c => count = (await c.QueueDeclarePassiveAsync(queue)).MessageCount);
        return count;
    }

    /// <summary>
    /// Waits until nothing waits anywhere, on two looks that are further apart than the longest delay.
    /// </summary>
    /// <param name="look">Called at each look, as to start again what has ended.</param>
    public async Task EmptyAsync(Action? look = null)
    {
        string[] queues =
        [
            DeadLetters,
            Work,
            Alone,
            .. Jobs,
            .. DelaysMs.Select(ms => $"{_prefix}pipeline.retry.{ms}"),
        ];
        var looks = 0;
        await Until.DoneAsync(
            "every queue is empty",
            async () =>
            {
                look?.Invoke();
                var waiting = new List<string>();
                foreach (var queue in queues)
                    if (await CountAsync(queue) is > 0 and var n)
                        waiting.Add($"{queue}: {n}");
                looks = waiting.Count == 0 ? looks + 1 : 0;
                return string.Join(", ", waiting);
            },
            waiting => waiting.Length == 0 && looks > 10
        );
    }

    /// <summary>A queue as another system would bind it, with every dead letter from now on.</summary>
    public async Task<string> WatchAsync()
    {
        var name = _prefix + "watch";
        await DoAsync(async c =>
        {
            await c.ExchangeDeclareAsync(DeadLetters, ExchangeType.Topic, durable: true);
            await c.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false);
            await c.QueueBindAsync(name, DeadLetters, "#");
        });
        _own.Add(name);
        return name;
    }

    /// <summary>Identities (message ids) of everything in the queue, in its order.</summary>
    public async Task<List<string>> TakeAllAsync(string queue)
    {
        var ids = new List<string>();
        await DoAsync(async c =>
        {
            while (await c.BasicGetAsync(queue, autoAck: true) is { } message)
                ids.Add(message.BasicProperties.MessageId ?? "");
        });
        return ids;
    }

    public async ValueTask DisposeAsync()
    {
        await DoAsync(async c =>
        {
            string[] queues =
            [
                DeadLetters,
                Work,
                Alone,
                .. Jobs,
                .. DelaysMs.Select(ms => $"{_prefix}pipeline.retry.{ms}"),
                .. _own,
            ];
            foreach (var queue in queues)
                await c.QueueDeleteAsync(queue);
            foreach (var exchange in (string[])[_prefix + "pipeline.work", _prefix + "pipeline.jobs", .. queues])
                await c.ExchangeDeleteAsync(exchange);
        });
        await _connection!.DisposeAsync();
    }
}
