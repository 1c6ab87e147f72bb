using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.Transforms;

/// <summary>A processor that runs transforms, and an idle Ingest, whose heartbeat the transforms wait for.</summary>
sealed record TransformHosts(Servers Servers, BenchDatabase Database, HostProcess Ingest, HostProcess Processor)
    : IAsyncDisposable
{
    public required string[] JobTopics { get; init; }

    /// <param name="folder">The folder of the transforms, relative to the repository.</param>
    /// <param name="settings">The processor's roles and other settings.</param>
    public static async Task<TransformHosts> StartAsync(
        Servers servers,
        string eventsTopic,
        string folder,
        Dictionary<string, string> settings
    )
    {
        var database = await BenchDatabase.CreateAsync(servers);
        var (requests, results) = (await servers.NewTopicAsync("requests"), await servers.NewTopicAsync("results"));
        Dictionary<string, string> shared = new()
        {
            ["Pipeline__Postgres__ConnectionString"] = database.Uri,
            ["Pipeline__Kafka__GroupPrefix"] = $"{Guid.NewGuid():N}.",
            ["Pipeline__Kafka__ResultsTopic"] = results,
        };
        var ingest = HostProcess.Ours(
            servers,
            "Ingest",
            new(shared)
            {
                ["Pipeline__Kafka__EventsTopic"] = eventsTopic,
                ["Pipeline__Kafka__RequestsTopic"] = requests,
            }
        );
        await ingest.ListeningAsync();
        var processor = HostProcess.Ours(
            servers,
            "Processors",
            new(shared.Concat(settings))
            {
                ["Pipeline__Kafka__EventTopics__0__Name"] = eventsTopic,
                ["Pipeline__Kafka__RequestTopics__0__Name"] = requests,
                ["Pipeline__Analysis__PythonFolder"] = $"{servers.Repository}/python",
                ["Pipeline__Analysis__PythonAlgorithms"] = $"{servers.Repository}/{folder}",
            }
        );
        return new(servers, database, ingest, processor) { JobTopics = [requests, results] };
    }

    public async ValueTask DisposeAsync()
    {
        await Processor.DisposeAsync();
        await Ingest.DisposeAsync();
        await Database.DisposeAsync();
        await Task.WhenAll(JobTopics.Select(Servers.DropTopicAsync));
    }
}
