using System.Text;
using Pipeline.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Events;

/// <summary>Strings that become part of a key: 1 to 128 code points, no control characters.</summary>
public sealed class EventKeyTests
{
    public static TheoryData<string> Fields =>
        ["user_id", "project_id", "task_id", "session_id", "data.annotationType", "data.objectId"];

    public static TheoryData<string> Characters => ["x", "é", "漢", "😀", "\U0010FFFF"];

    [Theory]
    [InlineData("user_id")]
    [InlineData("project_id")]
    [InlineData("data.annotationType")]
    public void An_empty_string_is_rejected_for_a_required_key(string field) =>
        AssertRejected(FaultReason.InvalidLength, field, With(field, "\"\""));

    [Theory, MemberData(nameof(Characters))]
    public void A_key_with_128_code_points_is_accepted_and_one_with_129_is_rejected(string character)
    {
        foreach (string field in Fields.Select(f => f.Data))
        foreach (var write in (Func<string, string>[])[s => s, Escaped, HalfEscaped])
        {
            AssertAccepted(With(field, Quoted(character, EventLimits.KeyCharactersMax, write)));
            AssertRejected(
                FaultReason.InvalidLength,
                field,
                With(field, Quoted(character, EventLimits.KeyCharactersMax + 1, write))
            );
        }
    }

    [Theory, MemberData(nameof(Characters))]
    public void A_key_of_the_maximum_length_is_read_back(string character)
    {
        var text = string.Concat(Enumerable.Repeat(character, EventLimits.KeyCharactersMax));
        foreach (var write in (Func<string, string>[])[s => s, Escaped, HalfEscaped])
        {
            var value = With("user_id", Quoted(character, EventLimits.KeyCharactersMax, write)).Bytes();
            Assert.Equal(text, Valid(value).UserId.Text(value));
        }
    }

    [Fact]
    public void A_very_long_key_is_rejected()
    {
        foreach (var length in (int[])[600, 5000, 200_000])
        {
            AssertRejected(FaultReason.InvalidLength, "user_id", With("user_id", $"\"{new string('x', length)}\""));
            AssertRejected(FaultReason.InvalidLength, "user_id", With("user_id", $"\"\\n{new string('x', length)}\""));
        }
        AssertRejected(FaultReason.InvalidLength, "event_type", With("event_type", $"\"{new string('x', 5000)}\""));
    }

    [Theory]
    [InlineData("\\u0001")]
    [InlineData("\\u001f")]
    [InlineData("\\n")]
    [InlineData("\\r")]
    [InlineData("\\t")]
    [InlineData("\\b")]
    [InlineData("\\f")]
    [InlineData("\\u007f")]
    [InlineData("\u007f")]
    public void Control_characters_in_a_key_are_rejected(string character)
    {
        foreach (string field in Fields.Select(f => f.Data))
        foreach (var json in (string[])[$"\"{character}\"", $"\"a{character}b\"", $"\"é{character}\""])
            AssertRejected(FaultReason.ControlCharacter, field, With(field, json));
    }

    [Theory]
    [InlineData("a;b")]
    [InlineData("100%")]
    [InlineData("it's \\\"quoted\\\"")]
    [InlineData("Robert'); DROP TABLE events;--")]
    [InlineData("a b,c=d")]
    [InlineData("\\\\")]
    [InlineData("\u0085\u2028\u200b")]
    [InlineData(" ")]
    public void Punctuation_and_Unicode_separators_in_a_key_are_accepted(string text) =>
        AssertAccepted(With("user_id", $"\"{text}\""));

    [Fact]
    public void A_string_that_is_not_a_key_may_have_control_characters_and_any_length()
    {
        AssertAccepted(With("data.error", $"\"line\\nline\\t{new string('x', 100_000)}\""));
        AssertAccepted(With("data.error", "\"\""));
        AssertAccepted(With("data.extra", "\"\\u0001\""));
    }

    static string Quoted(string character, int count, Func<string, string> write) =>
        "\"" + write(string.Concat(Enumerable.Repeat(character, count))) + "\"";

    static string Escaped(string text)
    {
        var json = new StringBuilder();
        foreach (var unit in text)
            json.Append($"\\u{(int)unit:X4}");
        return json.ToString();
    }

    /// <summary>Escapes only the first code point.</summary>
    static string HalfEscaped(string text)
    {
        var first = char.IsSurrogate(text[0]) ? 2 : 1;
        return Escaped(text[..first]) + text[first..];
    }
}
