using System.Diagnostics;
using System.Text;
using Npgsql;

namespace Pipeline.Benchmarks;

/// <summary>A host that works when it is told to.</summary>
interface IObservedHost : IAsyncDisposable
{
    HostProcess Process { get; }

    /// <returns>Events that went through.</returns>
    Task<long> WorkAsync();
}

/// <summary>Ingest with so many batches at a time.</summary>
sealed class ObservedIngest(Servers servers, Trace trace, HostProcess process, string topic, string database)
    : IObservedHost
{
    const int BatchEvents = 100,
        Batches = 2000;

    static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    List<byte[]>? _requests;

    public HostProcess Process => process;

    public static async Task<IObservedHost> StartAsync(
        Servers servers,
        Trace trace,
        IEnumerable<(string Name, string Value)> settings
    )
    {
        var (topic, database) = (await servers.NewTopicAsync("observed"), await servers.NewDatabaseAsync());
        var process = HostProcess.Ours(
            servers,
            "Ingest",
            new(settings.ToDictionary(s => s.Name, s => s.Value))
            {
                ["Pipeline__Kafka__EventsTopic"] = topic,
                ["Pipeline__Postgres__ConnectionString"] = database,
            }
        );
        return new ObservedIngest(servers, trace, process, topic, database);
    }

    public async Task<long> WorkAsync()
    {
        var address = await process.ListeningAsync();
        // A topic that was made just now is refused for a moment.
        if (_requests is null)
            await ReadyAsync(address);
        _requests ??= [.. trace.Batches(BatchEvents, seed: 1).Select(b => HttpLoad.Request(address, b))];
        var load = await HttpLoad.RunAsync(address, _requests, BatchEvents, 32, Longest, requestsMax: Batches);
        return load.Failures == 0
            ? load.Requests * BatchEvents
            : throw new InvalidOperationException($"{load.Failures} batches failed:\n{process.LastLines}");
    }

    static async Task ReadyAsync(Uri address)
    {
        using var http = new HttpClient();
        for (var started = Stopwatch.GetTimestamp(); ; await Task.Delay(100))
        {
            using var answer = await http.GetAsync(new Uri(address, "health/ready"));
            if (answer.IsSuccessStatusCode)
                return;
            if (Stopwatch.GetElapsedTime(started) > Longest)
                throw new TimeoutException($"Ingest is not ready: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await process.DisposeAsync();
        await servers.DropTopicAsync(topic);
        await servers.DropDatabaseAsync(database);
    }
}

/// <summary>events-postgres with a portion of events at a time.</summary>
/// <param name="isTraced">Whether one batch in a hundred was sampled when it came.</param>
sealed class ObservedConsumer(
    Servers servers,
    Trace trace,
    HostProcess process,
    string topic,
    string database,
    bool isTraced
) : IObservedHost
{
    const int Portion = 60_000;

    readonly NpgsqlDataSource _store = NpgsqlDataSource.Create(Servers.Keywords(database));
    int _portions;

    public HostProcess Process => process;

    public static async Task<IObservedHost> StartAsync(
        Servers servers,
        Trace trace,
        IEnumerable<(string Name, string Value)> settings,
        bool isTraced
    )
    {
        var (topic, database) = (await servers.NewTopicAsync("observed"), await servers.NewDatabaseAsync());
        var process = HostProcess.Ours(
            servers,
            "Processors",
            new(settings.ToDictionary(s => s.Name, s => s.Value))
            {
                ["Pipeline__Kafka__EventTopics__0__Name"] = topic,
                ["Pipeline__Kafka__GroupPrefix"] = topic + ".",
                ["Pipeline__Postgres__ConnectionString"] = database,
                ["Pipeline__Processors__Roles"] = "events-postgres",
            }
        );
        return new ObservedConsumer(servers, trace, process, topic, database, isTraced);
    }

    public async Task<long> WorkAsync()
    {
        await process.ListeningAsync();
        var seed = 100 + _portions++;
        await Task.Run(() => trace.Publish(servers.Kafka, topic, Portion, seed, traceparent: isTraced ? Parent : null));
        var progress = new Progress();
        while (await Progress.StoredAsync(_store) is var stored && stored < (long)Portion * _portions)
        {
            progress.Note(stored);
            if (!progress.Alive)
                throw new InvalidOperationException($"stopped at {stored}:\n{process.LastLines}");
            await Task.Delay(20);
        }
        return Portion;
    }

    /// <summary>Of the event's request: a hundred events come together, and one request in a hundred is sampled.</summary>
    static byte[]? Parent(int index) =>
        index / 100 % 100 == 0 ? Encoding.ASCII.GetBytes($"00-{index / 100 + 1:x32}-{index / 100 + 1:x16}-01") : null;

    public async ValueTask DisposeAsync()
    {
        await process.DisposeAsync();
        await _store.DisposeAsync();
        await servers.DropTopicAsync(topic);
        await servers.DropDatabaseAsync(database);
    }
}
