using System.Collections.Concurrent;
using System.Text;
using Confluent.Kafka;
using Pipeline.Faults.Harness;
using Pipeline.Hosting.Kafka;
using Pipeline.Support;

namespace Pipeline.Faults.Requests;

/// <summary>
/// A back end that publishes jobs directly to the topic. Some are sent twice, and some reuse the id of a job that the
/// broker has acknowledged.
/// </summary>
sealed class DirectRequests : IDisposable
{
    static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(100);

    readonly IProducer<byte[], byte[]> _producer;
    readonly string _topic;
    readonly RequestLedger _ledger;
    readonly RequestShape _shape;
    readonly Random _random;
    readonly RequestTraffic _traffic;
    readonly ConcurrentQueue<SentJob> _accepted = new();

    public DirectRequests(string servers, string topic, RequestLedger ledger, RequestShape shape, Random random)
    {
        (_topic, _ledger, _shape, _random, _traffic) = (
            topic,
            ledger,
            shape,
            random,
            new RequestTraffic(random, shape)
        );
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
        var due = 0.0;
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
                for (due += _shape.DirectPerSecond * Slice.TotalSeconds; due >= 1; due--)
                    SendOne();
        }
        catch (OperationCanceledException)
        {
            // The load was stopped.
        }
    }

    /// <summary>Sends a burst of jobs in addition to the steady rate.</summary>
    public void SendMany(int count)
    {
        for (var i = 0; i < count; i++)
            lock (_traffic)
                Send(_ledger.Register(_traffic.Next(byHttp: false)));
    }

    void SendOne()
    {
        lock (_traffic)
        {
            var job = _ledger.Register(_traffic.Next(byHttp: false));
            Send(job);
            if (_random.NextDouble() < _shape.DuplicateShare)
                Send(job);
            // This record follows the first in its partition, because the first was acknowledged and has the same key.
            if (_accepted.TryDequeue(out var first) && _random.NextDouble() < _shape.ConflictShare)
                Send(_ledger.Register(_traffic.Conflicting(first, byHttp: false)));
        }
    }

    void Send(SentJob job)
    {
        try
        {
            _producer.Produce(
                _topic,
                new Message<byte[], byte[]> { Key = Encoding.UTF8.GetBytes(job.Id), Value = job.Bytes },
                report =>
                {
                    var isDelivered = !Acknowledgement.ErrorOf(report).IsError;
                    _ledger.Attempts.Write(job.Mark, isDelivered ? SendOutcome.Accepted : SendOutcome.Unknown);
                    if (isDelivered && job.Expected.End != ExpectedEnd.Conflict)
                        _accepted.Enqueue(job);
                }
            );
        }
        catch (ProduceException<byte[], byte[]>)
        {
            _ledger.Attempts.Write(job.Mark, SendOutcome.Unknown);
        }
    }

    public Task SettleAsync() => Task.Run(() => _producer.Flush(FaultRun.Deadline));

    public void Dispose() => _producer.Dispose();
}
