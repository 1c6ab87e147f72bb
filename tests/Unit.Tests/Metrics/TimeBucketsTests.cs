using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Metrics;

public sealed class TimeBucketsTests
{
    static readonly string[] Zones =
    [
        "UTC",
        "Europe/Berlin",
        "America/New_York",
        "Asia/Kathmandu",
        "Australia/Lord_Howe",
        "America/Sao_Paulo",
        "Asia/Beirut",
        "Pacific/Apia",
        "America/St_Johns",
        "Pacific/Chatham",
    ];

    /// <summary>
    /// Compares with the oracle, which steps through every 15 minutes. Apia skipped 2011-12-30, and the clocks of
    /// Beirut and São Paulo skip midnight.
    /// </summary>
    [Theory]
    [InlineData("2024-03-01T00:00:00Z", 40)]
    [InlineData("2024-10-01T05:45:00Z", 40)]
    [InlineData("2011-12-20T10:15:00Z", 20)]
    [InlineData("2017-10-10T00:00:00Z", 10)]
    public void Buckets_start_at_the_local_boundaries_of_the_zone(string from, int days)
    {
        var start = DateTimeOffset.Parse(from, System.Globalization.CultureInfo.InvariantCulture);
        foreach (var zone in Zones.Select(TimeZoneInfo.FindSystemTimeZoneById))
        foreach (
            var (unit, size) in ((BucketUnit, Oracle.BucketSize)[])
                [
                    (BucketUnit.Hour, Oracle.BucketSize.Hour),
                    (BucketUnit.Day, Oracle.BucketSize.Day),
                    (BucketUnit.Week, Oracle.BucketSize.Week),
                ]
        )
        {
            var end = start.AddDays(days);
            var expected = Oracle
                .MetricsOracle.Of([])
                .Series(new Oracle.OracleQuery { Window = new(start, end) }, size, zone)
                .Select(b => b.Window.From!.Value.UtcDateTime)
                .Append(end.UtcDateTime);
            Assert.Equal(expected, TimeBuckets.Edges(start.UtcDateTime, end.UtcDateTime, unit, zone));
        }
    }

    [Fact]
    public void Too_many_buckets_give_no_edges() =>
        Assert.Null(
            TimeBuckets.Edges(
                new DateTime(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc),
                new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc),
                BucketUnit.Day,
                TimeZoneInfo.Utc
            )
        );
}
