using System.Net;
using System.Net.Sockets;
using Npgsql;
using OpenTelemetry.Metrics;
using Pipeline.Cli.Demo.Shared;
using Pipeline.Hosting;
using Pipeline.Hosting.Lifetime;
using Pipeline.Ingest;
using Pipeline.Processors;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Cli.Demo;

/// <summary>
/// Runs the embedded broker and both hosts on loopback. The hosts get only the settings below, so that a demo on a
/// production machine can't reach production servers.
/// </summary>
sealed class DemoHosts(string postgres, CancellationToken cancellationToken) : IAsyncDisposable
{
    const int Partitions = 12;

    readonly InProcessBroker _broker = new(
        [
            (Topics.EfficiencyEvents, Partitions),
            (Topics.AnalysisRequests, Partitions),
            (Topics.AnalysisResults, Partitions),
        ],
        isQuiet: true
    );
    readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    readonly List<WebApplication> _apps = [];

    public string Kafka => _broker.Address;

    /// <summary>Canceled by the caller's token, or when a host stops.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public bool HasCrashed => _apps.Exists(app => app.Services.GetRequiredService<GracefulStop>().HasServiceCrashed);

    /// <param name="port">Ingest's port, or 0 for any.</param>
    public async Task<(Uri Ingest, Uri Processors)> StartAsync(int port)
    {
        // Clear this variable, because the telemetry exporter reads it directly from the environment.
        Environment.SetEnvironmentVariable("OTEL_EXPORTER_OTLP_ENDPOINT", null);
        // Bypass any configured HTTP proxy, because it can't reach the hosts on loopback.
        var noProxy = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", $"127.0.0.1,{noProxy}");

        // Migrate first, because a running host would retry a failed migration forever.
        await using (var database = SessionSettings.CreateDataSource(new NpgsqlConnectionStringBuilder(postgres)))
            await new Migrations(database).ApplyAsync(Stopping);
        var processors = await StartAsync(
            ProcessorsHost.Program("pipeline process") with
            {
                SharesProcess = true,
            },
            port: 0,
            new()
            {
                ["Pipeline:Processors:Roles"] = "events-postgres,failures,analysis,results-postgres,schedules",
                ["Pipeline:Processors:TaskTimesInterval"] = "0s",
                // The charts on Status come from the snapshots.
                ["Pipeline:Advisor:SnapshotInterval"] = "10s",
                ["Pipeline:Analysis:GrpcAddress"] = "",
                ["Pipeline:Analysis:Python"] = OperatingSystem.IsLinux() ? "on" : "off",
            }
        );
        var environment = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        var ingest = await StartAsync(
            IngestHost.Program("pipeline ingest"),
            ChoosePort(port),
            new(environment.GetSection("Pipeline:Ingest:AllowedOrigins").AsEnumerable())
            {
                ["Pipeline:Analysis:Engines:0"] = processors.ToString(),
                ["Pipeline:Ingest:Operations"] = "true",
                ["Pipeline:Ingest:Demo"] = "true",
                ["Pipeline:Ingest:StopDelay"] = "0s",
            }
        );
        return (ingest, processors);
    }

    async Task<Uri> StartAsync(HostProgram host, int port, Dictionary<string, string?> settings)
    {
        settings["urls"] = $"http://127.0.0.1:{port}";
        // Allow names such as host.docker.internal, which containers use to reach the host machine.
        settings["Pipeline:Auth:HostNames"] =
            $"*.internal,{Environment.GetEnvironmentVariable("Pipeline__Auth__HostNames")}";
        settings["Logging:LogLevel:Default"] = "Error";
        settings["Pipeline:Kafka:BootstrapServers"] = Kafka;
        // The embedded broker holds an empty fetch for its whole timeout, even if a record arrives.
        settings["Pipeline:Kafka:Client:fetch_wait_max_ms"] = "50";
        settings["Pipeline:Postgres:ConnectionString"] = postgres;
        var isolated = host with
        {
            Add = builder =>
            {
                builder.Configuration.Sources.Clear();
                builder.Configuration.AddInMemoryCollection(settings);
                host.Add(builder);
            },
        };
        // Pass the address as an argument too, because Build validates it before it calls Add.
        var app = isolated.Build([$"--urls={settings["urls"]}", "--environment=Production"]);
        _apps.Add(app);
        // Don't use HostProgram.RunAsync, which exits at a second Ctrl-C, before the demo's data is removed.
        app.Services.GetRequiredService<MeterProvider>();
        host.Map(app);
        app.Lifetime.ApplicationStopping.Register(() => _ = _stopping.CancelAsync());
        await app.StartAsync(Stopping);
        return new Uri(app.Urls.First());
    }

    /// <returns>The requested port if it is available; otherwise 0, which selects any free port.</returns>
    static int ChoosePort(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return port;
        }
        catch (SocketException e)
        {
            Console.WriteLine($"Port {port} is not available ({e.Message}), so the demo uses a free port.");
            return 0;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(
            _apps.Select(app =>
                app.Services.GetRequiredService<GracefulStop>().IgnoreServiceCrashAsync(app.StopAsync())
            )
        );
        foreach (var app in _apps)
            await app.DisposeAsync();
        _broker.Dispose();
        _stopping.Dispose();
    }
}
