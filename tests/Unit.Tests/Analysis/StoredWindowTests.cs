using System.Text;
using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;
using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Analysis;

public sealed class StoredWindowTests
{
    /// <summary>A Wednesday, three days after clocks in Berlin went back.</summary>
    static readonly DateTime Now = new(2026, 10, 28, 9, 20, 0, DateTimeKind.Utc);

    static StoredWindow Window(string fields, BucketUnit? unit, string zone)
    {
        var json = """{"algorithm":"a","input":{"events":{"metric":"m",FIELDS"user_id":"u"}}}""".Replace(
            "FIELDS",
            fields.Length == 0 ? "" : fields.Replace('\'', '"') + ",",
            StringComparison.Ordinal
        );
        Assert.Null(AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(json), out var request));
        return StoredWindow.Resolve((EventsInput)request!.Input!, unit, TimeZoneInfo.FindSystemTimeZoneById(zone), Now);
    }

    [Theory]
    [InlineData("", BucketUnit.Day, "UTC", "2026-09-28 00:00", "2026-10-28 00:00")]
    [InlineData("", BucketUnit.Week, "UTC", "2026-09-21 00:00", "2026-10-26 00:00")]
    [InlineData("", BucketUnit.Month, "Europe/Berlin", "2026-08-31 22:00", "2026-09-30 22:00")]
    [InlineData("", BucketUnit.Day, "Pacific/Honolulu", "2026-09-27 10:00", "2026-10-27 10:00")]
    [InlineData("'days':7", BucketUnit.Day, "Europe/Berlin", "2026-10-20 22:00", "2026-10-27 23:00")]
    [InlineData("'days':1", BucketUnit.Hour, "Asia/Kathmandu", "2026-10-27 09:15", "2026-10-28 09:15")]
    [InlineData("'from':'2026-10-20'", BucketUnit.Day, "UTC", "2026-10-20 00:00", "2026-10-28 00:00")]
    [InlineData("'from':'2026-10-20','to':'now'", BucketUnit.Day, "UTC", "2026-10-20 00:00", "2026-10-29 00:00")]
    [InlineData(
        "'from':'2026-10-25','to':'2026-10-25'",
        BucketUnit.Day,
        "Europe/Berlin",
        "2026-10-24 22:00",
        "2026-10-25 23:00"
    )]
    [InlineData(
        "'from':'2026-10-07','to':'2026-10-14T12:00:00Z'",
        BucketUnit.Week,
        "UTC",
        "2026-10-05 00:00",
        "2026-10-19 00:00"
    )]
    [InlineData(
        "'from':'0001-01-01','to':'9999-12-31'",
        BucketUnit.Month,
        "UTC",
        "2000-01-01 00:00",
        "9999-01-01 00:00"
    )]
    [InlineData("'days':2", null, "UTC", "2026-10-26 09:30", "2026-10-28 09:30")]
    internal void A_series_has_whole_buckets_and_omits_the_unfinished_one_by_default(
        string fields,
        BucketUnit? unit,
        string zone,
        string from,
        string to
    )
    {
        var window = Window(fields, unit, zone);
        Assert.Equal((from, to), ($"{window.From:u}"[..16], $"{window.To:u}"[..16]));
    }

    [Fact]
    public void The_buckets_after_a_window_have_local_dates()
    {
        var window = Window("'to':'2026-10-24'", BucketUnit.Day, "Europe/Berlin");
        Assert.Equal(["2026-10-25", "2026-10-26", "2026-10-27"], window.GetLocalDates(window.BucketsAfter().Take(3)));
        Assert.Empty(Window("'to':'9999-12-31'", BucketUnit.Month, "UTC").BucketsAfter());
    }
}
