using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Faults.Servers;

/// <summary>Runs Toxiproxy between the hosts and the servers, to cut, delay or drop their traffic on command.</summary>
sealed class ToxiproxyServer : IAsyncDisposable
{
    const string Program = "toxiproxy-server";

    readonly OwnProcess _server;
    readonly HttpClient _http;

    ToxiproxyServer(OwnProcess server) =>
        (_server, _http) = (server, new HttpClient { BaseAddress = new Uri($"http://{server.Address}") });

    public static void SkipIfMissing() =>
        Assert.SkipUnless(
            (Environment.GetEnvironmentVariable("PATH") ?? "")
                .Split(Path.PathSeparator)
                .Any(folder => File.Exists(Path.Combine(folder, Program))),
            $"The fault suite needs toxiproxy-server on PATH. tests/Faults/README.md says how to install it."
        );

    public static async Task<ToxiproxyServer> StartAsync()
    {
        var server = OwnProcess.AsCurrentUser();
        await server.EnsureRunningAsync(
            "Toxiproxy",
            [Program, "-host", "127.0.0.1", "-port", $"{server.Port}"],
            server.IsListeningAsync
        );
        return new ToxiproxyServer(server);
    }

    /// <summary>Creates a proxy for a server.</summary>
    /// <returns>The link, with the port that clients connect to.</returns>
    public async Task<ProxyLink> OpenAsync(string name, string upstream, int? listen = null)
    {
        var port = listen ?? Ports.Free();
        using var response = await _http.PostAsJsonAsync(
            "/proxies",
            new
            {
                name,
                listen = $"127.0.0.1:{port}",
                upstream,
                enabled = true,
            }
        );
        response.EnsureSuccessStatusCode();
        return new ProxyLink(_http, name, port);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _http.Dispose();
    }
}

/// <summary>The proxied network link to one server.</summary>
sealed class ProxyLink(HttpClient http, string name, int port)
{
    int _toxics;

    public int Port => port;

    /// <summary>Closes all connections, and accepts no new ones.</summary>
    public Task CutAsync() => EnableAsync(false);

    public Task ReconnectAsync() => EnableAsync(true);

    /// <summary>
    /// Delays every response by this many milliseconds. With <paramref name="upstream"/>, it delays requests instead.
    /// </summary>
    public Task DelayAsync(int latencyMs, bool upstream = false) =>
        AddAsync("latency", upstream, new { latency = latencyMs, jitter = latencyMs / 5 });

    /// <summary>Drops all data, and closes each connection after this time. With 0, connections stay open.</summary>
    public Task DropTrafficAsync(int thenCloseMs, bool upstream = false) =>
        AddAsync("timeout", upstream, new { timeout = thenCloseMs });

    public Task ThrottleAsync(int kilobytesPerSecond, bool upstream = false) =>
        AddAsync("bandwidth", upstream, new { rate = kilobytesPerSecond });

    /// <summary>Removes all toxics.</summary>
    public async Task ClearAsync()
    {
        using var toxics = JsonDocument.Parse(await http.GetStringAsync($"/proxies/{name}/toxics"));
        foreach (var toxic in toxics.RootElement.EnumerateArray())
            (
                await http.DeleteAsync($"/proxies/{name}/toxics/{toxic.GetProperty("name").GetString()}")
            ).EnsureSuccessStatusCode();
    }

    async Task AddAsync(string type, bool upstream, object attributes)
    {
        using var response = await http.PostAsJsonAsync(
            $"/proxies/{name}/toxics",
            new
            {
                name = $"{type}-{Interlocked.Increment(ref _toxics)}",
                type,
                stream = upstream ? "upstream" : "downstream",
                toxicity = 1.0,
                attributes,
            }
        );
        response.EnsureSuccessStatusCode();
    }

    async Task EnableAsync(bool enabled)
    {
        using var response = await http.PostAsJsonAsync($"/proxies/{name}", new { enabled });
        response.EnsureSuccessStatusCode();
    }
}
