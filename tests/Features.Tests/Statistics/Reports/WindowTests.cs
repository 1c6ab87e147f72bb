using System.Globalization;
using System.Text.Json;
using Pipeline.Metrics;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Reports;

/// <summary>The ways in which callers specify a window.</summary>
public sealed class WindowTests
{
    /// <summary>Endpoints that take a window.</summary>
    public static TheoryData<string> Endpoints =>
        [
            "events/stats/u",
            "events/raw-stats/u",
            "events/performance/p",
            "events/analysis/user-behavior/u",
            "events/analysis/operation-patterns/u",
            "events/analysis/efficiency-trends/u",
            "events/analysis/comparison/u",
            "events/analysis/recommendations/u",
            "stats/projects/p",
            "stats/projects/p/users",
            "stats/projects/p/leaderboard",
            "stats/export",
            "stats/quality",
        ];

    [Theory, MemberData(nameof(Endpoints))]
    public async Task A_window_whose_from_is_after_to_is_rejected_with_both_times(string path)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync(
            $"/api/v1/{path}?from=2026-12-02T00:00:00Z&to=2026-12-01T00:00:00Z"
        );
        response.AssertProblem(400, "invalid_range");
        Assert.Equal(
            "from must be earlier than to, but from is 2026-12-02T00:00:00Z and to is 2026-12-01T00:00:00Z.",
            response.Json.GetProperty("detail").GetString()
        );
    }

    [Theory]
    [InlineData("from=2026-12-02&to=2026-12-01&tz=Europe/Berlin", "2026-12-01T23:00:00Z", "2026-11-30T23:00:00Z")]
    [InlineData(
        "from=2026-12-01T12:00:00%2B01:00&to=2026-12-01T10:45:00Z",
        "2026-12-01T11:00:00Z",
        "2026-12-01T10:45:00Z"
    )]
    public async Task The_error_for_a_reversed_window_shows_the_parsed_times(string query, string from, string to)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync(
            $"/api/v1/stats/projects/p/leaderboard?{query}"
        );
        response.AssertProblem(400, "invalid_range");
        Assert.Equal(
            $"from must be earlier than to, but from is {from} and to is {to}.",
            response.Json.GetProperty("detail").GetString()
        );
    }

    [Theory]
    [InlineData("2026-12-07", "UTC", "2026-12-07T00:00:00Z")]
    [InlineData("2026-12-07", "Asia/Kathmandu", "2026-12-06T18:15:00Z")]
    [InlineData("2026-12-07", "America/New_York", "2026-12-07T05:00:00Z")]
    // That day had no midnight: clocks went from 00:00 to 01:00.
    [InlineData("2024-04-26", "Africa/Cairo", "2024-04-25T22:00:00Z")]
    // That day had two midnights: clocks went from 01:00 back to 00:00.
    [InlineData("2024-11-03", "America/Havana", "2024-11-03T04:00:00Z")]
    // Samoa skipped this day.
    [InlineData("2011-12-30", "Pacific/Apia", "2011-12-30T10:00:00Z")]
    public async Task A_date_means_midnight_in_the_requested_time_zone(string date, string zone, string from)
    {
        Assert.Equal(
            from,
            TimeBuckets
                .Begin(DateOnly.Parse(date, CultureInfo.InvariantCulture), TimeZoneInfo.FindSystemTimeZoneById(zone))
                .ToString("yyyy-MM-dd'T'HH:mm:ssK", CultureInfo.InvariantCulture)
        );
        var window = (
            await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/events/raw-stats/u?from={date}&tz={zone}")
        ).Json.GetProperty("window");
        Assert.Equal(from, window.GetProperty("from").GetString());
    }

    [Theory]
    [InlineData("stats/projects/p/throughput?bucket=month&to=2026-12-10", "2026-11-01T00:00:00Z")]
    [InlineData("stats/projects/p/throughput?bucket=week&to=2026-12-10&tz=Asia/Kathmandu", "2026-11-22T18:15:00Z")]
    [InlineData("stats/projects/p/throughput?to=2026-12-10T09:15:00Z&tz=America/New_York", "2026-11-26T05:00:00Z")]
    // These 14 days include one of 23 hours.
    [InlineData("stats/projects/p/throughput?to=2026-03-31&tz=Europe/Berlin", "2026-03-17T23:00:00Z")]
    [InlineData("events/analysis/efficiency-trends/u?bucket=week&to=2026-12-10", "2026-11-09T00:00:00Z")]
    // An explicit start is kept.
    [InlineData("stats/projects/p/throughput?bucket=month&from=2026-11-20&to=2026-12-10", "2026-11-20T00:00:00Z")]
    public async Task A_default_window_starts_with_a_whole_bucket(string path, string start)
    {
        var response = (await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/{path}")).Json;
        Assert.Equal(start, response.GetProperty("window").GetProperty("from").GetString());
        Assert.Equal(start, response.GetProperty("series")[0].GetProperty("start").GetString());
    }

    [Theory]
    [InlineData("stats/projects/p/throughput")]
    [InlineData("events/analysis/efficiency-trends/u")]
    public async Task Weeks_up_to_now_start_on_a_local_Monday(string path)
    {
        var host = await StatisticsHost.GetAsync();
        var series = (await host.GetAsync($"/api/v1/{path}?bucket=week&tz=Asia/Kathmandu")).Json.GetProperty("series");
        var start = series[0].GetProperty("start").GetDateTimeOffset().ToOffset(new TimeSpan(5, 45, 0));
        Assert.Equal((DayOfWeek.Monday, TimeSpan.Zero), (start.DayOfWeek, start.TimeOfDay));
    }

    [Fact]
    public async Task A_trend_omits_the_unfinished_bucket_unless_the_request_specifies_an_end()
    {
        var host = await StatisticsHost.GetAsync();
        var today = DateTime.UtcNow.Date;
        foreach (var day in (int[])[-2, -1, 0])
            await StatisticsHost.StoreAsync(
                host,
                "unfinished",
                "p-unfinished",
                $"{today.AddDays(day):O}",
                5,
                activeSlots: 36
            );
        const string path = "/api/v1/events/analysis/efficiency-trends/unfinished";
        var open = (await host.GetAsync(path)).Json;
        var last = open.GetProperty("series").EnumerateArray().Last().GetProperty("start").GetDateTime();
        // If midnight has passed meanwhile, all three days are finished.
        Assert.Equal(last == today ? 2 : 3, Buckets(open));
        Assert.Equal(3, Buckets((await host.GetAsync($"{path}?to=now")).Json));

        static int Buckets(JsonElement response) => response.GetProperty("trends")[0].GetProperty("buckets").GetInt32();
    }

    [Fact]
    public async Task The_days_parameter_selects_a_window_that_ends_now_and_supports_buckets()
    {
        var host = await StatisticsHost.GetAsync();
        var currentHour = new DateTime(
            DateTime.UtcNow.Ticks / TimeSpan.TicksPerHour * TimeSpan.TicksPerHour,
            DateTimeKind.Utc
        );
        await StatisticsHost.StoreAsync(host, "lately", "lately", $"{currentHour.AddDays(-29):O}", 2);
        await StatisticsHost.StoreAsync(host, "lately", "lately", $"{currentHour.AddDays(-31):O}", 40);
        var response = (
            await host.GetAsync("/api/v1/stats/projects/lately?days=30&bucket=day&_cb=1734540000&_rand=0.5&_t=x")
        ).Json;
        Assert.Equal(2, response.GetProperty("total_annotations").GetInt32());
        Assert.InRange(response.GetProperty("series").GetArrayLength(), 30, 31);
        Assert.Equal(
            2,
            (await host.GetAsync("/api/v1/events/raw-stats/lately?days=30&_cb=1"))
                .Json.GetProperty("total_events")
                .GetInt32()
        );
        // The window is valid. Only InfluxDB is missing.
        (await host.GetAsync("/api/v1/events/performance/lately?days=30&_t=1")).AssertProblem(
            501,
            "influx_not_configured"
        );
    }

    [Theory]
    [InlineData("events/stats/u?days=0", "days")]
    [InlineData("events/stats/u?days=1.5", "days")]
    [InlineData("events/stats/u?days=30&from=2024-01-01T00:00:00Z", "days")]
    [InlineData("events/performance/p?days=400", "days")]
    [InlineData("events/performance/p?days=1&range=24h", "days")]
    [InlineData("events/stats/u?cb=1", "cb")]
    [InlineData("events/raw-stats/u?tz=Asia/Nowhere", "tz")]
    public async Task An_error_names_the_parameter_that_was_sent(string path, string parameter)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/{path}");
        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
    }

    [Fact]
    public async Task An_erasure_accepts_only_explicit_times()
    {
        await using var host = await StatisticsHost.StartAsync(new() { ["Pipeline__Ingest__Operations"] = "true" });
        foreach (
            var (query, code) in ((string, string)[])
                [
                    ("from=2026-12-07", "invalid_time"),
                    ("days=30", "invalid_parameter"),
                    ("_cb=1", "invalid_parameter"),
                    ("from=2026-12-02T00:00:00Z&to=2026-12-01T00:00:00Z", "empty_window"),
                ]
        )
            (
                await host.SendAsync(new HttpRequestMessage(HttpMethod.Delete, $"/api/v1/events/events/u?{query}"))
            ).AssertProblem(400, code);
        Assert.Equal(0, await host.Database!.ValueAsync<long>("SELECT count(*) FROM control.tombstones"));
    }

    /// <summary>
    /// Simulates a system without the old zone names (Debian 13 without tzdata-legacy) and one that lacks a new name.
    /// </summary>
    [Fact]
    public async Task Time_zone_names_from_browsers_are_accepted_even_if_the_system_has_only_an_alias()
    {
        var zones = Directory.CreateTempSubdirectory("zones-");
        foreach (var name in (string[])["Asia/Kolkata", "Europe/Kiev", "Asia/Ho_Chi_Minh"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(zones.FullName, name))!);
            File.Copy(Path.Combine("/usr/share/zoneinfo", name), Path.Combine(zones.FullName, name));
        }
        await using var host = await StatisticsHost.StartAsync(new() { ["TZDIR"] = zones.FullName });
        foreach (
            var (name, from) in ((string, string)[])
                [
                    ("Asia/Calcutta", "2026-12-06T18:30:00Z"),
                    ("Europe/Kyiv", "2026-12-06T22:00:00Z"),
                    ("Asia/Saigon", "2026-12-06T17:00:00Z"),
                    ("Asia/Kolkata", "2026-12-06T18:30:00Z"),
                ]
        )
        {
            var response = await host.GetAsync(
                $"/api/v1/events/stats/u?from=2026-12-07&tz={name}&bucket=day&to=2026-12-08"
            );
            Assert.Equal(
                (name, 200, from),
                (name, response.Status, response.Json.GetProperty("series")[0].GetProperty("start").GetString())
            );
        }
        Assert.Equal(400, (await host.GetAsync("/api/v1/events/stats/u?tz=America/Nuuk")).Status);
        zones.Delete(recursive: true);
    }

    [Fact]
    public async Task Clients_of_Xtreme1_get_their_field_names()
    {
        var host = await StatisticsHost.GetAsync();
        await StatisticsHost.StoreAsync(host, "older", "older", "2024-01-01T00:00Z", 12, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "older", "older", "2024-01-02T00:00Z", 24, activeSlots: 36);
        // Histogram bins for 20, 60 and 1000 fps, in millionths. The last is implausible and is ignored.
        await host.Database!.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, fps, first_at, last_at)
            VALUES (1, 'default', 'older', 'older', '2024-01-02T00:00Z', 5, '', '', 3, 0, 0, 0, 0, $1, '2024-01-02T00:01Z', '2024-01-02T00:02Z')
            """,
            _ => 0,
            Histogram(20_000_000, 60_000_000, 1_000_000_000)
        );
        var raw = (await host.GetAsync("/api/v1/events/raw-stats/older")).Json;
        Assert.Equal(
            (39, """{"EventType.ANNOTATION":36,"EventType.PERFORMANCE":3}"""),
            (raw.GetProperty("total_events").GetInt32(), raw.GetProperty("event_distribution").GetRawText())
        );
        Assert.InRange(raw.GetProperty("avg_fps").GetDouble(), 39.6, 40.4);
        Assert.InRange(
            raw.GetProperty("last_updated").GetDateTime(),
            DateTime.UtcNow.AddMinutes(-5),
            DateTime.UtcNow.AddMinutes(5)
        );
        var unknownUser = (await host.GetAsync("/api/v1/events/raw-stats/nobody-older")).Json;
        Assert.Equal(
            (0, "{}", JsonValueKind.Null),
            (
                unknownUser.GetProperty("total_events").GetInt32(),
                unknownUser.GetProperty("event_distribution").GetRawText(),
                unknownUser.GetProperty("avg_fps").ValueKind
            )
        );

        const string window = "from=2024-01-01T00:00:00Z&to=2024-01-04T00:00:00Z";
        var behavior = (await host.GetAsync($"/api/v1/events/analysis/user-behavior/older?{window}")).Json;
        Assert.Equal(
            (await host.GetAsync($"/api/v1/events/stats/older?{window}")).Text,
            behavior.GetProperty("basic_stats").GetRawText()
        );
        // The rates are 120 and 240 per hour, and the third day has no value. The improvement is the slope of 120 per
        // day, times two steps, divided by the median of 180.
        Assert.Equal(
            120 * 2 / 180.0,
            behavior.GetProperty("efficiency_trend").GetProperty("improvement_rate").GetDouble(),
            9
        );
        Assert.Equal(
            "{}",
            (await host.GetAsync("/api/v1/events/analysis/user-behavior/older"))
                .Json.GetProperty("efficiency_trend")
                .GetRawText()
        );
    }

    static byte[] Histogram(params long[] values) =>
        [
            .. values.SelectMany(v =>
                (byte[])
                    [
                        (byte)(Pipeline.Metrics.LogLinearHistogram.BinOf(v) >> 8),
                        (byte)Pipeline.Metrics.LogLinearHistogram.BinOf(v),
                        0,
                        0,
                        0,
                        1,
                    ]
            ),
        ];
}
