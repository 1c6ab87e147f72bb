using System.Diagnostics;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// Opens dashboards with <c>ops/grafana/headless</c>, which runs Grafana's own libraries in one Node.js process.
/// </summary>
/// <param name="Postgres">A URI. Without options of its own, queries run as Grafana's role.</param>
sealed record Viewer(string? Postgres, string? Prometheus = null)
{
    /// <summary>Every test runs behind a proxy's sub-path, which links have to keep.</summary>
    public const string Dashboards = "/grafana/d/";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    static readonly SemaphoreSlim OneAtATime = new(1);

    /// <summary>The Node.js process exits when this process does, because its standard input closes.</summary>
    static readonly Lazy<Process> Node = new(() =>
        Process.Start(
            new ProcessStartInfo("node", ["tools/run.js", "headless/serve.ts"])
            {
                WorkingDirectory = DashboardFiles.Folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!
    );

    public DateTime From { get; init; } = new(2026, 7, 1, 12, 0, 0, DateTimeKind.Utc);

    public DateTime To { get; init; } = new(2026, 9, 30, 12, 0, 0, DateTimeKind.Utc);

    public string Zone { get; init; } = "Europe/Berlin";

    public Viewer Between(string from, string to) => this with { From = Time(from), To = Time(to) };

    /// <param name="settings">PostgreSQL session settings, such as <c>pipeline.tenant=acme</c>.</param>
    public Viewer With(params string[] settings) =>
        this with
        {
            Postgres = new UriBuilder(Postgres!)
            {
                Query =
                    $"options={Uri.EscapeDataString($"-c role=pipeline_grafana -c {string.Join(" -c ", settings)}")}",
            }
                .Uri
                .AbsoluteUri,
        };

    public Task<Page> OpenAsync(string uid, params (string Name, string Value)[] variables) =>
        FollowAsync(
            $"{Dashboards}{uid}?from={Milliseconds(From)}&to={Milliseconds(To)}"
                + string.Concat(variables.Select(v => $"&var-{v.Name}={Uri.EscapeDataString(v.Value)}"))
        );

    public async Task<Page> FollowAsync(string url)
    {
        await NodeJs.RequirePackagesAsync("ops/grafana");
        Assert.StartsWith(Dashboards, url, StringComparison.Ordinal);
        await OneAtATime.WaitAsync(TestContext.Current.CancellationToken);
        try
        {
            var visit = new
            {
                url,
                Zone,
                Postgres,
                Prometheus,
            };
            await Node.Value.StandardInput.WriteLineAsync(JsonSerializer.Serialize(visit, JsonSerializerOptions.Web));
            var line = await Node.Value.StandardOutput.ReadLineAsync().WaitAsync(Deadline);
            Assert.True(line is not null, "Node.js has exited. Run npm ci in ops/grafana.");
            var response = JsonSerializer.Deserialize<Response>(line, JsonSerializerOptions.Web)!;
            Assert.True(response.Page is not null, $"{url}: {response.Error}");
            Assert.Empty(
                response.Page.Panels.Where(p => p.Error is not null).Select(p => $"{url}: {p.Title} {p.Error}")
            );
            return response.Page;
        }
        finally
        {
            OneAtATime.Release();
        }
    }

    public static long Milliseconds(DateTime time) => new DateTimeOffset(time).ToUnixTimeMilliseconds();

    static DateTime Time(string text) =>
        DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture).UtcDateTime;

    sealed record Response(Page? Page, string? Error);
}
