using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Features.Common;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Features.Pay;

public sealed class PayableSharesTests
{
    static readonly DateTimeOffset Morning = new(2026, 11, 2, 8, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(97)]
    public void The_shares_of_a_row_add_up_exactly_for_any_duration_in_hundredths_of_an_hour(int objects)
    {
        for (var hundredths = 1; hundredths <= 1600; hundredths++)
        {
            List<StatedInterval> stored = [];
            foreach (var e in RowEvents.Create(Row(hundredths / 100.0, objects), "table:nobody"))
            {
                var us = (int)(Decimals.AsWritten((double)e.Data["statedMs"]!) * 1000);
                Assert.InRange(us, 0, 900_001_000);
                Assert.True(Rfc3339.TryParse(Encoding.UTF8.GetBytes($"{e.At.UtcDateTime:O}"), out var endUs));
                if (us > 0)
                    StatedInterval.Ending(endUs, us, 0).AppendTo(stored);
            }
            Assert.Equal(new(Morning.ToUnixTimeMilliseconds(), hundredths * 36_000, 0), Assert.Single(stored));
        }
    }

    [Fact]
    public void A_row_of_more_than_16_hours_pays_nothing() => Assert.Equal([0m], Shares(Row(17, 1)));

    [Fact]
    public void Unlisted_rows_and_plain_timestamps_have_no_stated_hours()
    {
        var logged = new WorkEntry("ada", "streets", new(new(2026, 11, 2), TimeSpan.FromHours(8), null), null, 1);
        foreach (var row in new[] { Row(0.1, 1).With(RowFacts.Unlisted), Row(0, 1) with { Work = logged } })
        {
            var data = Assert.Single(RowEvents.Create(row, "table:nobody")).Data;
            Assert.False(data.ContainsKey("statedMs") || data.ContainsKey("timeUnknown"));
        }
    }

    static List<decimal> Shares(ReadRow row) =>
        [.. RowEvents.Create(row, "table:nobody").Select(e => Decimals.AsWritten((double)e.Data["statedMs"]!))];

    static ReadRow Row(double hours, int objects) =>
        new(Source: default!)
        {
            Work = new WorkEntry("ada", "streets", new(new(2026, 11, 2), null, null), hours * 3_600_000, objects),
            Time = (Morning, Morning + TimeSpan.FromMilliseconds(hours * 3_600_000)),
        };
}
