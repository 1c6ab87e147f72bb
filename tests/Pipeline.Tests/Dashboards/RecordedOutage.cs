using System.Diagnostics;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>A Prometheus server with one hour in which first the processors and then Ingest die.</summary>
public sealed class RecordedOutage : IAsyncLifetime
{
    /// <summary>Minutes of the hour.</summary>
    public const int TrafficStarts = 10,
        IngestRestarts = 15,
        ProcessorsDie = 30,
        IngestDies = 45,
        Ends = 60;

    const int ScrapesPerMinute = 4;
    const string Ingest = "job=\"ingest\",instance=\"a\"",
        Processors = "job=\"processors\",instance=\"b\"";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("outage");
    readonly string _address = $"127.0.0.1:{Ports.Free()}";
    Process? _server;

    internal Viewer Viewer
    {
        get
        {
            Assert.SkipWhen(_server is null, "promtool is not installed: apt-get install prometheus");
            return new(null, $"http://{_address}");
        }
    }

    public static DateTime Minute(double minute) =>
        new DateTime(2026, 9, 30, 12, 0, 0, DateTimeKind.Utc).AddMinutes(minute);

    static IEnumerable<string> Samples() =>
        [
            .. Series($"up{{{Ingest}}}", Ends, m => m < IngestDies ? 1 : 0),
            .. Series($"up{{{Processors}}}", Ends, m => m < ProcessorsDie ? 1 : 0),
            .. Series($"dotnet_process_cpu_time_total{{{Ingest}}}", IngestDies, m =>
                m < IngestRestarts ? m : m - IngestRestarts
            ),
            .. Series($"pipeline_dependency_up{{{Ingest},dependency=\"postgres\"}}", IngestDies, _ => 1),
            .. Series($"pipeline_dependency_up{{{Processors},dependency=\"rabbitmq\"}}", ProcessorsDie, _ => 1),
            .. Series("pipeline_ingest_oldest_unstored_seconds", IngestDies, m => Math.Max(m - ProcessorsDie, 0) * 60),
            .. Series("pipeline_ingest_in_flight_bytes", IngestDies, _ => 0),
            .. Series(
                "http_server_request_duration_count{http_route=\"/api/v1/events/batch\",http_request_method=\"POST\"}",
                IngestDies,
                Traffic
            ),
            .. Series("pipeline_process_conservation_difference", ProcessorsDie, _ => 0),
            .. Series("pipeline_process_lag_records{road=\"events-postgres\"}", ProcessorsDie, _ => 12),
            .. Series(
                "pipeline_process_stored_seconds_bucket{road=\"events-postgres\",le=\"10\"}",
                ProcessorsDie,
                Traffic
            ),
            .. Series("pipeline_process_stored_seconds_count{road=\"events-postgres\"}", ProcessorsDie, Traffic),
            .. Series("pipeline:objective_spent:rate{objective=\"events taken\"}", IngestDies, _ => 1),
            .. Series("pipeline:objective_all:rate{objective=\"events taken\"}", IngestDies, _ => 4),
            .. Series("node_filesystem_avail_bytes{fstype=\"ext4\"}", Ends, _ => 60),
            .. Series("node_filesystem_size_bytes{fstype=\"ext4\"}", Ends, _ => 100),
            .. Alert("Heartbeat", "heartbeat", 0),
            .. Alert("EventsNotStored", "page", ProcessorsDie + 6),
            .. Alert("HostDown", "ticket", ProcessorsDie + 5),
        ];

    static double Traffic(double minute) => Math.Max(minute - TrafficStarts, 0) * 100;

    static IEnumerable<string> Alert(string name, string severity, int since) =>
        Series($"ALERTS{{alertname=\"{name}\",alertstate=\"firing\",severity=\"{severity}\"}}", Ends, _ => 1)
            .Skip(since * ScrapesPerMinute);

    static IEnumerable<string> Series(string name, int until, Func<double, double> valueAt) =>
        from scrape in Enumerable.Range(0, until * ScrapesPerMinute)
        let minute = (double)scrape / ScrapesPerMinute
        select FormattableString.Invariant(
            $"{name} {valueAt(minute)} {new DateTimeOffset(Minute(minute)).ToUnixTimeSeconds()}"
        );

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllLinesAsync($"{_folder}/samples", [.. Samples(), "# EOF"]);
        var (exitCode, output) = await Bash.RunAsync(
            $"promtool tsdb create-blocks-from openmetrics {_folder}/samples {_folder}/data",
            Deadline
        );
        if (exitCode == 127)
            return;
        Assert.True(exitCode == 0, output);
        _server = Process.Start(
            "prometheus",
            [
                "--config.file=/dev/null",
                $"--storage.tsdb.path={_folder}/data",
                $"--web.listen-address={_address}",
                "--log.level=error",
            ]
        );
        await Until.TrueAsync("Prometheus is ready", Deadline, async () =>
            (await Bash.RunAsync($"curl -sf --noproxy '*' http://{_address}/-/ready", Deadline)).ExitCode == 0
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.WaitForExitAsync();
            _server.Dispose();
        }
        _folder.Delete(recursive: true);
    }
}
