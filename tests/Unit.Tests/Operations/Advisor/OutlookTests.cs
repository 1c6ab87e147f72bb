using Pipeline.Helpers.Samples;
using Pipeline.Operations.Advisor.Rules;
using Pipeline.Operations.Advisor.Snapshots;
using static Pipeline.Helpers.Samples.Examples;

namespace Pipeline.Unit.Tests.Operations.Advisor;

/// <summary>The score, the trends and the forecasts.</summary>
public sealed class OutlookTests
{
    const double GiB = 1L << 30;

    static List<Snapshot> Minutes(Snapshot snapshot, int from = 0) =>
        [.. Enumerable.Range(from, 5).Select(minutes => snapshot.MinutesAgo(minutes))];

    static Snapshot Costing(double cpuS, long records = 6000) =>
        With(Calm with { Records = records }) with
        {
            Resources = Processor.Resources with { CpuS = cpuS },
        };

    [Fact]
    public void The_score_is_the_share_of_the_measured_objectives_that_are_met()
    {
        var objectives = Objectives.Of([IngestProcess, Processor with { Stored = new StoredEvents(1000, 0, 20, 1) }]);

        Assert.Equal(
            [("stored_within_10s", 0.98, false), ("analyses_accepted", null, null)],
            objectives.Where(o => o.Holds != true).Select(o => (o.Name, o.Actual, o.Holds))
        );
        Assert.Equal(83, Objectives.Score(objectives));
        Assert.Null(Objectives.Score(Objectives.Of([])));
    }

    [Fact]
    public void An_upgrade_that_costs_more_CPU_is_reported_first()
    {
        var upgraded = Minutes(Costing(12.2) with { Version = "2.0" });

        var trends = Trends.Since(Minutes(Costing(10), from: 10), History(upgraded)).ToList();

        Assert.Equal(
            ("previous_version", "cpu_per_event", 0.22),
            (trends[0].Against, trends[0].Metric, trends[0].Change)
        );
        Assert.All(trends.Skip(1), trend => Assert.Equal(0, trend.Change));
    }

    [Fact]
    public void A_quiet_day_is_not_a_regression()
    {
        var (busy, quiet) = (Costing(10), Costing(2, records: 60));
        var baseline = new Baseline(Now.AddHours(-1), Trends.CostsOf([.. Minutes(busy), .. Minutes(quiet)]));
        var onlyBusy = baseline with { Costs = Trends.CostsOf(Minutes(busy)) };

        var trend = Trends.Since(baseline, History(Minutes(quiet))).Single(t => t.Metric == "cpu_per_event");

        Assert.Equal(0, trend.Change);
        Assert.Empty(Trends.Since(onlyBusy, History(Minutes(quiet))));
    }

    [Fact]
    public void A_replay_or_a_redrive_is_not_a_regression()
    {
        var redriving = Costing(10) with { Stored = new StoredEvents(6000, 26e6, 100, 100) };
        var history = History([.. Minutes(Costing(100) with { RanReplay = true }), .. Minutes(redriving, from: 5)]);

        var trends = Trends.Since(Minutes(Costing(10), from: 20), history);

        Assert.Equal([0], trends.Select(t => t.Change).Distinct());
    }

    static SnapshotHistory Hours(Func<int, Reserve> hoursAgo) =>
        History(Enumerable.Range(0, 6).Select(h => Processor.MinutesAgo(60 * h) with { Reserves = [hoursAgo(h)] }));

    [Theory]
    [InlineData(1.0, 48, true)]
    [InlineData(0.1, 480, false)]
    [InlineData(0.0, null, false)]
    [InlineData(-1.0, null, false)]
    public void A_disk_runs_out_at_the_rate_at_which_it_fills(double gibPerHour, int? hours, bool isUrgent)
    {
        var history = Hours(h => new Reserve(Reserve.DiskBytes, "kafka", Left: (48 + h * gibPerHour) * GiB));

        var forecast = Assert.Single(Forecasts.Of(history, null));

        Assert.Equal(hours, forecast.RunsOutAt is { } at ? (int?)Math.Round((at - Now).TotalHours) : null);
        Assert.Equal(isUrgent, forecast.IsUrgent);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(59, false)]
    [InlineData(60, true)]
    public void A_disk_has_a_forecast_after_an_hour_but_a_full_one_is_urgent_at_once(int minutes, bool hasForecast)
    {
        static Snapshot Ago(int minutes) =>
            Processor.MinutesAgo(minutes) with
            {
                Reserves =
                [
                    new Reserve(Reserve.DiskBytes, "kafka", Left: (100 + minutes) * GiB),
                    new Reserve(Reserve.DiskBytes, "postgres", Used: (100 - minutes) * GiB),
                    new Reserve(Reserve.DiskBytes, "rabbitmq", Left: 0),
                ],
            };

        Assert.Collection(
            Forecasts.Of(History(Enumerable.Range(0, minutes + 1).Select(Ago)), null),
            kafka => Assert.Equal((hasForecast, hasForecast), (kafka.RunsOutAt is not null, kafka.IsUrgent)),
            postgres => Assert.Equal(hasForecast, postgres.Summary.Contains("grows", StringComparison.Ordinal)),
            full => Assert.True(full.IsUrgent)
        );
    }

    [Fact]
    public void The_forecast_for_PostgreSQL_needs_the_size_of_its_disk()
    {
        var history = Hours(h => new Reserve(Reserve.DiskBytes, "postgres", Used: (10 - h) * GiB));

        Assert.Null(Assert.Single(Forecasts.Of(history, null)).RunsOutAt);
        Assert.Equal(Now.AddHours(20), Forecasts.Of(history, 30L << 30)[0].RunsOutAt!.Value, TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(600, 1)]
    [InlineData(1, 0)]
    public void Retention_runs_out_only_while_events_wait(double oldestS, int expected)
    {
        var history = History(
            Enumerable
                .Range(0, 5)
                .Select(minutes =>
                    IngestProcess.MinutesAgo(minutes) with
                    {
                        Ingest = Accepting with { OldestUnstoredS = oldestS },
                        Reserves = [new Reserve(Reserve.RetentionSeconds, "kafka", Left: 3600 + 60 * minutes)],
                    }
                )
        );

        Assert.Equal(
            Enumerable.Repeat<(DateTime?, bool)>((Now.AddHours(1), true), expected),
            Forecasts.Of(history, null).Select(f => (f.RunsOutAt, f.IsUrgent))
        );
    }
}
