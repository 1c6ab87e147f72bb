using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Tests.Simulation;

/// <summary>The simulation produces the rates and shares that its options specify.</summary>
public sealed class ShareTests
{
    static readonly SimulationOptions Options = new()
    {
        Users = 20,
        Days = 14,
        Projects = 4,
        Until = ObservedEvent.Until,
    };

    [Theory]
    [InlineData(3)]
    [InlineData(20)]
    [InlineData(120)]
    [InlineData(1500)]
    public void The_number_of_events_per_worked_hour_matches_the_rate(double rate)
    {
        var options = Options with { Rate = rate, Users = rate < 10 ? 200 : 20, Days = 28 };
        Assert.InRange(
            new SimulatedWork(options).Events().Count() / Schedule.SumWorkedHours(options),
            0.9 * rate,
            1.1 * rate
        );
    }

    [Fact]
    public void The_rate_changes_the_event_density_but_not_the_working_hours()
    {
        static List<(int, long)> Hours(SimulationOptions options) =>
            [
                .. new SimulatedWork(options)
                    .Events()
                    .Select(e => (e.User, e.OccurredAtMs / 3_600_000))
                    .Distinct()
                    .Order(),
            ];
        var (sparse, dense) = (Hours(Options with { Rate = 60 }), Hours(Options with { Rate = 600 }));
        Assert.Empty(sparse.Except(dense));
        // If a person worked for only a minute of an hour, the sparse run may have no event in that hour.
        Assert.InRange(sparse.Count / (double)dense.Count, 0.95, 1);
    }

    [Fact]
    public void A_target_event_count_determines_the_rate()
    {
        var year = new SimulationOptions
        {
            Users = 300,
            Days = 365,
            Projects = 30,
            Presence = 0.02,
            Until = ObservedEvent.Until,
        };
        Assert.InRange(new SimulatedWork(year.WithEvents(100_000)).Events().Count(), 90_000, 110_000);
        Assert.Equal(year.WithEvents(100_000).Rate * 5, year.WithEvents(500_000).Rate, 6);
        var weekend = new SimulationOptions { Days = 1, Until = new(2026, 11, 22, 12, 0, 0, TimeSpan.Zero) };
        Assert.Throws<FailureException>(() => weekend.WithEvents(1000));
    }

    [Fact]
    public void Presence_scales_the_hours_worked()
    {
        var options = Options with { Users = 200, Days = 70 };
        Assert.InRange(
            Schedule.SumWorkedHours(options with { Presence = 0.1 }) / Schedule.SumWorkedHours(options),
            0.08,
            0.12
        );
    }

    [Fact]
    public void The_late_share_sets_how_many_events_arrive_over_five_minutes_late()
    {
        Assert.InRange(Share(Options with { LateShare = 0.05 }, IsLate), 0.045, 0.055);
        Assert.Equal(0, Share(Options, IsLate));

        static bool IsLate(SimulatedEvent e) => e.ArrivedAtMs - e.OccurredAtMs > 5 * 60_000;
    }

    [Fact]
    public void Duplicates_repeat_the_bytes_of_an_earlier_event_and_match_their_share()
    {
        var seen = new HashSet<string>();
        int duplicates = 0,
            all = 0;
        foreach (var e in ObservedEvent.Of(Options with { DuplicateShare = 0.1, LateShare = 0.1 }))
        {
            Assert.Equal(e.Event.IsDuplicate, !seen.Add(e.ToString()));
            duplicates += e.Event.IsDuplicate ? 1 : 0;
            all++;
        }
        Assert.InRange(duplicates / (double)(all - duplicates), 0.095, 0.105);
        Assert.Equal(0, Share(Options, e => e.IsDuplicate));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0.1, 2)]
    [InlineData(1, 20)]
    public void The_skew_share_sets_how_many_users_have_a_wrong_clock(double share, int users)
    {
        var skews = new SimulatedWork(Options with { SkewShare = share })
            .Events()
            .GroupBy(e => e.User)
            .Select(user => user.Select(e => e.SkewMs).Distinct().Single())
            .ToList();
        Assert.Equal(20, skews.Count);
        Assert.Equal(users, skews.Count(skew => skew != 0));
        Assert.All(skews.Where(skew => skew != 0), skew => Assert.InRange(Math.Abs(skew), 30_000, 6 * 3_600_000));
    }

    static double Share(SimulationOptions options, Func<SimulatedEvent, bool> predicate)
    {
        int n = 0,
            all = 0;
        foreach (var e in new SimulatedWork(options).Events())
        {
            n += predicate(e) ? 1 : 0;
            all++;
        }
        return n / (double)all;
    }
}
