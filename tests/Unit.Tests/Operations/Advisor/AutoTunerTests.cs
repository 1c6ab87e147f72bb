using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Advisor.Tuning;
using Pipeline.Processors;
using static Pipeline.Helpers.Samples.Examples;

namespace Pipeline.Unit.Tests.Operations.Advisor;

public sealed class AutoTunerTests
{
    readonly ProcessorsOptions _settings = new() { BatchEventsMax = 10 };
    readonly AdvisorOptions _options = new() { AutoTune = true };
    readonly AutoTuner _tuner;

    public AutoTunerTests() =>
        _tuner = new(new("1.0", "", () => []) { Settings = _settings }, _options, NullLogger<AutoTuner>.Instance);

    (int, int) Settings => (_settings.BatchEventsMax, _settings.ConcurrentBatchesMax);

    /// <summary>One interval behind a backlog, with full batches and the current settings.</summary>
    TuningStep? Observe(long perSecond, Func<ConsumerLoad, ConsumerLoad>? change = null, double memoryUse = 0.2)
    {
        var load = Behind with
        {
            Records = perSecond * 60,
            Batches = perSecond * 60 / _settings.BatchEventsMax,
            Workers = _settings.ConcurrentBatchesMax,
            BusyS = _settings.ConcurrentBatchesMax * 60,
        };
        return _tuner.Observe(
            With(change?.Invoke(load) ?? load) with
            {
                Settings = new(
                    _settings.BatchEventsMax,
                    _settings.BatchLinger.TotalMilliseconds,
                    _settings.ConcurrentBatchesMax
                ),
                Resources = Processor.Resources with { MemoryUse = memoryUse },
            }
        );
    }

    [Fact]
    public void Auto_tuning_is_off_by_default()
    {
        _options.AutoTune = new AdvisorOptions().AutoTune;

        Assert.Null(Observe(1000));
        Assert.Equal((10, 3), Settings);
    }

    [Fact]
    public void The_tuner_changes_one_setting_at_a_time_and_stops_at_the_bounds()
    {
        (_options.AutoTuneBatchEventsMax, _options.AutoTuneConcurrencyMax) = (100, 8);

        var steps = Enumerable.Range(0, 20).Select(_ => Observe(Settings.Item1 * Settings.Item2 * 10)).ToList();

        Assert.Equal(
            [
                ("BatchEventsMax", 10, 40, "kept"),
                ("BatchEventsMax", 40, 100, "kept"),
                ("ConcurrentBatchesMax", 3, 6, "kept"),
                ("ConcurrentBatchesMax", 6, 8, "kept"),
            ],
            steps.OfType<TuningStep>().Select(s => (s.Setting, s.From, s.To, s.Outcome))
        );
        Assert.Equal((100, 8), Settings);
    }

    [Fact]
    public void A_gain_within_the_noise_is_reverted_and_not_tried_again_soon()
    {
        var steps = Enumerable.Range(0, 25).Select(_ => Observe(Settings == (10, 3) ? 1000 : 1050)).ToList();

        Assert.Equal(
            [("BatchEventsMax", "reverted", 1000, 1050), ("ConcurrentBatchesMax", "reverted", 1000, 1050)],
            steps.OfType<TuningStep>().Select(s => (s.Setting, s.Outcome, s.BeforePerS, s.AfterPerS))
        );
        Assert.Equal((10, 3), Settings);
    }

    [Fact]
    public void The_tuner_shortens_the_linger_if_partitions_spend_most_of_their_time_lingering()
    {
        (_settings.BatchEventsMax, _settings.BatchLinger) = (5000, TimeSpan.FromSeconds(4));

        Observe(1000, load => load with { Batches = 150, BusyS = 10 });

        Assert.Equal(TimeSpan.FromSeconds(1), _settings.BatchLinger);
    }

    [Theory]
    [InlineData(0.6, 6)]
    [InlineData(0.85, 3)]
    public void The_tuner_adds_workers_only_if_the_CPU_has_spare_capacity(double cpuUse, int workers)
    {
        _settings.BatchEventsMax = 5000;

        _tuner.Observe(With(Behind) with { Resources = Processor.Resources with { MachineCpuUse = cpuUse } });

        Assert.Equal((5000, workers), Settings);
    }

    [Fact]
    public void The_tuner_does_nothing_without_a_backlog_or_while_batches_fail()
    {
        Observe(1000, load => load with { Lag = 50 });
        Assert.Equal((10, 3), Settings);
        Observe(1000, load => load with { Failures = 1 });
        Assert.Equal((10, 3), Settings);
    }

    [Fact]
    public void A_gain_does_not_count_if_the_partitions_changed()
    {
        Observe(1000);

        var step = Observe(4000, load => load with { Partitions = new Dictionary<string, int> { ["running"] = 24 } });

        Assert.Equal(("reverted", (10, 3)), (step?.Outcome, Settings));
    }

    [Theory]
    [InlineData(1, 0.2)]
    [InlineData(0, 0.9)]
    public void Lasting_failures_or_a_lack_of_memory_lead_back_to_the_configured_values(int failures, double memoryUse)
    {
        foreach (var rate in (int[])[1000, 2000, 4000])
            Observe(rate);
        Assert.Equal((640, 3), Settings);

        var outcomes = Enumerable
            .Range(0, 4)
            .Select(_ => Observe(8000, load => load with { Failures = failures }, memoryUse)?.Outcome);

        Assert.Equal(["reverted", "backed_off", "backed_off", null], outcomes.ToList());
        Assert.Equal((10, 3), Settings);
    }
}
