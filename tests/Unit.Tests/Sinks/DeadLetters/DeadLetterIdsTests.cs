using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Unit.Tests.Sinks.DeadLetters;

public sealed class DeadLetterIdsTests
{
    const string Own = "a1111111-2222-3333-4444-555555555555";

    static IEnumerable<Guid> Of(string value) =>
        DeadLetterIds.GetCandidateIds("conflicting_duplicate", Encoding.UTF8.GetBytes(value), null, "topic", 3, 17);

    [Theory]
    [InlineData("a1111111-2222-3333-4444-555555555555")]
    [InlineData("\\u0061\\u0031111111-2222-3333-4444-555555555555")]
    public void An_id_is_unescaped_as_the_event_parser_does(string written) =>
        Assert.Equal([Guid.Parse(Own)], Of($$"""{"event_id":"{{written}}","event_type":"error"}"""));

    [Fact]
    public void An_event_without_an_id_has_the_id_of_its_offset() =>
        Assert.Equal([EventIdentity.FromLog("topic", 3, 17)], Of("""{"event_type":"error"}"""));

    [Theory]
    [InlineData("\\ud800")]
    [InlineData("no id")]
    public void An_invalid_id_is_not_kept(string written) => Assert.Empty(Of($$"""{"event_id":"{{written}}"}"""));
}
