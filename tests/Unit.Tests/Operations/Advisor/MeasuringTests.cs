using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Unit.Tests.Operations.Advisor;

public sealed class MeasuringTests
{
    static ServiceProvider NewHost() => new ServiceCollection().AddMetrics().BuildServiceProvider();

    static MetricSampler Sample(ServiceProvider host, params string[] labels) =>
        new(host.GetRequiredService<IMeterFactory>(), new Dictionary<string, string[]> { ["wanted"] = labels });

    static Meter MeterOf(ServiceProvider host) => host.GetRequiredService<IMeterFactory>().Create("test");

    [Fact]
    public void A_histogram_is_summed_by_label_for_one_interval_and_one_host()
    {
        using ServiceProvider host = NewHost(),
            other = NewHost();
        using var sampler = Sample(host, "road");
        var histogram = MeterOf(host).CreateHistogram<double>("wanted");
        foreach (var value in (double[])[10, 11, 61])
            histogram.Record(value, new("ignored", $"{value}"), new("road", "a"));
        MeterOf(other).CreateHistogram<double>("wanted").Record(1000);

        Assert.Equal([new Sample("a", "", 82, Count: 3, Over10: 2, Over60: 1)], sampler.Take()["wanted"]);
        Assert.Empty(sampler.Take());
    }

    [Fact]
    public void A_running_total_becomes_its_increase_even_if_it_restarts()
    {
        using var host = NewHost();
        using var sampler = Sample(host);
        var totals = new Queue<double>([5, 12, 3]);
        MeterOf(host).CreateObservableCounter("wanted", totals.Dequeue);

        Assert.Equal([5, 7, 3], Enumerable.Range(0, 3).Select(_ => sampler.Take()["wanted"].Single().Value).ToList());
    }

    [Fact]
    public void Only_the_allowed_cores_count_and_guest_time_does_not_count_twice()
    {
        string[] stat =
        [
            "cpu  999 999 999 999 999 999 999 999 999 999",
            "cpu0 100 0 0 900 0 0 0 0 0 0",
            "cpu1 1 2 4 8 16 32 64 128 256 512",
            "cpu64 100 0 0 900 0 0 0 0 0 0",
            "intr 1 2 3 4 5 6",
        ];

        Assert.Equal((255, 24), ResourceMeter.SumTicks(stat, coreMask: 0b10));
        Assert.Equal((1255, 924), ResourceMeter.SumTicks(stat, coreMask: -1));
    }

    [Fact]
    public void Tenants_past_the_limit_count_only_in_the_total()
    {
        var counter = new TenantCounter();
        counter.Add("large", 5);
        for (var i = 0; i < 20_000; i++)
            counter.Add($"{i}", 1);
        counter.Add("large", 5);

        Assert.Equal(new TenantLoad("large", 10, 20_010), counter.Take());
        Assert.Null(counter.Take());
    }
}
