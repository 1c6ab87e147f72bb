using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Benchmarks.Latency;

namespace Pipeline.Benchmarks.Transforms;

/// <summary>
/// A topic with records for <c>examples/python/transforms/backend.py</c>. Each record gives one event. The ids are
/// UUIDs, so that Pipeline keeps them as the peer does.
/// </summary>
sealed class BackendRecords(Servers servers, string topic) : IAsyncDisposable
{
    static readonly DateTime FirstTime = DateTime.UtcNow.AddDays(-1);

    readonly IProducer<byte[], byte[]> _producer = RawProducer.Build(servers.Kafka);
    readonly Random _random = new(1);
    readonly Dictionary<Guid, (int User, double Seconds)> _sent = [];
    long _bytes;

    public string Topic => topic;

    public int Count => _sent.Count;

    public double MeanBytes => (double)_bytes / Count;

    public static async Task<BackendRecords> CreateAsync(Servers servers) =>
        new(servers, await servers.NewTopicAsync("backend"));

    public void Publish(int count)
    {
        for (var i = 0; i < count; i++)
            PublishOne();
        _producer.Flush(TimeSpan.FromMinutes(2));
    }

    /// <summary>Publishes single records at random times.</summary>
    public async Task PublishAsync(int perSecond, TimeSpan duration)
    {
        var started = TimeProvider.System.GetTimestamp();
        foreach (var due in LiveEvents.Arrivals(perSecond, duration))
        {
            if (due - TimeProvider.System.GetElapsedTime(started) is { Ticks: > 0 } wait)
                await Task.Delay(wait);
            PublishOne();
        }
    }

    void PublishOne()
    {
        var (id, user) = (Trace.IdOf(Count, seed: 5), _random.Next(2000));
        var (at, seconds) = (FirstTime.AddMilliseconds(50 * Count), _random.Next(50, 3000) / 100.0);
        var value = Encoding.UTF8.GetBytes(
            $$"""
            {"id":"{{id}}","kind":"box.drawn","at":"{{at:yyyy-MM-ddTHH:mm:ss.fffZ}}",
            "actor":{"id":"user-{{user}}","team":"team-{{user % 40}}"},"dataset":"dataset-{{user % 200}}",
            "item":"frame-{{_random.Next(1_000_000)}}","seconds":{{seconds}},"client":"web/4.{{user % 7}}",
            "x":{{_random.Next(1920)}},"y":{{_random.Next(1080)}}}
            """.ReplaceLineEndings("")
        );
        _sent.Add(id, (user, seconds));
        _bytes += value.Length;
        RawProducer.Produce(_producer, topic, Encoding.UTF8.GetBytes($"{id}"), value, header: null, done: null);
    }

    /// <summary>Throws unless every record has an event with the right duration and key.</summary>
    public void Verify(string eventsTopic)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = servers.Kafka,
            GroupId = eventsTopic,
            EnableAutoCommit = false,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<string, byte[]>(config).Build();
        consumer.Assign(
            Enumerable.Range(0, Servers.Partitions).Select(p => new TopicPartitionOffset(eventsTopic, p, 0))
        );
        for (var missing = _sent.Keys.ToHashSet(); missing.Count > 0; )
        {
            var message = consumer.Consume(TimeSpan.FromSeconds(10))?.Message
                ?? throw new InvalidOperationException($"{missing.Count} events are missing from {eventsTopic}.");
            using var json = JsonDocument.Parse(message.Value);
            var id = json.RootElement.GetProperty("event_id").GetGuid();
            var duration = json.RootElement.GetProperty("data").GetProperty("duration").GetDouble();
            if (message.Key != $"user-{_sent[id].User}" || duration != _sent[id].Seconds * 1000)
                throw new InvalidOperationException($"The event {id} doesn't match its record.");
            missing.Remove(id);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _producer.Dispose();
        await servers.DropTopicAsync(topic);
    }
}
