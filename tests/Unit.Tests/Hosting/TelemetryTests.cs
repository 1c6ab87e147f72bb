using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class TelemetryTests : IAsyncLifetime
{
    readonly Meter _meter = new("Pipeline.Test" + Guid.NewGuid());
    readonly HttpClient _client = new();
    WebApplication _app = null!;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddTelemetry();
        _app = builder.Build();
        _app.MapMetrics();
        await _app.StartAsync();
        _client.BaseAddress = new Uri(_app.Urls.Single());
        // Prometheus sends this Accept header.
        _client.DefaultRequestHeaders.Accept.ParseAdd(
            "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.2"
        );
    }

    async Task<PrometheusMetrics> ScrapeAsync(string path = "metrics") =>
        PrometheusMetrics.Read(await _client.GetStringAsync(path));

    [Fact]
    public async Task Every_kind_of_instrument_is_exported_in_valid_Prometheus_format()
    {
        _meter.CreateCounter<long>("longs", description: "first line\nsecond \\ line").Add(3);
        _meter.CreateCounter<double>("doubles_total").Add(1.5);
        _meter.CreateUpDownCounter<long>("up_down").Add(-2);
        _meter.CreateObservableGauge("gauge", () => 7L);
        _meter.CreateObservableGauge("gauge.of-doubles", () => double.NaN);
        _meter
            .CreateHistogram<double>(
                "seconds",
                advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 1] }
            )
            .Record(0.5);
        var read = await ScrapeAsync();
        Assert.Equal(3, read.Value("longs_total"));
        Assert.Equal("first line\\nsecond \\\\ line", read.Help["longs_total"]);
        Assert.Equal(1.5, read.Value("doubles_total"));
        Assert.Equal(-2, read.Value("up_down"));
        Assert.Equal(
            ("counter", "gauge", "gauge", "histogram"),
            (read.Types["longs_total"], read.Types["up_down"], read.Types["gauge"], read.Types["seconds"])
        );
        Assert.Equal(7, read.Value("gauge"));
        Assert.Equal(double.NaN, read.Value("gauge_of_doubles"));
        Assert.Equal(
            (0, 1, 1),
            (
                read.Value("seconds_bucket", "le", "0.1"),
                read.Value("seconds_bucket", "le", "1"),
                read.Value("seconds_bucket", "le", "+Inf")
            )
        );
        Assert.Equal((0.5, 1), (read.Value("seconds_sum"), read.Value("seconds_count")));
    }

    [Fact]
    public async Task Label_values_with_special_characters_round_trip()
    {
        string[] values = ["plain", "with \"quotes\"", "back\\slash", "line\nfeed", "a=b,c}", "é漢😀", ""];
        var counter = _meter.CreateCounter<long>("n");
        foreach (var value in values)
            counter.Add(
                1,
                new KeyValuePair<string, object?>("the.label", value),
                new KeyValuePair<string, object?>("number", 5)
            );
        var read = await ScrapeAsync();
        Assert.Equal(values.Order(), read.Samples.Select(s => s.Labels["the_label"]).Order());
        Assert.All(read.Samples, s => Assert.Equal("5", s.Labels["number"]));
    }

    [Fact]
    public async Task Concurrent_scrapes_do_not_interfere()
    {
        var counter = _meter.CreateCounter<long>("n");
        counter.Add(1);
        await Parallel.ForAsync(0, 50, async (i, _) =>
            Assert.Equal(1, (await ScrapeAsync(i % 2 == 0 ? "metrics" : "api/v1/metrics")).Value("n_total"))
        );
    }

    /// <summary>Units and scopes are not added to the name.</summary>
    [Fact]
    public async Task A_metric_is_named_after_its_instrument()
    {
        _meter.CreateHistogram<double>("request.duration", unit: "s").Record(1);
        _meter.CreateCounter<long>("read", unit: "By").Add(1);
        var read = await ScrapeAsync();
        Assert.Equal(["read_total", "request_duration"], read.Types.Keys.Order());
        Assert.All(read.Samples, s => Assert.DoesNotContain(s.Labels.Keys, l => l != "le"));
    }

    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        _client.Dispose();
        await _app.DisposeAsync();
    }
}
