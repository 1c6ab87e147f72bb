using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Contracts;

namespace Pipeline.DevTool;

/// <summary>
/// Publishes events directly, as a back end would: key user_id, the event's bytes, and a header only to name a tenant.
/// Raw records aren't parsed, so they can be used to make dead letters.
/// </summary>
static class TopicSender
{
    public static async Task<int> Run(Arguments arguments, CancellationToken stop)
    {
        var topic = arguments.Text("topic");
        var (rawKey, tenant) = (arguments.Find("raw-key"), arguments.Find("tenant"));
        var events = EventFile.Read(arguments);
        var configuration = new ProducerConfig
        {
            BootstrapServers = arguments.Text("kafka"),
            Acks = Acks.All,
            MessageTimeoutMs = 30_000,
            LingerMs = 5,
            Partitioner = Partitioner.Murmur2Random,
            LogConnectionClose = false,
        };
        using var room = await TopicThrottle.OpenAsync(configuration.BootstrapServers, topic);
        var delivered = 0;
        var problem = default(Error);
        using var reported = new CountdownEvent(events.Count);
        using var producer = new ProducerBuilder<byte[], byte[]>(configuration).Build();
        foreach (var line in events)
        {
            var message = ToMessage(line, rawKey, tenant);
            var ticket = await room.ReserveAsync(message.Key, message.Value.Length, stop);
            producer.Produce(topic, message, report =>
            {
                room.RecordDelivery(ticket, report);
                if (report.Error.IsError)
                    problem = report.Error;
                else
                    Interlocked.Increment(ref delivered);
                reported.Signal();
            });
        }
        producer.Flush(stop);
        // Flush returns when the last report was taken from the queue, which is a moment before it was heard.
        reported.Wait(TimeSpan.FromSeconds(5), stop);
        Console.WriteLine($"{delivered} events published to {topic}");
        return delivered == events.Count
            ? 0
            : throw new FailureException($"{events.Count - delivered} events were not delivered: {problem?.Reason}");
    }

    static Message<byte[], byte[]> ToMessage(string line, string? rawKey, string? tenant)
    {
        var message = new Message<byte[], byte[]>
        {
            Key = rawKey is null ? Key(line) : Encoding.UTF8.GetBytes(rawKey),
            Value = rawKey is null ? Encoding.UTF8.GetBytes(line) : Convert.FromBase64String(line),
        };
        if (tenant is not null)
        {
            var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            var header = new IngestHeader(nowMs, tenant, null, 0, null, null, null);
            message.Headers = new Headers { { Topics.IngestHeaderName, header.Encode() } };
        }
        return message;
    }

    static byte[] Key(string line)
    {
        using var json = JsonDocument.Parse(line);
        return Encoding.UTF8.GetBytes(json.RootElement.GetProperty("user_id").GetString()!);
    }
}
