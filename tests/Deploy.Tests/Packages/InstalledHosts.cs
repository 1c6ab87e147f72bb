using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Packages;

/// <summary>Runs the hosts of an installed release on an empty database and their own topics.</summary>
sealed class InstalledHosts(PipelineUnderTest servers, ReleaseFolder folder) : IAsyncDisposable
{
    readonly List<Process> _processes = [];
    readonly List<string> _containers = [];

    public string Ingest { get; } = $"http://127.0.0.1:{Ports.Free()}";

    public string Processors { get; } = $"http://127.0.0.1:{Ports.Free()}";

    string LogPath => $"{folder.Path}/hosts.log";

    public string Log => File.Exists(LogPath) ? File.ReadAllText(LogPath) : "";

    Dictionary<string, string> Settings =>
        new()
        {
            ["Pipeline__Postgres__ConnectionString"] = servers.Database.Uri,
            ["Pipeline__Postgres__ConnectTimeout"] = "00:00:30",
            ["Pipeline__Kafka__BootstrapServers"] = servers.Topic.Servers,
            ["Pipeline__Kafka__GroupPrefix"] = servers.Topic.Name + ".",
            ["Pipeline__Kafka__Partitions"] = "1",
            ["Pipeline__Kafka__EventsTopic"] = servers.Topic.Name,
            ["Pipeline__Kafka__EventTopics__0__Name"] = servers.Topic.Name,
            ["Pipeline__Kafka__RequestsTopic"] = servers.Requests.Name,
            ["Pipeline__Kafka__RequestTopics__0__Name"] = servers.Requests.Name,
            ["Pipeline__Kafka__ResultsTopic"] = servers.Results.Name,
            ["Pipeline__Processors__Roles"] = "events-postgres,failures,analysis,results-postgres,schedules",
            ["Pipeline__Analysis__GrpcAddress"] = "127.0.0.1:0",
            ["Pipeline__Analysis__Engines__0"] = Processors,
            ["Pipeline__Analysis__PythonStartTimeout"] = "00:05:00",
        };

    public static async Task<InstalledHosts> CreateAsync(ReleaseFolder folder)
    {
        var servers = await PipelineUnderTest.CreateAsync(partitions: 1, isEmpty: true);
        return new InstalledHosts(await servers.WithAnalysisAsync(partitions: 1), folder);
    }

    public Task StartAllAsync(string program)
    {
        Start($"{program} all --urls {Ingest} --processors-urls {Processors}");
        return ReadyAsync();
    }

    /// <summary>The containers share this machine's network, where the image's own health check has the wrong port.</summary>
    public Task StartContainersAsync(string image)
    {
        foreach (var (host, url) in new[] { ("processors", Processors), ("ingest", Ingest) })
        {
            _containers.Add($"pipeline-{servers.Topic.Name}-{host}");
            Start(
                $"docker run --name {_containers[^1]} --network host --no-healthcheck --read-only --tmpfs /tmp "
                    + $"--cap-drop ALL --security-opt no-new-privileges {string.Concat(Settings.Keys.Select(k => $"-e {k} "))}"
                    + $"{image} {host} --urls {url}"
            );
        }
        return ReadyAsync();
    }

    public Task<string> RunInContainerAsync(string command) =>
        folder.RunAsync($"docker exec {_containers[0]} {command}");

    public async Task AssertStoresAnEventAsync()
    {
        var (status, response) = await PostAsync(
            "events/batch",
            $$$"""
            {"batch_id": "b", "events": [{"event_type": "annotation", "timestamp": "{{{DateTime.UtcNow:O}}}", "user_id": "ada",
             "project_id": "streets", "data": {"type": "create", "annotationType": "box", "duration": 5000, "success": true}}]}
            """
        );
        Assert.True(status == HttpStatusCode.OK, response.ToString());
        await servers.WaitUntilStoredAsync();
        var statistics = await GetAsync($"{Ingest}/api/v1/events/stats/ada");
        Assert.Equal((1, 5000), ((int)statistics["total_annotations"]!, (double)statistics["total_time"]!));
    }

    public async Task<(HttpStatusCode Status, JsonNode Body)> PostAsync(string route, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await PipelineUnderTest.Http.PostAsync(new Uri($"{Ingest}/api/v1/{route}"), body);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    public static async Task<JsonNode> GetAsync(string url) =>
        JsonNode.Parse(await PipelineUnderTest.Http.GetStringAsync(new Uri(url)))!;

    void Start(string command)
    {
        var start = new ProcessStartInfo("bash", ["-c", $"exec {command} >>'{LogPath}' 2>&1 </dev/null"])
        {
            WorkingDirectory = folder.Path,
        };
        foreach (var (name, value) in Settings)
            start.Environment[name] = value;
        _processes.Add(Process.Start(start)!);
    }

    Task<bool> ReadyAsync() =>
        Until.DoneAsync(
            "both hosts are ready",
            async () => await IsReadyAsync(Processors) && await IsReadyAsync(Ingest),
            isReady => isReady,
            () => Task.FromResult(Until.LogSize(LogPath))
        );

    async Task<bool> IsReadyAsync(string host)
    {
        Assert.False(_processes.Exists(p => p.HasExited), "A host exited.");
        try
        {
            using var response = await PipelineUnderTest.Http.GetAsync(new Uri($"{host}/health/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        CurrentTest.Log(Log);
        foreach (var container in _containers)
            await Bash.RunAsync($"docker kill {container}; docker rm -f {container}", TimeSpan.FromMinutes(5));
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }
        await servers.DisposeAsync();
    }
}
