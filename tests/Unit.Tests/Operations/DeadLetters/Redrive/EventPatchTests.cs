using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Operations.DeadLetters.Redrive;

namespace Pipeline.Unit.Tests.Operations.DeadLetters.Redrive;

public sealed class EventPatchTests
{
    const string Event =
        """{"a":1.50,"big":12345678901234567890.12345678901234567890,"e":1E+2,"s":"é \" /","n":null,"data":{"l":[1,2.0],"x/y":1}}""";

    static (string? Error, string Patched) Apply(string patch, string value = Event)
    {
        Assert.Null(EventPatch.TryRead(JsonNode.Parse(patch), out var read));
        var error = read!.TryApply(Encoding.UTF8.GetBytes(value), out var patched);
        return (error, Encoding.UTF8.GetString(patched));
    }

    [Theory]
    [InlineData("""{"op":"replace","path":"/n","value":7.10}""", "\"n\":null", "\"n\":7.10")]
    [InlineData("""{"op":"remove","path":"/n"}""", "\"n\":null,", "")]
    [InlineData("""{"op":"add","path":"/data/l/1","value":"é"}""", "[1,2.0]", "[1,\"é\",2.0]")]
    [InlineData("""{"op":"replace","path":"/data/x~1y","value":{}}""", "\"x/y\":1", "\"x/y\":{}")]
    [InlineData("""{"op":"test","path":"/a","value":1.5}""", "", "")]
    public void Only_the_patched_fields_change(string operation, string before, string after) =>
        Assert.Equal(
            (null, before.Length == 0 ? Event : Event.Replace(before, after, StringComparison.Ordinal)),
            Apply($"[{operation}]")
        );

    [Theory]
    [InlineData("copy")]
    [InlineData("move")]
    public void A_field_can_replace_the_whole_record(string op) =>
        Assert.Equal(
            (null, """{"l":[1,2.0],"b":2}"""),
            Apply(
                $$"""
                [{"op":"add","path":"/data/b","value":2},{"op":"{{op}}","from":"/data","path":""},{"op":"remove","path":"/x~1y"}]
                """
            )
        );

    [Theory]
    [InlineData("""[{"op":"copy","from":"/none","path":""}]""", Event, "/none")]
    [InlineData("""[{"op":"test","path":"/a","value":2},{"op":"remove","path":"/n"}]""", Event, "/a")]
    [InlineData("""[{"op":"remove","path":"/n"},{"op":"replace","path":"/none","value":2}]""", Event, "/none")]
    [InlineData("""[{"op":"test","path":"/a","value":7e38}]""", Event, "cannot be patched")]
    [InlineData("""[{"op":"remove","path":"/n"}]""", "{", "cannot be patched")]
    [InlineData("""[{"op":"remove","path":"/n"}]""", """{"n":1,"n":2}""", "cannot be patched")]
    [InlineData("""[{"op":"remove","path":"/n"}]""", """{"n":1,"s":"\ud83d"}""", "cannot be patched")]
    public void A_patch_that_does_not_apply_leaves_the_event_unchanged(string patch, string value, string expected)
    {
        var (error, patched) = Apply(patch, value);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.Equal(value, patched);
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("7")]
    [InlineData("[7]")]
    [InlineData("""{"op":"remove","path":"/n"}""")]
    [InlineData("""[{"op":"mend","path":"/n"}]""")]
    [InlineData("""[{"op":"remove","path":"n"}]""")]
    [InlineData("""[{"op":"remove"}]""")]
    [InlineData("""[{"op":"add","path":"/a","value":"\ud83d"}]""")]
    [InlineData("""[{"op":"move","path":"/n"}]""")]
    public void An_invalid_patch_is_rejected(string text) =>
        Assert.NotNull(EventPatch.TryRead(JsonNode.Parse(text), out _));
}
