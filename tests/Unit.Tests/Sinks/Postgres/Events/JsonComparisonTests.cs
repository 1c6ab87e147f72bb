using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Unit.Tests.Sinks.Postgres.Events;

public sealed class JsonComparisonTests
{
    [Theory]
    [InlineData("""{"a":1,"b":[true,null,"x"]}""", """ { "b" : [ true , null , "x" ] , "a" : 1 } """)]
    [InlineData("""{"a":"é/😀"}""", """{"\u0061":"\u00e9\/\ud83d\ude00"}""")]
    [InlineData("""{"a":1.5}""", """{"a":15e-1}""")]
    [InlineData("""{"a":100}""", """{"a":1E+2}""")]
    [InlineData("""{"a":0}""", """{"a":0.000}""")]
    public void Whitespace_property_order_escapes_and_number_formats_are_ignored(string one, string other) =>
        Assert.True(Same(one, other));

    [Theory]
    [InlineData("""{"a":1}""", """{"a":2}""")]
    [InlineData("""{"a":1}""", """{"a":"1"}""")]
    [InlineData("""{"a":1}""", """{"a":1,"b":null}""")]
    [InlineData("""{"a":[1,2]}""", """{"a":[2,1]}""")]
    [InlineData("""{"a":9007199254740992}""", """{"a":9007199254740993}""")]
    [InlineData("""{"a":"x"}""", """{"A":"x"}""")]
    [InlineData("""{"a":null}""", """{"a":false}""")]
    public void Different_values_are_not_equivalent(string one, string other) => Assert.False(Same(one, other));

    const string Strict =
        """{"event_id":"0190a2c4-5b1e-7c3d-8a5f-0123456789ab","event_type":"annotation","timestamp":"2024-01-01T00:00:00Z","user_id":"42","project_id":"p","data":{"type":"save","annotationType":"box","duration":5,"success":true}}""";

    [Theory]
    [InlineData("00:00:00Z", "00:00:00.000Z", true)]
    [InlineData("2024-01-01T00:00:00Z", "2024-01-01 01:00:00+0100", true)]
    [InlineData("\"2024-01-01T00:00:00Z\"", "1704067200000", true)]
    [InlineData("0190a2c4", "0190A2C4", true)]
    [InlineData("\"42\"", "42", true)]
    [InlineData("\"save\"", "\"annotation_save\"", true)]
    [InlineData(":5,", ":\"5\",", true)]
    [InlineData("true}", "true,\"objectId\":null}", true)]
    [InlineData("\"data\"", "\"tool\":\"\",\"data\"", true)]
    [InlineData("00:00:00Z", "00:00:00.001Z", false)]
    [InlineData("\"42\"", "43", false)]
    [InlineData("true}", "true,\"extra\":null}", false)]
    [InlineData("\"save\"", "\"saving\"", false)]
    public void The_same_event_in_another_notation_is_equivalent(string part, string replacement, bool same)
    {
        Assert.Contains(part, Strict, StringComparison.Ordinal);
        Assert.Equal(same, Same(Strict, Strict.Replace(part, replacement, StringComparison.Ordinal)));
        Assert.Equal(same, Same("\ufeff" + Strict.Replace(part, replacement, StringComparison.Ordinal), Strict));
    }

    /// <summary>
    /// The comparison must handle every event that the contract accepts. An exception would block the processors
    /// permanently.
    /// </summary>
    [Theory]
    [InlineData("""{"a":1e-99999999999}""", """{"a":1e-99999999999 }""")]
    [InlineData("""{"a":0e99999999999}""", """{"a":0E99999999999}""")]
    [InlineData("""{"a":1,"a":2}""", """{"a":1, "a":2}""")]
    public void Unusual_but_valid_events_are_compared_without_an_exception(string one, string other)
    {
        Same(one, other);
        Assert.False(Same(one, """{"b":1}"""));
    }

    [Fact]
    public void An_event_of_the_maximum_depth_can_be_compared()
    {
        var deep =
            "{\"x\":" + new string('[', EventLimits.DepthMax - 1) + new string(']', EventLimits.DepthMax - 1) + "}";
        Assert.True(Same(deep, " " + deep));
    }

    static bool Same(string one, string other) =>
        JsonComparison.AreEquivalent(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));
}
