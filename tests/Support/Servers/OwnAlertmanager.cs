namespace Pipeline.Support;

public sealed record ReceivedAlert(
    Dictionary<string, string> Labels,
    Dictionary<string, string> Annotations,
    DateTime StartsAt,
    DateTime EndsAt
)
{
    public string Name => Labels["alertname"];
}

public sealed record AlertGroup(Dictionary<string, string> Labels, List<ReceivedAlert> Alerts);

/// <summary>Debian's Alertmanager with our routes, no notification channel, a path prefix and a password.</summary>
public sealed class OwnAlertmanager(OwnProcess process) : IAsyncDisposable
{
    public const string Password = "p@ss:word/1";

    const string Program = "prometheus-alertmanager",
        PasswordHash = "$2b$04$abcdefghijklmnopqrstuu1N.KQJQg5c6zj.NKklcH.l.FkkbgJ6q";

    static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(30);

    readonly HttpClient _http = new()
    {
        BaseAddress = new Uri($"http://127.0.0.1:{process.Port}/prefix/"),
        DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String("ada:p@ss:word/1"u8)) },
    };

    public int Port => process.Port;

    public string Url => UrlAt(Port);

    public static string UrlAt(int port, string password = Password) =>
        new UriBuilder("http", "127.0.0.1", port, "prefix")
        {
            UserName = "ada",
            Password = Uri.EscapeDataString(password),
        }
            .Uri
            .AbsoluteUri;

    public static async Task<OwnAlertmanager> StartAsync()
    {
        Assert.SkipWhen(
            (await Bash.RunAsync($"command -v {Program}", UsualTime)).ExitCode != 0,
            $"{Program} is not installed: apt-get install {Program}"
        );
        var process = await OwnProcess.NewAsync();
        var routes = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "ops/alertmanager/routes.yml"));
        await process.WriteAsync(
            "alertmanager.yml",
            routes.Replace("PLACE", "UTC", StringComparison.Ordinal)
                + "receivers: [{ name: team }, { name: people }, { name: webhook }, { name: escalation }, { name: heartbeat }]"
        );
        await process.WriteAsync("web.yml", $"basic_auth_users: {{ ada: '{PasswordHash}' }}");
        var alertmanager = new OwnAlertmanager(process);
        await alertmanager.ResumeAsync();
        return alertmanager;
    }

    public Task StopAsync() => process.StopAsync(OwnProcess.SigTerm);

    public Task ResumeAsync()
    {
        process.Start(
            Program,
            $"--config.file={process.Folder}/alertmanager.yml",
            $"--web.config.file={process.Folder}/web.yml",
            $"--storage.path={process.Folder}/storage",
            $"--web.listen-address=127.0.0.1:{Port}",
            "--web.route-prefix=/prefix",
            "--cluster.listen-address="
        );
        return process.WaitUntilReadyAsync("Alertmanager", IsReadyAsync);
    }

    /// <summary>Waits until the alerts that are firing meet the condition.</summary>
    public Task<List<ReceivedAlert>> UntilAsync(string what, Func<List<ReceivedAlert>, bool> condition) =>
        Until.TrueAsync(what, UsualTime, () => GetAsync<ReceivedAlert>("api/v2/alerts"), condition);

    /// <summary>Waits for this many groups for e-mail and chats.</summary>
    public Task<List<AlertGroup>> GroupsAsync(int count) =>
        Until.TrueAsync(
            "grouped",
            UsualTime,
            () => GetAsync<AlertGroup>("api/v2/alerts/groups?receiver=team|people"),
            g => g.Count == count
        );

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return process.DisposeAsync();
    }

    async Task<List<T>> GetAsync<T>(string path) => (await _http.GetFromJsonAsync<List<T>>(path))!;

    async Task<bool> IsReadyAsync()
    {
        try
        {
            await GetAsync<ReceivedAlert>("api/v2/alerts");
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
