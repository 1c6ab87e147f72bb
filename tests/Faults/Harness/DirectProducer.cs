using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>
/// A back end that publishes directly to the topic at a steady rate. A few records are duplicates, and a few are
/// invalid.
/// </summary>
sealed class DirectProducer : IDisposable
{
    static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(100);

    readonly IProducer<byte[], byte[]> _producer;
    readonly string _topic;
    readonly Ledger _ledger;
    readonly LoadShape _shape;
    readonly Random _random;
    readonly Traffic _traffic;

    public DirectProducer(string servers, string topic, Ledger ledger, LoadShape shape, Random random)
    {
        (_topic, _ledger, _shape, _random, _traffic) = (topic, ledger, shape, random, new Traffic(random, shape));
        var settings = TestTopic.ProducerSettings(servers);
        settings.MessageTimeoutMs = 20_000;
        _producer = new ProducerBuilder<byte[], byte[]>(settings)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Slice);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
                for (var left = _shape.DirectPerSecond * Slice.TotalSeconds; left > 0; left--)
                {
                    var e = _traffic.Next(named: true, _shape.InvalidShare);
                    Send(e);
                    if (_random.NextDouble() < _shape.DuplicateShare)
                        Send(e);
                }
        }
        catch (OperationCanceledException)
        {
            // The load was stopped.
        }
    }

    public void Send(SentEvent e, string? topic = null)
    {
        try
        {
            _producer.Produce(
                topic ?? _topic,
                new Message<byte[], byte[]> { Key = System.Text.Encoding.UTF8.GetBytes(e.User), Value = e.Bytes },
                report =>
                    _ledger.Write(
                        e.Mark,
                        Acknowledgement.ErrorOf(report).IsError ? SendOutcome.Unknown : SendOutcome.Accepted
                    )
            );
        }
        catch (ProduceException<byte[], byte[]>)
        {
            _ledger.Write(e.Mark, SendOutcome.Unknown);
        }
    }

    public Task SettleAsync() => Task.Run(() => _producer.Flush(FaultRun.Deadline));

    public void Dispose() => _producer.Dispose();
}
