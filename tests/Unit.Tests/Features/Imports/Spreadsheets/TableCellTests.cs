using System.Globalization;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

public sealed class TableCellTests
{
    [Theory]
    [InlineData("2026-12-01", "2026-12-01")]
    [InlineData("2026-12-01 14:05", "2026-12-01 14:05:00")]
    [InlineData("2026-12-01T14:05:33.250Z", "2026-12-01 14:05:33.2500000 00:00:00")]
    [InlineData("2026-12-01T14:05:33+0530", "2026-12-01 14:05:33 05:30:00")]
    [InlineData("2026/12/1", "2026-12-01")]
    [InlineData("20261201", "2026-12-01")]
    [InlineData("2026年12月1日 14:05", "2026-12-01 14:05:00")]
    [InlineData("2026. 12. 1.", "2026-12-01")]
    [InlineData("１/１２/２０２６ １４：０５", "2026-12-01 14:05:00")]
    [InlineData("01.12.2026 14:05", "2026-12-01 14:05:00")]
    [InlineData("1. 12. 2026", "2026-12-01")]
    [InlineData("1.12.2026 14.05", "2026-12-01 14:05:00")]
    [InlineData("01/12/26, 2:05 p.m.", "2026-12-01 14:05:00")]
    [InlineData("1/12/2026 12:05 AM", "2026-12-01 00:05:00")]
    [InlineData("1 Dec 2026", "2026-12-01")]
    [InlineData("1-Dec-26", "2026-12-01")]
    [InlineData("Dec 1st, 2026 2:05 PM", "2026-12-01 14:05:00")]
    [InlineData("Tuesday, 1 December 2026", "2026-12-01")]
    [InlineData("1. Dezember 2026", "2026-12-01")]
    [InlineData("1 de diciembre de 2026", "2026-12-01")]
    [InlineData("1 févr. 2026", "2026-02-01")]
    [InlineData("mardi 1 décembre 2026", "2026-12-01")]
    [InlineData("martes, 1 de diciembre de 2026", "2026-12-01")]
    [InlineData("maandag 30 november 2026", "2026-11-30")]
    [InlineData("segunda-feira, 30 de novembro de 2026", "2026-11-30")]
    [InlineData("Mar 3, 2026", "2026-03-03")]
    [InlineData("SAM. 1 AOUT 2026", "2026-08-01")]
    [InlineData("1. Jänner 2026", "2026-01-01")]
    [InlineData("Tue Dec 01 2026 14:05:00 GMT+0100 (Central European Standard Time)", "2026-12-01 14:05:00 01:00:00")]
    [InlineData("Tue, 01 Dec 2026 14:05:00 GMT", "2026-12-01 14:05:00 00:00:00")]
    [InlineData("46357", "2026-12-01")]
    [InlineData("46357.5868055556", "2026-12-01 14:05:00")]
    [InlineData("46357,5868055556", "2026-12-01 14:05:00")]
    [InlineData("1796133900", "2026-12-01 14:05:00 00:00:00")]
    [InlineData("1796133900000", "2026-12-01 14:05:00 00:00:00")]
    [InlineData("14:05", "14:05:00")]
    [InlineData("2:05 pm", "14:05:00")]
    [InlineData("0.5868055556", "14:05:00")]
    public void Times_are_parsed_in_the_formats_that_spreadsheets_and_programs_write(string text, string time)
    {
        var read = ParsedTime.Parse(text)!;
        Assert.Equal(
            time,
            string.Create(
                    CultureInfo.InvariantCulture,
                    $"{read.Date(DateOrder.DayFirst):yyyy-MM-dd} {read.TimeOfDay} {read.Offset}"
                )
                .Trim()
        );
    }

    [Theory]
    [InlineData("30/02/2026")]
    [InlineData("13/13/2026")]
    [InlineData("2026-13-01")]
    [InlineData("1999-12-31")]
    [InlineData("2026-12-01 25:00")]
    [InlineData("2026-12-01 14:05 XYZ")]
    [InlineData("24:30")]
    [InlineData("1.7961E+12")]
    [InlineData("2026")]
    [InlineData("35")]
    [InlineData("14.05")]
    [InlineData("yesterday")]
    [InlineData("1/12/01")]
    public void An_invalid_or_unclear_time_is_not_parsed(string text) => Assert.Null(ParsedTime.Parse(text));

    [Theory]
    [InlineData("1234.5", 1234.5)]
    [InlineData("1,234.5", 1234.5)]
    [InlineData("1.234,5", 1234.5)]
    [InlineData("1 234,5", 1234.5)]
    [InlineData("1\u00a0234,5", 1234.5)]
    [InlineData("1'234.5", 1234.5)]
    [InlineData("1.234.567", 1234567)]
    [InlineData("0.125", 0.125)]
    [InlineData("0,125", 0.125)]
    [InlineData("1234,567", 1234.567)]
    [InlineData("9.0E+01", 90)]
    [InlineData("-3", -3)]
    [InlineData(",5", 0.5)]
    [InlineData("１２．５", 12.5)]
    public void An_unambiguous_number_needs_no_decimal_sign(string text, double value)
    {
        Assert.True(ParsedNumber.TryParse(text, out var number));
        Assert.False(number.IsAmbiguous);
        Assert.Equal(value, number.Value(DecimalSign.Unknown));
    }

    [Theory]
    [InlineData("1.234", 1.234, 1234)]
    [InlineData("12,345", 12345, 12.345)]
    public void Three_digits_after_a_single_separator_are_ambiguous(string text, double ifPoint, double ifComma)
    {
        Assert.True(ParsedNumber.TryParse(text, out var number));
        Assert.True(number.IsAmbiguous);
        Assert.Equal((ifPoint, ifComma), (number.IfPoint, number.IfComma));
    }

    [Theory]
    [InlineData("")]
    [InlineData("about 90")]
    [InlineData("1.2.3")]
    [InlineData("12,34,5")]
    [InlineData("#DIV/0!")]
    [InlineData("infinity")]
    [InlineData("1e999")]
    [InlineData("=1+1")]
    public void An_invalid_number_is_not_parsed(string text) => Assert.False(ParsedNumber.TryParse(text, out _));

    [Theory]
    [InlineData("90", "min", 90)]
    [InlineData("1,5", "h", 90)]
    [InlineData("5400", "s", 90)]
    [InlineData("90 min", "s", 90)]
    [InlineData("90 Minutes", "", 90)]
    [InlineData("1:30:00", "", 90)]
    [InlineData("1:30", "h", 90)]
    [InlineData("90:00", "min", 90)]
    [InlineData("1h 30m", "", 90)]
    [InlineData("1h30", "", 90)]
    [InlineData("1 hr, 29 min. 60 s", "", 90)]
    [InlineData("1.5 hours", "", 90)]
    public void Durations_are_parsed_in_the_formats_that_people_write(string text, string unit, double minutes) =>
        Assert.Equal(
            minutes * 60_000,
            ParsedDuration.Parse(text)!.Milliseconds(DurationUnit.Find(unit), DecimalSign.Unknown)
        );

    [Theory]
    [InlineData("90")]
    [InlineData("1:30")]
    public void A_duration_without_a_unit_needs_the_unit_of_its_column(string text)
    {
        Assert.True(ParsedDuration.Parse(text)!.NeedsUnit);
        Assert.Null(ParsedDuration.Parse(text)!.Milliseconds(null, DecimalSign.Unknown));
    }

    [Theory]
    [InlineData("-5")]
    [InlineData("1:75:00")]
    [InlineData("90 boxes")]
    [InlineData("1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,1h,,!")]
    public void An_invalid_duration_is_not_parsed(string text) => Assert.Null(ParsedDuration.Parse(text));
}
