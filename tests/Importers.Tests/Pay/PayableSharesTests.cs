using Pipeline.Importers.Spreadsheets.Rows;

namespace Pipeline.Importers.Tests.Pay;

public sealed class PayableSharesTests
{
    static readonly DateTimeOffset Morning = new(2026, 11, 2, 8, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(97)]
    public void Shares_add_up_to_any_hundredth_of_an_hour(int objects)
    {
        for (var hundredths = 0; hundredths <= 1600; hundredths++)
        {
            var shares = Shares(Row(hundredths / 100.0, objects));
            Assert.Equal(hundredths * 36_000m, shares.Sum());
            Assert.DoesNotContain(shares, ms => ms is < 0 or > 900_001 || ms != Math.Round(ms, 3));
        }
    }

    [Fact]
    public void Unpaid_intervals_are_deducted_once()
    {
        (int From, int To)[] minutes = [(50, 90), (-30, 5), (20, 40), (25, 30), (100, 110)];
        var row = Row(1, 0) with
        {
            Unpaid = [.. minutes.Select(m => (Morning.AddMinutes(m.From), Morning.AddMinutes(m.To)))],
        };
        Assert.Equal([10m, 5, 5, 5], Shares(row).Select(ms => ms / 60_000));
    }

    [Fact]
    public void A_row_of_more_than_16_hours_pays_nothing() => Assert.Equal([0m], Shares(Row(17, 1)));

    [Fact]
    public void Earlier_rows_and_plain_timestamps_state_no_time()
    {
        var logged = new WorkEntry("ada", "streets", new(new(2026, 11, 2), TimeSpan.FromHours(8), null), null, 1);
        foreach (var row in new[] { Row(0.1, 1) with { IsStated = false }, Row(0, 1) with { Work = logged } })
        {
            var data = Assert.Single(RowEvents.Create(row, "table:nobody")).Data;
            Assert.False(data.ContainsKey("statedMs") || data.ContainsKey("timeUnknown"));
        }
    }

    static List<decimal> Shares(ReadRow row) =>
        [.. RowEvents.Create(row, "table:nobody").Select(e => (decimal)(double)e.Data["statedMs"]!)];

    static ReadRow Row(double hours, int objects) =>
        new(Source: default!)
        {
            Work = new WorkEntry("ada", "streets", new(new(2026, 11, 2), null, null), hours * 3_600_000, objects),
            Time = (Morning, Morning + TimeSpan.FromMilliseconds(hours * 3_600_000)),
        };
}
