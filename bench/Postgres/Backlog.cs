using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>A topic that already holds its events. Each run reads it from the start, with a new consumer group.</summary>
sealed record Backlog(string Name, string Topic, int Count)
{
    const int BatchEvents = 100;

    public string Description { get; init; } = Name;

    /// <summary>The trace, repeated with new event ids and new objects.</summary>
    public static async Task<Backlog> OfTraceAsync(Servers servers, int count)
    {
        var (trace, topic) = (new Trace(servers.Repository), await servers.NewTopicAsync("trace"));
        trace.Publish(servers.Kafka, topic, count, seed: 3);
        return new Backlog("trace", topic, count) { Description = trace.Description };
    }

    /// <summary>The first events of 100 simulated people, as Ingest would have written them.</summary>
    public static Task<Backlog> OfTeamAsync(Servers servers, int count) =>
        OfTeamAsync(
            servers,
            new SimulationOptions
            {
                Users = 100,
                Days = 14 + (count / 25_000),
                Until = new DateTimeOffset(2026, 6, 15, 0, 0, 0, TimeSpan.Zero),
            },
            count
        );

    /// <summary>The work of 300 simulated people until now, with about 110,000 events a day.</summary>
    public static Task<Backlog> OfLargeTeamAsync(Servers servers, int days, int countMax = int.MaxValue) =>
        OfTeamAsync(
            servers,
            new SimulationOptions
            {
                Users = 300,
                Days = days,
                Until = DateTimeOffset.UtcNow,
            },
            countMax
        );

    /// <param name="replace">Gets each event with its number, and returns other bytes for it, or null to keep it.</param>
    public static async Task<Backlog> OfTeamAsync(
        Servers servers,
        SimulationOptions options,
        int count,
        Func<SimulatedEvent, int, byte[]?>? replace = null
    )
    {
        var topic = await servers.NewTopicAsync("team");
        using var producer = RawProducer.Build(servers.Kafka);
        var sent = 0;
        foreach (var e in new SimulatedWork(options).Events().Take(count))
        {
            var batchId = Trace.IdOf(sent / BatchEvents, seed: 1).ToString();
            var header = new IngestHeader(
                e.ArrivedAtMs,
                Topics.DefaultTenant,
                batchId,
                sent++ % BatchEvents,
                e.SentAtMs,
                "bench",
                "1.0.0"
            );
            RawProducer.Produce(
                producer,
                topic,
                SimulatedWork.UserId(e.User),
                replace?.Invoke(e, sent) ?? e.Bytes.ToArray(),
                header.Encode(),
                null
            );
        }
        producer.Flush(TimeSpan.FromMinutes(2));
        return new Backlog("simulated team", topic, sent);
    }
}
