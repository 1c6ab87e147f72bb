using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.Latency;

/// <summary>A running process that copies a topic of its own into a database of its own.</summary>
sealed record LiveConsumer(
    string Name,
    Servers Servers,
    string Topic,
    BenchDatabase Database,
    HostProcess Process,
    LiveEvents Events
) : IAsyncDisposable
{
    public static async Task<LiveConsumer> StartAsync(string name, Servers build)
    {
        var (topic, database) = (await build.NewTopicAsync("live"), await BenchDatabase.CreateAsync(build));
        var process = ProcessorRun.Start(build, new Backlog(name, topic, 0), database);
        await Progress.WaitForAsync(Servers.Partitions, () =>
            database.CountAsync("SELECT count(*) FROM pipeline.offsets")
        );
        return new(
            name,
            build,
            topic,
            database,
            process,
            new(build, topic, database.Source, LiveEvents.RowsOf("rev_1"))
        );
    }

    public static async Task<LiveConsumer> StartPeerAsync(Servers servers)
    {
        var (topic, database) = (await servers.NewTopicAsync("live"), await BenchDatabase.CreateAsync(servers));
        var peer = PostgresPeer.RedpandaConnect;
        var process = await peer.StartAsync(servers, topic, database, "input.kafka_franz.batching.period=10ms");
        var rows = $"SELECT event_id, xmin FROM {peer.Table} WHERE ts >= $1";
        return new(peer.Name, servers, topic, database, process, new(servers, topic, database.Source, rows));
    }

    public async ValueTask DisposeAsync()
    {
        Events.Dispose();
        await Process.DisposeAsync();
        await Database.DisposeAsync();
        await Servers.DropTopicAsync(Topic);
    }
}
