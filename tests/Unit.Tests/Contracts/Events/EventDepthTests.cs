using System.Text.Json;
using Pipeline.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Events;

/// <summary>
/// An event may have 64 levels, including its own object but not any enclosing JSON. Metadata that is deeper is
/// dropped.
/// </summary>
public sealed class EventDepthTests
{
    public static TheoryData<string, int> Fields => new() { { "data.x", 2 }, { "x", 1 } };

    [Theory, MemberData(nameof(Fields))]
    public void An_event_with_64_levels_is_accepted_and_one_with_65_is_rejected(string field, int outerLevels)
    {
        foreach (var (open, close) in ((string, string)[])[("[", "]"), ("{\"a\":", "}")])
        foreach (var inner in (string[])["1", "[]", "{}", "null"])
        {
            var own = inner is "[]" or "{}" ? 1 : 0;
            AssertAccepted(With(field, Nested(EventLimits.DepthMax - outerLevels - own, open, inner, close)));
            AssertRejected(
                FaultReason.TooDeep,
                null,
                With(field, Nested(EventLimits.DepthMax - outerLevels - own + 1, open, inner, close))
            );
        }
    }

    [Theory, MemberData(nameof(Fields))]
    public void An_event_with_10000_levels_is_rejected_as_too_deep(string field, int outerLevels) =>
        AssertRejected(FaultReason.TooDeep, null, With(field, Nested(10_000 - outerLevels, "[", "1", "]")));

    [Theory, MemberData(nameof(Fields))]
    public void The_levels_around_an_event_do_not_count(string field, int outerLevels)
    {
        foreach (
            var (levels, reason) in ((int, FaultReason)[])
                [(EventLimits.DepthMax, FaultReason.None), (EventLimits.DepthMax + 1, FaultReason.TooDeep)]
        )
        {
            var text = With(field, Nested(levels - outerLevels, "[", "1", "]"));
            var body = ("{\"events\":[" + text + "]}").Bytes();
            var reader = new Utf8JsonReader(body, EventParser.ReaderOptions);
            for (var i = 0; i < 4; i++)
                reader.Read();
            var parsed = default(ParsedEvent);
            Assert.Equal(reason, EventParser.ReadEvent(ref reader, body, ref parsed).Reason);
        }
    }

    [Fact]
    public void Nesting_beyond_the_limit_of_the_reader_is_rejected_as_malformed()
    {
        var text = "{\"data\":" + new string('[', 400_000);
        Assert.Equal(FaultReason.MalformedJson, Fault(text).Reason);
    }

    static string Nested(int levels, string open, string inner, string close) =>
        string.Concat(Enumerable.Repeat(open, levels)) + inner + string.Concat(Enumerable.Repeat(close, levels));
}
