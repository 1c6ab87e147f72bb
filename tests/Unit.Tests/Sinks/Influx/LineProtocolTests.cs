using System.Globalization;
using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Sinks.Influx;

namespace Pipeline.Unit.Tests.Sinks.Influx;

public sealed class LineProtocolTests
{
    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("a b", @"a\ b")]
    [InlineData("a,b", @"a\,b")]
    [InlineData("a=b", @"a\=b")]
    [InlineData("a\"b", "a\"b")]
    [InlineData(@"a\b", @"a\b")]
    [InlineData(@"a\", @"a\\ ")]
    [InlineData(@"a\\", @"a\\\ ")]
    [InlineData(@"a\,b", @"a\\,b")]
    [InlineData("a\nb\0c\u001f", "a_b_c_")]
    [InlineData("é漢😀", "é漢😀")]
    [InlineData("", "")]
    public void Escapes_a_tag(string text, string written) =>
        Assert.Equal(written, Write(l => l.WriteTag(Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("a b,c=d", @"a\ b\,c\=d")]
    [InlineData(@"a\b", @"a\b")]
    [InlineData(@"a\", @"a\\\ ")]
    [InlineData(@"a\,b", @"a\\\,b")]
    public void Escapes_a_field_key(string text, string written) =>
        Assert.Equal(written, Write(l => l.WriteFieldKey(Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("plain", "\"plain\"")]
    [InlineData("say \"hi\"", "\"say \\\"hi\\\"\"")]
    [InlineData(@"a\", "\"a\\\\\"")]
    [InlineData("a\nb,c=d", "\"a\nb,c=d\"")]
    [InlineData("", "\"\"")]
    public void Escapes_a_string(string text, string written) =>
        Assert.Equal(written, Write(l => l.WriteString(Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData(0, "0")]
    [InlineData(999_999_999_999_999, "999999999999999")]
    [InlineData(1.5, "1.5")]
    [InlineData(-1e-300, "-1E-300")]
    [InlineData(1e21, "1E+21")]
    [InlineData(0.1, "0.1")]
    public void Writes_a_float(double value, string written) => Assert.Equal(written, Write(l => l.WriteFloat(value)));

    [Fact]
    public void Every_float_is_read_back_exactly()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < 100_000; round++)
        {
            var value = BitConverter.Int64BitsToDouble(random.NextInt64(long.MinValue, long.MaxValue));
            if (double.IsFinite(value))
                Assert.Equal(value, double.Parse(Write(l => l.WriteFloat(value)), CultureInfo.InvariantCulture));
        }
    }

    [Fact]
    public void Writes_integers_of_any_size()
    {
        Assert.Equal("-9223372036854775808", Write(l => l.WriteInteger(long.MinValue)));
        Assert.Equal(
            "253402300799999999999",
            Write(l => l.WriteInteger((Int128)253_402_300_799_999 * 1_000_000 + 999_999))
        );
        Assert.Equal(Points.Id.ToString(), Write(l => l.WriteGuid(Points.Id)));
    }

    static string Write(Action<LineProtocol> write)
    {
        var lines = new LineProtocol();
        write(lines);
        return Encoding.UTF8.GetString(lines.Bytes.Span);
    }
}
