using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace Pipeline.Features.Alerts.Sending;

/// <summary>Posts to <see href="https://prometheus.io/docs/alerting/latest/alerts_api/">the Alerts API</see>.</summary>
sealed partial class AlertmanagerClient : IDisposable
{
    /// <summary>The Prometheus rules use the same variable.</summary>
    static readonly string Runbook = Environment.GetEnvironmentVariable("ALERT_RUNBOOK_URL") is { Length: > 0 } url
        ? url
        : "docs/alerts.md";

    readonly HttpClient _http;

    public AlertmanagerClient(Uri url)
    {
        // A redirect would turn the POST into a GET, which succeeds without storing anything.
        _http = new(new ConnectErrors(new SocketsHttpHandler { AllowAutoRedirect = false }))
        {
            BaseAddress = new UriBuilder(url) { UserName = "", Password = "" }.Uri,
            Timeout = TimeSpan.FromSeconds(10),
            MaxResponseContentBufferSize = 1024 * 1024,
        };
        if (url.UserInfo != "")
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo)))
            );
    }

    /// <summary>Alertmanager merges alerts with the same labels, and keeps the earliest start.</summary>
    public async Task PostAsync(
        IEnumerable<Alert> alerts,
        DateTimeOffset startsAt,
        DateTimeOffset endsAt,
        CancellationToken cancellationToken
    )
    {
        var body = alerts.Select(alert => new
        {
            labels = alert
                .Labels.Concat([("alertname", alert.Name), ("severity", "ticket"), ("job", "advisor")])
                .Where(label => label.Item2 is not null)
                .ToDictionary(),
            annotations = new Dictionary<string, string?>
            {
                ["summary"] = Escape(alert.Summary),
                ["description"] = Escape(alert.Description),
                ["runbook_url"] = $"{Runbook}#{alert.Name.ToLowerInvariant()}",
                ["dashboard_url"] = alert.DashboardUrl,
            }
                .Where(annotation => annotation.Value is not null)
                .ToDictionary(),
            startsAt,
            endsAt,
        });
        using var response = await _http.PostAsJsonAsync("api/v2/alerts", body, cancellationToken);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>
    /// An alert can quote ids and values that senders choose. In a chat, they must not form a Markdown link or reorder the
    /// text.
    /// </summary>
    static string Escape(string text) =>
        ControlCharacter()
            .Replace(text, match => $"\\u{(int)match.Value[0]:x4}")
            .Replace("](", "] (", StringComparison.Ordinal);

    /// <summary>Control characters and marks of text direction. Descriptions have newlines, but ids don't.</summary>
    [GeneratedRegex(@"[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069-[\n]]")]
    private static partial Regex ControlCharacter();

    public void Dispose() => _http.Dispose();
}
