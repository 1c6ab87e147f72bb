using System.Collections.Concurrent;
using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>A record in a back end's own format. Each mark identifies one of its events.</summary>
/// <param name="Number">Makes the record's bytes unique.</param>
/// <param name="Seconds">How long the transform takes for it.</param>
sealed record ForeignRecord(int Number, string Kind, string Who, Guid[] Marks, double Seconds = 0)
{
    public const string WithoutId = "without_id",
        WithTextId = "with_text_id",
        List = "list",
        LeftOut = "left_out",
        Raises = "raises";

    public string ToJson() => JsonSerializer.Serialize(this);

    /// <summary>Returns the transform's file. Each version gives the same events with other content.</summary>
    public static string Transform(int version) =>
        $$"""
            import time

            DATA = {"type": "create", "annotationType": "box", "success": True, "duration": 50, "version": {{version}} }

            def transform(record):
                time.sleep(record["Seconds"])
                kind = record["Kind"]
                if kind == "{{Raises}}":
                    raise ValueError("unknown kind")
                events = [
                    {
                        "event_type": "annotation",
                        "timestamp": "2024-05-01T08:00:00Z",
                        "user_id": record["Who"],
                        "project_id": kind,
                        "data": {**DATA, "mark": mark},
                    }
                    for mark in record["Marks"]
                ]
                if kind == "{{WithTextId}}":
                    events[0]["event_id"] = "order-" + record["Marks"][0]
                return None if kind == "{{LeftOut}}" else events if kind == "{{List}}" else events[0]
            """;
}

/// <summary>
/// A back end that publishes 100 records a second to its own topic. Its producer is idempotent and never gives up, so
/// the topic has each record once, even after an outage.
/// </summary>
sealed class ForeignTopic(TestTopic topic, Random random) : IAsyncDisposable
{
    readonly IProducer<byte[], byte[]> _producer = new ProducerBuilder<byte[], byte[]>(
        new ProducerConfig(TestTopic.ProducerSettings(topic.Servers)) { MessageTimeoutMs = 0 }
    )
        .SetLogHandler((_, _) => { })
        .SetErrorHandler((_, _) => { })
        .Build();
    readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(100));
    readonly ConcurrentQueue<ForeignRecord> _acknowledged = new();
    Task _feeding = Task.CompletedTask;
    int _sent;

    public TestTopic Topic => topic;

    public void Start() => _feeding = FeedAsync();

    /// <summary>Stops publishing, and returns all records of the topic.</summary>
    public async Task<List<ForeignRecord>> StopAsync()
    {
        _timer.Dispose();
        await _feeding;
        await Task.Run(() => _producer.Flush(FaultRun.Deadline));
        Assert.Equal(_sent, _acknowledged.Count);
        return [.. _acknowledged];
    }

    /// <summary>Publishes a record that keeps a Python worker busy.</summary>
    public void SendSlow(double seconds) => Send(ForeignRecord.WithoutId, [Guid.NewGuid()], seconds);

    async Task FeedAsync()
    {
        while (await _timer.WaitForNextTickAsync())
            for (var i = 0; i < 10; i++)
            {
                var (kind, events) = random.Next(100) switch
                {
                    < 40 => (ForeignRecord.WithoutId, 1),
                    < 65 => (ForeignRecord.WithTextId, 1),
                    < 85 => (ForeignRecord.List, random.Next(2, 5)),
                    < 97 => (ForeignRecord.LeftOut, 1),
                    _ => (ForeignRecord.Raises, 1),
                };
                Guid[] marks = [.. Enumerable.Range(0, events).Select(_ => Guid.NewGuid())];
                Send(kind, marks);
                // A second record with the same id is a duplicate.
                if (kind == ForeignRecord.WithTextId && random.Next(10) == 0)
                    Send(kind, marks);
            }
    }

    void Send(string kind, Guid[] marks, double seconds = 0)
    {
        var record = new ForeignRecord(
            Interlocked.Increment(ref _sent),
            kind,
            $"mapped-{marks[0].ToByteArray()[0] % 20}",
            marks,
            seconds
        );
        _producer.Produce(
            new TopicPartition(topic.Name, record.Number % topic.Partitions),
            new() { Value = System.Text.Encoding.UTF8.GetBytes(record.ToJson()) },
            report =>
            {
                if (!Acknowledgement.ErrorOf(report).IsError)
                    _acknowledged.Enqueue(record);
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await Task.WhenAny(_feeding);
        _producer.Dispose();
        await topic.DisposeAsync();
    }
}
