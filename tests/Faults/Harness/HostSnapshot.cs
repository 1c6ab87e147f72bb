using System.Globalization;
using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>
/// What an operator sees of a host at one moment: <c>/health</c> and <c>/metrics</c>, or no response.
/// </summary>
sealed record HostSnapshot(bool Responds, JsonElement? Health, string Metrics)
{
    static readonly HttpClient Http = new(new ConnectErrors(new SocketsHttpHandler()));

    public static HostSnapshot NoResponse { get; } = new(false, null, "");

    /// <summary>Null unless the host is running and has reported its port.</summary>
    public static Uri? UrlOf(HostProcess? host) =>
        host is { HasExited: false, Url.IsDefaultPort: false } ? host.Url : null;

    public static async Task<HostSnapshot> ProbeAsync(HostProcess? host, TimeSpan? timeout = null)
    {
        if (UrlOf(host) is not { } url)
            return NoResponse;
        using var deadline = new CancellationTokenSource(timeout ?? TimeSpan.FromSeconds(10));
        try
        {
            // An unhealthy host returns 503 with the same body.
            using var health = await Http.GetAsync(new Uri(url, "health"), deadline.Token);
            using var json = JsonDocument.Parse(await health.Content.ReadAsStringAsync());
            return new HostSnapshot(
                true,
                json.RootElement.Clone(),
                await Http.GetStringAsync(new Uri(url, "metrics"), deadline.Token)
            );
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException)
        {
            return NoResponse;
        }
    }

    /// <summary>
    /// Sums the series that have this name and label, such as <c>kind="postgres"</c>. Returns 0 if there are none.
    /// </summary>
    public double Metric(string name, string label = "") =>
        Series(name, label).Sum(l => double.Parse(l.AsSpan(l.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture));

    public bool Has(string name, string label = "") => Series(name, label).Any();

    IEnumerable<string> Series(string name, string label) =>
        Metrics
            .Split('\n')
            .Where(l =>
                l.StartsWith(name, StringComparison.Ordinal)
                && l.Length > name.Length
                && l[name.Length] is '{' or ' '
                && l.Contains(label, StringComparison.Ordinal)
            );

    /// <summary>The value at a path such as <c>dependencies.postgres.healthy</c>, as JSON text.</summary>
    public string? Field(string path)
    {
        if (Health is not { } at)
            return null;
        foreach (var name in path.Split('.'))
            if (at.ValueKind != JsonValueKind.Object || !at.TryGetProperty(name, out at))
                return null;
        return at.GetRawText();
    }

    public IEnumerable<string> States(string consumer) =>
        Consumer(consumer).Select(p => p.GetProperty("state").GetString()!);

    public IEnumerable<int> Partitions(string consumer) =>
        Consumer(consumer).Select(p => p.GetProperty("partition").GetInt32());

    public IEnumerable<int> PartitionsIn(string state, string consumer) =>
        Consumer(consumer)
            .Where(p => p.GetProperty("state").GetString() == state)
            .Select(p => p.GetProperty("partition").GetInt32());

    /// <summary>Sums a field over all of a consumer's partitions.</summary>
    public long Sum(string consumer, string field) => Consumer(consumer).Sum(p => p.GetProperty(field).GetInt64());

    /// <summary>Sums one of the <c>counts</c> over all of a consumer's partitions.</summary>
    public long Count(string consumer, string name) =>
        Consumer(consumer).Sum(p => p.GetProperty("counts").GetProperty(name).GetInt64());

    public long Failures(string consumer) =>
        Consumer(consumer).Sum(p => p.GetProperty("failures").GetProperty("count").GetInt64());

    /// <summary>The number of restarts of the RabbitMQ receivers and the outbox.</summary>
    public long WorkRestarts =>
        Health is { } health
        && health.TryGetProperty("failures", out var work)
        && work.ValueKind == JsonValueKind.Object
            ? work.EnumerateObject().Sum(w => w.Value.GetProperty("restarts").GetInt64())
            : 0;

    IEnumerable<JsonElement> Consumer(string consumer) =>
        Health is { } health
        && health.TryGetProperty("roads", out var consumers)
        && consumers.TryGetProperty(consumer, out var partitions)
            ? partitions.EnumerateArray()
            : [];
}
