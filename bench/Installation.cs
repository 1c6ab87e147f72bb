using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks;

/// <summary>The database, bucket and topics of one <c>pipeline all</c>. Disposing deletes them.</summary>
sealed class Installation(Servers servers, BenchDatabase database, string bucket, string[] topics, string queuePrefix)
    : IAsyncDisposable
{
    public BenchDatabase Database => database;

    public string EventsTopic => topics[0];

    public string IngestUrl { get; } = $"http://127.0.0.1:{IngestBenchmark.FreePort()}";

    public string ProcessorsUrl { get; } = $"http://127.0.0.1:{IngestBenchmark.FreePort()}";

    /// <summary>Returns a clone's build output, which has the same code as the .NET tool.</summary>
    public static string BuiltProgram(string clone) => $"{HostProcess.FindBuild(clone, "Cli")}/pipeline";

    /// <param name="name">Names the RabbitMQ queues too. They stay empty, so all runs share them.</param>
    public static async Task<Installation> CreateAsync(Servers servers, string name) =>
        new(
            servers,
            await BenchDatabase.CreateAsync(servers),
            await InfluxBenchmark.NewBucketAsync(servers),
            await Task.WhenAll(Enumerable.Repeat(name, 3).Select(name => servers.NewTopicAsync(name))),
            $"bench.{name}."
        );

    /// <param name="databaseUri">The address of the database, if it is behind a proxy.</param>
    public HostProcess Start(string program, string? databaseUri = null) =>
        new(
            program,
            ["all", "--urls", IngestUrl, "--processors-urls", ProcessorsUrl],
            new Dictionary<string, string>
            {
                ["Pipeline__Postgres__ConnectionString"] = databaseUri ?? database.Uri,
                ["Pipeline__Kafka__BootstrapServers"] = servers.Kafka,
                ["Pipeline__Kafka__GroupPrefix"] = $"{EventsTopic}.",
                ["Pipeline__Kafka__EventsTopic"] = EventsTopic,
                ["Pipeline__Kafka__EventTopics__0__Name"] = EventsTopic,
                ["Pipeline__Kafka__RequestsTopic"] = topics[1],
                ["Pipeline__Kafka__RequestTopics__0__Name"] = topics[1],
                ["Pipeline__Kafka__ResultsTopic"] = topics[2],
                ["Pipeline__Influx__Url"] = servers.Influx.ToString(),
                ["Pipeline__Influx__Token"] = servers.InfluxToken,
                ["Pipeline__Influx__Org"] = servers.InfluxOrg,
                ["Pipeline__Influx__Bucket"] = bucket,
                ["Pipeline__RabbitMq__Uri"] = servers.RabbitMq,
                ["Pipeline__RabbitMq__Prefix"] = queuePrefix,
                ["Pipeline__Analysis__GrpcAddress"] = "127.0.0.1:0",
                ["Pipeline__Ingest__Operations"] = "true",
                ["Pipeline__Ingest__StopDelay"] = "00:00:00",
            }
        );

    public async ValueTask DisposeAsync()
    {
        await database.DisposeAsync();
        await InfluxBenchmark.DropBucketAsync(servers, bucket);
        await Task.WhenAll(topics.Select(servers.DropTopicAsync));
    }
}
