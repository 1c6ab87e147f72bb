using System.Net.Http.Headers;
using System.Text;

namespace Pipeline.Support;

/// <summary>An InfluxDB 1.x server that a test owns, with custom limits. It requires Debian's package.</summary>
public sealed class OwnInfluxV1 : IAsyncDisposable
{
    internal const string Program = "/usr/bin/influxd";

    readonly OwnProcess _server;
    readonly HttpClient _http;

    OwnInfluxV1(OwnProcess server, HttpClient http) => (_server, _http) = (server, http);

    public Uri Url => _http.BaseAddress!;

    /// <param name="data">Settings for the section <c>[data]</c>.</param>
    public static async Task<OwnInfluxV1> StartAsync(params string[] data)
    {
        var server = await NewAsync();
        return await StartAsync(server, new HttpClient(), "http", data, []);
    }

    /// <summary>Starts a server that accepts only HTTPS, and only this user.</summary>
    /// <param name="user">In the form <c>name:password</c>.</param>
    public static async Task<OwnInfluxV1> StartEncryptedAsync(TestCertificateAuthority authority, string user)
    {
        var server = await NewAsync();
        var (certificate, key) = authority.IssueCertificate();
        var influx = await StartAsync(
            server,
            authority.NewClient(),
            "https",
            [],
            [
                "https-enabled = true",
                $"https-certificate = \"{await server.WriteAsync("server.pem", certificate)}\"",
                $"https-private-key = \"{await server.WriteAsync("server.key", key)}\"",
                "auth-enabled = true",
            ]
        );
        var parts = user.Split(':', 2);
        await influx.QueryAsync($"CREATE USER {parts[0]} WITH PASSWORD '{parts[1]}' WITH ALL PRIVILEGES");
        influx._http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes(user))
        );
        return influx;
    }

    static Task<OwnProcess> NewAsync()
    {
        if (!File.Exists(Program))
            Assert.Skip($"{Program} is not installed (apt-get install influxdb).");
        return OwnProcess.NewAsync();
    }

    static async Task<OwnInfluxV1> StartAsync(
        OwnProcess server,
        HttpClient http,
        string scheme,
        string[] data,
        string[] web
    )
    {
        http.BaseAddress = new Uri($"{scheme}://127.0.0.1:{server.Port}/");
        var arguments = await ConfigureAsync(server, data, web);
        await server.EnsureRunningAsync("InfluxDB 1", [Program, .. arguments], () =>
            OwnInflux.RespondsAsync(http, "ping")
        );
        return new OwnInfluxV1(server, http);
    }

    /// <summary>Writes the configuration file, and returns the arguments for influxd.</summary>
    internal static async Task<string[]> ConfigureAsync(OwnProcess server, string[] data, string[] web) =>
        [
            "run",
            "-config",
            await server.WriteAsync(
                "influxdb.conf",
                $"""
                reporting-disabled = true
                bind-address = "127.0.0.1:{Ports.Free()}"
                [meta]
                  dir = "{server.Folder}/meta"
                [data]
                  dir = "{server.Folder}/data"
                  wal-dir = "{server.Folder}/wal"
                  query-log-enabled = false
                  {string.Join("\n  ", data)}
                [http]
                  bind-address = "127.0.0.1:{server.Port}"
                  log-enabled = false
                  {string.Join("\n  ", web)}

                """
            ),
        ];

    /// <summary>Executes an InfluxQL statement and returns the JSON response.</summary>
    public async Task<string> QueryAsync(string statement, string database = "")
    {
        using var content = new FormUrlEncodedContent(new Dictionary<string, string> { ["q"] = statement });
        using var response = await _http.PostAsync($"query?db={database}", content);
        return (await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync()).Trim();
    }

    public Task<InfluxStore> NewStoreAsync() =>
        InfluxStore.CreateAsync($"b{Guid.NewGuid():N}", Url, "", "", isV1: true);

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _server.DisposeAsync();
    }
}
