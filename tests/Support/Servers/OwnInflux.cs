using System.Text.RegularExpressions;

namespace Pipeline.Support;

/// <summary>
/// An InfluxDB that a test can kill and restart. It has the version that ./dev chose, 1.x or 2.x, and requires
/// credentials in both.
/// </summary>
public sealed class OwnInflux : IAsyncDisposable
{
    const string User = "pipeline",
        Org = "pipeline",
        Secret = "secret-of-influxdb";

    static readonly string Program = Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUXD") ?? OwnInfluxV1.Program;
    static readonly Lazy<Task<bool>> ProgramIsV1 = new(async () =>
        Regex.Match(await OwnProcess.RunAsync(Program, "version"), @"(\d+)\.\d+").Groups[1].Value == "1"
    );

    readonly OwnProcess _server;
    readonly string[] _command;
    readonly bool _isV1;
    readonly HttpClient _http;

    OwnInflux(OwnProcess server, string[] command, bool isV1)
    {
        (_server, _command, _isV1) = (server, command, isV1);
        _http = new HttpClient { BaseAddress = new Uri($"http://{server.Address}") };
    }

    public Uri Url => _http.BaseAddress!;

    public static void SkipIfMissing() =>
        Assert.SkipUnless(
            File.Exists(Program),
            "These tests start InfluxDB: apt-get install influxdb, or set INFLUXD to a 1.x or 2.x binary."
        );

    public static async Task<OwnInflux> StartAsync()
    {
        SkipIfMissing();
        var isV1 = await ProgramIsV1.Value;
        var server = OwnProcess.AsCurrentUser();
        var arguments = isV1
            ? await OwnInfluxV1.ConfigureAsync(server, [], ["auth-enabled = true"])
            : V2Arguments(server);
        var influx = new OwnInflux(server, [Program, .. arguments], isV1);
        try
        {
            await influx.EnsureRunningAsync();
            await influx.CreateAdminAsync();
            return influx;
        }
        catch
        {
            await influx.DisposeAsync();
            throw;
        }
    }

    public Task<InfluxStore> NewStoreAsync() =>
        InfluxStore.CreateAsync($"b{Guid.NewGuid():N}", Url, _isV1 ? $"{User}:{Secret}" : Secret, Org, _isV1);

    public Task KillAsync() => _server.StopAsync(OwnProcess.SigKill);

    /// <summary>Starts the server with its data, unless it is running.</summary>
    public Task EnsureRunningAsync() =>
        _server.EnsureRunningAsync("InfluxDB", _command, () => RespondsAsync(_http, _isV1 ? "ping" : "health"));

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _server.DisposeAsync();
    }

    internal static async Task<bool> RespondsAsync(HttpClient http, string path)
    {
        try
        {
            using var response = await http.GetAsync(path);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    static string[] V2Arguments(OwnProcess server) =>
        [
            $"--http-bind-address={server.Address}",
            $"--engine-path={server.Folder}/engine",
            $"--bolt-path={server.Folder}/influxd.bolt",
            $"--sqlite-path={server.Folder}/influxd.sqlite",
            "--reporting-disabled",
            "--log-level=error",
        ];

    async Task CreateAdminAsync()
    {
        const string statement = $"CREATE USER {User} WITH PASSWORD '{Secret}' WITH ALL PRIVILEGES";
        using var response = _isV1
            ? await _http.PostAsync($"query?q={Uri.EscapeDataString(statement)}", content: null)
            : await _http.PostAsJsonAsync(
                "api/v2/setup",
                new
                {
                    username = User,
                    password = Secret,
                    org = Org,
                    bucket = "unused",
                    token = Secret,
                }
            );
        response.EnsureSuccessStatusCode();
    }
}
