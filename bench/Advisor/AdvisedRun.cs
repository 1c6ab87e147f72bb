using Npgsql;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Benchmarks.Advisor;

/// <param name="Snapshots">Oldest first.</param>
sealed record RunResult(Advice Advice, IReadOnlyList<Snapshot> Snapshots)
{
    /// <summary>Records or analyses per second in the last snapshots.</summary>
    public double Rate(int snapshots = 2) =>
        Snapshots.TakeLast(snapshots).Average(s => (s.Events + (s.Engine?.Analyses ?? 0)) / s.Seconds);
}

/// <summary>Runs a processor with a new database until it has stored some snapshots, and then reads the advice.</summary>
sealed record AdvisedRun(Servers Servers, string Topic, string Role = "events-postgres")
{
    /// <summary>Behind a slow network, a processor takes several intervals to prepare its tables.</summary>
    const string HasStarted = "snapshot -> 'engine' IS NOT NULL OR snapshot #>> '{consumers,0,records}' <> '0'";

    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    public int Snapshots { get; init; } = 4;

    /// <summary>The port at which the processor reaches PostgreSQL, if it is a proxy's.</summary>
    public int? PostgresPort { get; init; }

    /// <summary>Starts when the database has its tables, and is canceled at the end of the run.</summary>
    public Func<HostProcess, NpgsqlDataSource, CancellationToken, Task>? Meanwhile { get; init; }

    public AdvisedRun With(string setting, string value) =>
        this with
        {
            Settings = new Dictionary<string, string>(Settings) { [setting.Replace(":", "__")] = value },
        };

    public async Task<RunResult> RunAsync()
    {
        var database = await Servers.NewDatabaseAsync();
        var bucket = Role == "events-influx" ? await InfluxBenchmark.NewBucketAsync(Servers) : null;
        try
        {
            await using var store = NpgsqlDataSource.Create(Servers.Keywords(database));
            await using var host = HostProcess.Ours(Servers, "Processors", Configure(database, bucket));
            await WaitAsync(host, store, "SELECT to_regclass('pipeline.offsets') IS NOT NULL");
            using var end = new CancellationTokenSource();
            var meanwhile = Meanwhile?.Invoke(host, store, end.Token);
            await WaitAsync(host, store, $"SELECT count(*) >= {Snapshots} FROM control.snapshots WHERE {HasStarted}");
            var advice = await new AdviceReader(store, new()).ReadAsync(null, default);
            var history = await new SnapshotStore(store, new()).ReadAsync(advice.At, default);
            await end.CancelAsync();
            await (meanwhile ?? Task.CompletedTask);
            return new RunResult(advice, [.. history.LastHour.Reverse()]);
        }
        finally
        {
            await Servers.DropDatabaseAsync(database);
            if (bucket is not null)
                await InfluxBenchmark.DropBucketAsync(Servers, bucket);
        }
    }

    Dictionary<string, string> Configure(string database, string? bucket)
    {
        var uri = new UriBuilder(database);
        uri.Port = PostgresPort ?? uri.Port;
        var all = new Dictionary<string, string>(Settings)
        {
            ["Pipeline__Kafka__EventTopics__0__Name"] = Topic,
            ["Pipeline__Kafka__GroupPrefix"] = $"{Guid.NewGuid():N}.",
            ["Pipeline__Postgres__ConnectionString"] = $"{uri.Uri}",
            ["Pipeline__Processors__Roles"] = Role,
        };
        all.TryAdd("Pipeline__Advisor__SnapshotInterval", "5s");
        if (bucket is null)
            return all;
        all.TryAdd("Pipeline__Influx__Url", $"{Servers.Influx}");
        all["Pipeline__Influx__Token"] = Servers.InfluxToken;
        all["Pipeline__Influx__Org"] = Servers.InfluxOrg;
        all["Pipeline__Influx__Bucket"] = bucket;
        return all;
    }

    static async Task WaitAsync(HostProcess host, NpgsqlDataSource store, string condition)
    {
        await using var command = store.CreateCommand(condition);
        for (var polls = 0; await command.ExecuteScalarAsync() is not true; polls++)
        {
            if (polls == 1500)
                throw new TimeoutException($"Gave up on {condition}. The processor printed:\n{host.LastLines}");
            await Task.Delay(200);
        }
    }
}
