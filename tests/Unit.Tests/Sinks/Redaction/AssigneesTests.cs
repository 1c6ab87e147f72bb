using System.Text;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Unit.Tests.Sinks.Redaction;

public sealed class AssigneesTests
{
    [Theory]
    [InlineData("""{"data":{"assignee":"7"}}""", """{"data":{}}""")]
    [InlineData("""{"data":{ "assignee" : "7" , "a":1.0}}""", """{"data":{ "a":1.0}}""")]
    [InlineData("""{"data":{"a":[1], "assignee":7,"b":"\u00e9"},"c":2}""", """{"data":{"a":[1],"b":"\u00e9"},"c":2}""")]
    [InlineData("""{"data":{"a":{},"assignee":"7"}}""", """{"data":{"a":{}}}""")]
    [InlineData("""{"d\u0061ta":{"a":1,"\u0061ssignee":"\u0037"}}""", """{"d\u0061ta":{"a":1}}""")]
    [InlineData("""{"data":{"assignee":"7","assignee":"8","assignee":7}}""", """{"data":{"assignee":"8"}}""")]
    [InlineData("\uFEFF{\"data\":{\"a\":1,\"assignee\":\"7\"}}", "\uFEFF{\"data\":{\"a\":1}}")]
    [InlineData("""{"data":{"a":1,"assignee":"7","cut off""", """{"data":{"a":1,"cut off""")]
    [InlineData("""{"data":{"assignee":"77","objectId":"7"}}""", null)]
    [InlineData("""{"assignee":"7","metadata":{"assignee":"7"},"data":{"x":{"assignee":"7"}}}""", null)]
    [InlineData("""{"data":{"assignee":{"assignee":"7"}}}""", null)]
    [InlineData("""{"data":{"assignee":"\ud800"}}""", null)]
    [InlineData("", null)]
    public void Only_the_matching_field_is_removed_and_all_other_bytes_stay(string value, string? expected) =>
        Assert.Equal(
            expected,
            Assignees.Remove(Encoding.UTF8.GetBytes(value), id => id == "7") is { } bytes
                ? Encoding.UTF8.GetString(bytes)
                : null
        );
}
