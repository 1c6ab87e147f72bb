using System.Text;
using System.Text.Json;
using Pipeline.Support;
using Pipeline.Support.Http;

[assembly: AssemblyFixture(typeof(Pipeline.Features.Tests.Connectors.ConnectedPipeline))]

namespace Pipeline.Features.Tests.Connectors;

/// <summary>Runs Ingest and the processors for connector tests. Tests that share them use different names.</summary>
public sealed class ConnectedPipeline : IAsyncDisposable
{
    static readonly Lazy<Task<ConnectedPipeline>> Shared = new(() => StartAsync());

    internal PipelineUnderTest Stores { get; private set; } = null!;

    internal HostProcess Ingest { get; set; } = null!;

    internal HostProcess Processors { get; private set; } = null!;

    /// <summary>A temporary folder for keys and tokens.</summary>
    internal string Folder { get; private set; } = null!;

    internal static Task<ConnectedPipeline> GetAsync() => Shared.Value;

    internal static async Task<ConnectedPipeline> StartAsync()
    {
        var pipeline = new ConnectedPipeline
        {
            Stores = await PipelineUnderTest.CreateAsync(2),
            Folder = Directory.CreateTempSubdirectory("connectors").FullName,
        };
        pipeline.Processors = pipeline.Stores.LaunchProcessors();
        pipeline.Ingest = await pipeline.StartIngestAsync();
        await pipeline.Stores.WaitUntilStoredAsync();
        return pipeline;
    }

    /// <param name="machine">Hosts with the same value share a key file.</param>
    internal Task<HostProcess> StartIngestAsync(string machine = "a", params (string, string)[] settings) =>
        Stores.StartIngestAsync([
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Connectors__KeyFile", Path.Combine(Folder, machine, "key")),
            .. settings,
        ]);

    /// <param name="body">JSON, or an object to serialize.</param>
    internal async Task<TestResponse> SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Ingest.Url, $"api/v1/{path}"));
        if (body is not null)
            request.Content = new StringContent(
                body as string ?? JsonSerializer.Serialize(body),
                Encoding.UTF8,
                "application/json"
            );
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return await TestResponse.ReadAsync(response);
    }

    internal async Task<JsonElement> GetAsync(string path) => (await SendAsync(HttpMethod.Get, path)).Json;

    internal async Task SaveAsync(
        string name,
        string kind,
        Uri url,
        string token,
        int intervalS = 3600,
        string? organization = null
    )
    {
        var saved = await SendAsync(
            HttpMethod.Put,
            $"connectors/{name}",
            new
            {
                kind,
                url,
                token,
                organization,
                interval_s = intervalS,
            }
        );
        Assert.True(saved.Status is 200 or 201, saved.Text);
    }

    /// <returns>The status after the first sync, which must succeed.</returns>
    internal async Task<JsonElement> ConnectAsync(
        string name,
        string kind,
        Uri url,
        string token,
        int intervalS = 3600,
        string? organization = null
    )
    {
        await SaveAsync(name, kind, url, token, intervalS, organization);
        return await SyncedAsync(name);
    }

    /// <inheritdoc cref="SyncedAsync"/>
    internal async Task<JsonElement> SyncAsync(string name, string query = "", string? error = null)
    {
        Assert.Equal(202, (await SendAsync(HttpMethod.Post, $"connectors/{name}/sync{query}")).Status);
        return await SyncedAsync(name, error);
    }

    /// <param name="error">The code that the sync must end with.</param>
    internal async Task<JsonElement> SyncedAsync(string name, string? error = null)
    {
        var status = await Until.DoneAsync(
            $"{name} has synced",
            () => GetAsync($"connectors/{name}"),
            s => s.TryGetProperty("is_sync_pending", out var isPending) && !isPending.GetBoolean()
        );
        var code = status.GetProperty("error") is { ValueKind: JsonValueKind.Object } e
            ? e.GetProperty("code").GetString()
            : null;
        Assert.True(code == error, $"{status}");
        return status;
    }

    internal Task<long> ToDoAsync(string projectId) =>
        Stores.Database.ValueAsync<long>(
            "SELECT count(*) FROM pipeline.annotation_tasks WHERE project_id = $1 AND state = 'to_do'",
            projectId
        );

    internal Task<long> TasksAsync(string projectId) =>
        Stores.Database.ValueAsync<long>(
            "SELECT count(*) FROM pipeline.annotation_tasks WHERE project_id = $1",
            projectId
        );

    /// <returns>The display name, or an empty string if there is none.</returns>
    internal Task<string> NameAsync(string kind, string id) =>
        Stores.Database.ValueAsync<string>(
            "SELECT coalesce(min(name), '') FROM pipeline.names WHERE kind = $1 AND id = $2",
            kind,
            id
        );

    /// <returns>The annotations that the user completed, and their time.</returns>
    internal async Task<(long Completed, double Seconds)> WorkAsync(string userId, string projectId)
    {
        var stats = await GetAsync($"events/stats/{userId}?project_id={projectId}");
        return (
            stats.GetProperty("annotations_completed").GetInt64(),
            stats.GetProperty("total_time").GetDouble() / 1000
        );
    }

    internal async Task<double?> MetricAsync(string name, string connector) =>
        PrometheusMetrics
            .Read(await PipelineUnderTest.Http.GetStringAsync(new Uri(Ingest.Url, "metrics")))
            .Samples.Find(s => s.Name == name && s.Labels["connector"] == connector)
            ?.Value;

    /// <summary>Runs <c>pipeline</c>.</summary>
    internal async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        await Processors.WaitUntilListeningAsync();
        await using var command = new HostProcess(
            "Cli",
            [new("INGEST_URL", $"{Ingest.Url}"), new("PROCESSORS_URL", $"{Processors.Url}")],
            arguments
        );
        return (await command.WaitForCompletionAsync(), command.Output);
    }

    public async ValueTask DisposeAsync()
    {
        // The assembly fixture has no hosts of its own. It only stops the shared ones.
        if (Stores is not null)
        {
            await Stores.DisposeAsync();
            Directory.Delete(Folder, recursive: true);
        }
        else if (Shared.IsValueCreated && Shared.Value.IsCompletedSuccessfully)
            await (await Shared.Value).DisposeAsync();
    }
}
