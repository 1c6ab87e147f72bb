using System.Globalization;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;

namespace Pipeline.Unit.Tests.MetricOracle;

/// <summary>
/// Edge cases of slots, sessions and buckets. The expected values are literals, calculated from the definitions.
/// </summary>
public sealed class OracleTimeTests
{
    [Fact]
    public void Slots_are_joined_if_they_are_at_most_the_gap_apart()
    {
        Assert.Equal(110, ActiveS(100, "12:00:00", "12:01:40"));
        Assert.Equal(20, ActiveS(100, "12:00:00", "12:01:50"));
        Assert.Equal(120, ActiveS(110, "12:00:00", "12:01:50"));
        Assert.Equal(120, ActiveS(119, "12:00:09.999999", "12:01:50"));
        Assert.Equal(20, ActiveS(100, "12:00:09.999999", "12:01:50"));

        static long ActiveS(int gapS, params string[] times) =>
            Of(times).User("u", new OracleQuery { GapS = gapS }).ActiveTimeS!.Value;
    }

    [Fact]
    public void A_pause_of_30_minutes_continues_a_session_and_a_longer_one_ends_it()
    {
        var joined = Of("12:00:00", "12:30:00").User("u");
        var split = Of("12:00:00", "12:30:10").User("u");
        Assert.Equal((1, 1810, 1790), (joined.Sessions, joined.SessionTimeS, joined.IdleTimeS));
        Assert.Equal((2, 20, 0), (split.Sessions, split.SessionTimeS, split.IdleTimeS));
    }

    [Theory]
    [InlineData("1800000", 1810, 0)]
    [InlineData("1800000.001", 10, 1)]
    [InlineData("0", 10, 0)]
    [InlineData("0.0004", 10, 0)]
    [InlineData("0.0005", 20, 0)]
    [InlineData("-0.001", 10, 1)]
    public void A_duration_occupies_the_slots_from_its_start_to_its_end(string ms, long activeS, long outliers)
    {
        var metrics = MetricsOracle.Of([Raw.Load("2024-05-06T12:00:00Z", ms)]).User("u");
        Assert.Equal((activeS, outliers), (metrics.ActiveTimeS, metrics.DurationOutliers));
    }

    /// <summary>
    /// Covers a 45-minute mask with and without a raised duration limit, and an annotation task that was open for a
    /// long time.
    /// </summary>
    [Fact]
    public void A_long_duration_counts_only_within_the_limit_and_a_task_duration_never_counts()
    {
        var mask = Raw.Annotation("2024-05-06T12:00:00Z", "create", ms: "2700000");
        var (longer, usual) = (
            MetricsOracle.Of([mask with { DurationMsMax = 3_600_000 }]).User("u"),
            MetricsOracle.Of([mask]).User("u")
        );
        Assert.Equal((2710, 2_700_000, 0), (longer.ActiveTimeS, longer.TotalTime, longer.DurationOutliers));
        Assert.Equal((10, 0, 1), (usual.ActiveTimeS, usual.TotalTime, usual.DurationOutliers));
        var task = Raw.Event(
            "2024-05-06T12:00:00Z",
            "task_status",
            """{"type":"submit","taskId":"t","duration":1200000}"""
        );
        Assert.Equal(
            (10, 10, 0),
            (
                MetricsOracle.Of([task]).User("u").ActiveTimeS,
                MetricsOracle.Of([task]).User("u").SessionTimeS,
                MetricsOracle.Of([task]).User("u").DurationOutliers
            )
        );
    }

    [Fact]
    public void A_session_counts_in_the_window_where_it_starts_and_its_time_is_split_between_windows()
    {
        // 11:59:30 and 12:01:00 are 90 s apart: slots 11:59:30 to 12:01:00 are active, three of them before noon.
        var oracle = Of("11:59:30", "12:01:00");
        var before = oracle.User(
            "u",
            new OracleQuery { Window = Window.Of("2024-05-06T11:45:00Z", "2024-05-06T12:00:00Z") }
        );
        var after = oracle.User(
            "u",
            new OracleQuery { Window = Window.Of("2024-05-06T12:00:00Z", "2024-05-06T12:15:00Z") }
        );
        Assert.Equal((1, 30, 30, 1), (before.Sessions, before.SessionTimeS, before.ActiveTimeS, before.Events));
        Assert.Equal((0, 70, 70, 1), (after.Sessions, after.SessionTimeS, after.ActiveTimeS, after.Events));
    }

    [Fact]
    public void A_window_between_two_events_has_session_time_but_no_events()
    {
        var metrics = Of("11:40:00", "12:09:00")
            .User("u", new OracleQuery { Window = Window.Of("2024-05-06T11:45:00Z", "2024-05-06T12:00:00Z") });
        Assert.Equal(
            (0, 0, 900, 0, 1m),
            (metrics.Events, metrics.ActiveTimeS, metrics.SessionTimeS, metrics.ActiveUsers, metrics.IdleRatio)
        );
    }

    [Fact]
    public void Gaps_are_filled_across_projects_for_a_user_but_not_for_a_single_project()
    {
        var oracle = MetricsOracle.Of([
            Raw.Click("2024-05-06T12:00:00Z", project: "p"),
            Raw.Click("2024-05-06T12:01:30Z", project: "q"),
            Raw.Click("2024-05-06T12:03:00Z", project: "p"),
            Raw.Click("2024-05-06T12:00:00Z", user: "v", project: "p"),
        ]);
        Assert.Equal(190, oracle.User("u").ActiveTimeS);
        Assert.Equal(20, oracle.User("u", new OracleQuery { Projects = ["p"] }).ActiveTimeS);
        Assert.Equal(30, oracle.Project("p").ActiveTimeS);
        Assert.Equal(10, oracle.Project("q").ActiveTimeS);
        Assert.Equal(200, oracle.Query(new OracleQuery { Projects = ["p", "q"] }).ActiveTimeS);
    }

    [Theory]
    [InlineData("Europe/Berlin", "2024-03-31T12:00:00Z", "2024-03-30T23:00:00Z", 23)]
    [InlineData("Europe/Berlin", "2024-10-27T12:00:00Z", "2024-10-26T22:00:00Z", 25)]
    [InlineData("America/New_York", "2024-11-03T12:00:00Z", "2024-11-03T04:00:00Z", 25)]
    [InlineData("Australia/Lord_Howe", "2024-10-06T00:00:00Z", "2024-10-05T13:30:00Z", 23.5)]
    [InlineData("Asia/Kathmandu", "2024-05-06T00:00:00Z", "2024-05-05T18:15:00Z", 24)]
    // Cairo's clocks went from 00:00 to 01:00, so that day has no midnight and begins at 01:00.
    [InlineData("Africa/Cairo", "2024-04-26T12:00:00Z", "2024-04-25T22:00:00Z", 23)]
    // Havana's clocks went from 01:00 back to 00:00, so that day has two midnights and begins at the first.
    [InlineData("America/Havana", "2024-11-03T12:00:00Z", "2024-11-03T04:00:00Z", 25)]
    // The clocks in St. John's went from 00:01 back to 23:01, so that day began, ended and began again.
    [InlineData("America/St_Johns", "2010-11-07T12:00:00Z", "2010-11-07T02:30:00Z", 25)]
    public void The_start_and_length_of_a_day_follow_its_time_zone(string zone, string at, string start, double hours)
    {
        var noon = DateTimeOffset.Parse(at, CultureInfo.InvariantCulture);
        var window = new Window(noon.AddDays(-2), noon.AddDays(2));
        var day = Of(at)
            .Series(new OracleQuery { Window = window }, BucketSize.Day, Zone(zone))
            .Single(b => b.Metrics.Events == 1);
        Assert.Equal(DateTimeOffset.Parse(start, CultureInfo.InvariantCulture), day.Start);
        Assert.Equal(hours, (day.Window.To! - day.Window.From!).Value.TotalHours);
    }

    [Fact]
    public void Hourly_buckets_follow_local_time_and_a_repeated_hour_is_two_buckets()
    {
        Assert.Equal(
            ["09:15", "10:15"],
            Starts(BucketSize.Hour, "Asia/Kathmandu", "2024-05-06T09:30:00Z", "2024-05-06T11:15:00Z")
        );
        Assert.Equal(
            ["04:00", "05:00", "06:00", "07:00"],
            Starts(BucketSize.Hour, "America/New_York", "2024-11-03T04:00:00Z", "2024-11-03T08:00:00Z")
        );
        Assert.Equal(
            ["06:00", "07:00"],
            Starts(BucketSize.Hour, "America/New_York", "2024-03-10T06:00:00Z", "2024-03-10T08:00:00Z")
        );
    }

    [Fact]
    public void Weeks_begin_on_monday_and_the_first_and_last_are_cut_by_the_window()
    {
        var weeks = Of("12:00:00")
            .Series(
                new OracleQuery { Window = Window.Of("2024-03-28T00:00:00Z", "2024-04-09T00:00:00Z") },
                BucketSize.Week,
                Zone("Europe/Berlin")
            );
        Assert.Equal(
            [
                ("2024-03-24 23:00", "2024-03-28 00:00", "2024-03-31 22:00"),
                ("2024-03-31 22:00", "2024-03-31 22:00", "2024-04-07 22:00"),
                ("2024-04-07 22:00", "2024-04-07 22:00", "2024-04-09 00:00"),
            ],
            weeks.Select(w => (Minute(w.Start), Minute(w.Window.From!.Value), Minute(w.Window.To!.Value)))
        );

        static string Minute(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
    }

    [Fact]
    public void An_open_series_begins_with_the_first_slot_and_not_with_the_first_event()
    {
        var series = MetricsOracle
            .Of([Raw.Load("2024-05-06T12:00:05Z", "10000")])
            .Series(new OracleQuery(), BucketSize.Hour, TimeZoneInfo.Utc);
        Assert.Equal(
            [(11, 10L, 0L), (12, 10L, 1L)],
            series.Select(b => (b.Start.Hour, b.Metrics.ActiveTimeS!.Value, b.Metrics.Events))
        );
        Assert.Empty(MetricsOracle.Of([]).Series(new OracleQuery(), BucketSize.Hour, TimeZoneInfo.Utc));
    }

    [Fact]
    public void Windows_not_aligned_to_15_minutes_and_gaps_out_of_range_are_rejected()
    {
        Assert.Throws<ArgumentException>(() => Window.Of("2024-05-06T12:01:00Z", "2024-05-06T13:00:00Z"));
        Assert.Throws<ArgumentOutOfRangeException>(() => Of("12:00:00").User("u", new OracleQuery { GapS = 29 }));
        Assert.Throws<ArgumentOutOfRangeException>(() => Of("12:00:00").User("u", new OracleQuery { GapS = 601 }));
    }

    static List<string> Starts(BucketSize size, string zone, string from, string to) =>
        [
            .. Of(from)
                .Series(new OracleQuery { Window = Window.Of(from, to) }, size, Zone(zone))
                .Select(b => b.Start.ToString("HH:mm", CultureInfo.InvariantCulture)),
        ];

    static TimeZoneInfo Zone(string name) => TimeZoneInfo.FindSystemTimeZoneById(name);

    /// <summary>Creates an oracle with clicks at these times. A time without a date is on 6 May 2024.</summary>
    static MetricsOracle Of(params string[] times) =>
        MetricsOracle.Of(
            times.Select(t => Raw.Click(t.Contains('T', StringComparison.Ordinal) ? t : $"2024-05-06T{t}Z"))
        );
}
