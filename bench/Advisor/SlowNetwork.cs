using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Pipeline.Benchmarks.Advisor;

/// <summary>Toxiproxy from the toolbox, which delays the responses of a server.</summary>
sealed class SlowNetwork(string toolbox) : IAsyncDisposable
{
    readonly HttpClient _api = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePort()}") };
    HostProcess? _proxy;
    string? _kafkaFolder;

    /// <returns>The server's URL with the proxy's port.</returns>
    public async Task<Uri> DelayAsync(Uri server, int latencyMs, int? port = null)
    {
        if (_proxy is null)
            await StartAsync();
        var name = $"{port ??= FreePort()}";
        await PostAsync(
            "proxies",
            new
            {
                name,
                listen = $"127.0.0.1:{port}",
                upstream = server.Authority,
            }
        );
        await PostAsync($"proxies/{name}/toxics", new { type = "latency", attributes = new { latency = latencyMs } });
        return new UriBuilder(server) { Port = port.Value }.Uri;
    }

    /// <summary>Clients connect to the address that a broker advertises, so this needs a broker of its own.</summary>
    public async Task<(string Direct, string Delayed)> StartKafkaAsync(int latencyMs)
    {
        var (direct, hidden, delayed) = (FreePort(), FreePort(), FreePort());
        _kafkaFolder = Directory.CreateTempSubdirectory("pipeline-bench-kafka-").FullName;
        // A random cluster id may start with a dash, which the formatter takes for an option.
        await File.WriteAllTextAsync(Path.Combine(_kafkaFolder, "cluster"), Guid.NewGuid().ToString("N")[..22]);
        await RunAsync(
            "kafka",
            ["start", "--port", $"{direct}", "--dir", _kafkaFolder],
            $"listeners=CONTROLLER://127.0.0.1:{direct + 1},PLAINTEXT://127.0.0.1:{direct},SLOW://127.0.0.1:{hidden} "
                + $"advertised.listeners=PLAINTEXT://127.0.0.1:{direct},SLOW://127.0.0.1:{delayed} "
                + "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SLOW:PLAINTEXT "
                + "inter.broker.listener.name=PLAINTEXT"
        );
        await DelayAsync(new Uri($"kafka://127.0.0.1:{hidden}"), latencyMs, delayed);
        return ($"127.0.0.1:{direct}", $"127.0.0.1:{delayed}");
    }

    async Task StartAsync()
    {
        var binary = await RunAsync("toxiproxy", ["path"]);
        _proxy = new HostProcess(
            binary.Trim(),
            ["-host", "127.0.0.1", "-port", $"{_api.BaseAddress!.Port}"],
            new Dictionary<string, string>()
        );
        for (var attempt = 0; ; attempt++)
            try
            {
                await _api.GetStringAsync("version");
                return;
            }
            catch (HttpRequestException) when (attempt < 100)
            {
                await Task.Delay(100);
            }
    }

    async Task PostAsync(string path, object body)
    {
        using var response = await _api.PostAsJsonAsync(path, body);
        response.EnsureSuccessStatusCode();
    }

    async Task<string> RunAsync(string tool, string[] arguments, string kafkaSettings = "")
    {
        using var process = Process.Start(
            new ProcessStartInfo("bash", [Path.Combine(toolbox, tool, tool), .. arguments])
            {
                RedirectStandardOutput = true,
                Environment = { ["KAFKA_SETTINGS"] = kafkaSettings },
            }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{tool} {arguments[0]} failed.");
    }

    static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    public async ValueTask DisposeAsync()
    {
        if (_kafkaFolder is not null)
            await RunAsync("kafka", ["wipe", "--dir", _kafkaFolder]);
        if (_proxy is not null)
            await _proxy.DisposeAsync();
        _api.Dispose();
    }
}
