using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Unit.Tests.Ingest.Privacy;

public sealed class RemovalTests
{
    const string Mail = @"\w+@\w+\.org",
        Digits = @"\d{3,}";

    static readonly string[] Removed = ["metadata.email", "note"],
        Names = ["data", "metadata", "email", "note", "user_id", "type", "text", "a.b", "é\"", ""],
        ProtectedFields = ["user_id", "data.type"],
        Words = ["ada@mail.org", "bob@x.org,", "call 5551234", "12", "é", "\\", "\"", "[removed]", "\n"];

    [Fact]
    public void Redaction_agrees_with_a_reference_implementation_on_random_events()
    {
        var random = CurrentTest.NewRandom();
        var removals = new RedactionRules(new FieldRedactor(Removed), new PatternRedactor([Mail, Digits]));
        for (var i = 0; i < 2000; i++)
        {
            var sent = Object(random, 4);
            var (compact, spaced) = (
                new JsonRedactor(new Pseudonyms(new PrivacyOptions()), "default", PersonFields.InEvents, removals),
                new JsonRedactor(new Pseudonyms(new PrivacyOptions()), "default", PersonFields.InEvents, removals)
            );
            var written = compact.Write(JsonSerializer.SerializeToUtf8Bytes(sent));
            Assert.Equal(
                written,
                spaced.Write(
                    JsonSerializer.SerializeToUtf8Bytes(sent, new JsonSerializerOptions { WriteIndented = true })
                )
            );
            var (fields, patterns) = (0L, 0L);
            var expected = Without(sent, "", ref fields, ref patterns);
            Assert.True(
                JsonNode.DeepEquals(expected, JsonNode.Parse(written)),
                $"{sent.ToJsonString()}\n{Encoding.UTF8.GetString(written)}"
            );
            Assert.Equal((fields, patterns), (compact.Removed.Fields, compact.Removed.Patterns));
        }
    }

    [Fact]
    public void A_number_or_boolean_sent_as_a_string_is_not_redacted()
    {
        const string Event = """{"event_type":"annotation","data":{"duration":"5000","success":"true"}}""";
        var removals = new RedactionRules(new FieldRedactor([]), new PatternRedactor([Digits, "true"]));
        var json = new JsonRedactor(new Pseudonyms(new PrivacyOptions()), "default", PersonFields.InEvents, removals);
        Assert.Equal(Event, Encoding.UTF8.GetString(json.Write(Encoding.UTF8.GetBytes(Event))));
    }

    [Theory]
    [InlineData("label", true)]
    [InlineData("LABEL", true)]
    [InlineData("performance", false)]
    public void Only_a_label_keeps_the_fields_of_labels(string type, bool keepsThem)
    {
        const string Label = """ "role":"gold","taskHash":"a1234","answers":[{"question":"q","choices":["1001"]}]""";
        string Event(string data) => $$"""{"data":{{{data.Trim()}}},"event_type":"{{type}}"}""";
        Assert.Null(FieldRedactor.Validate("answers"));
        var rules = new RedactionRules(
            new FieldRedactor(["role", "answers", "choices"]),
            new PatternRedactor([Digits])
        );
        var json = new JsonRedactor(new Pseudonyms(new PrivacyOptions()), "default", PersonFields.InEvents, rules);

        var written = json.Write(Encoding.UTF8.GetBytes(Event(Label + ""","roles":{"role":1,"a":"555"}""")));

        var kept = keepsThem ? Label : "\"taskHash\":\"a[removed]\"";
        Assert.Equal(Event(kept + ""","roles":{"a":"[removed]"}"""), Encoding.UTF8.GetString(written));
    }

    [Fact]
    public void Overlapping_matches_become_one_placeholder_and_a_short_string_stays_within_128_characters()
    {
        var (texts, removed) = (new PatternRedactor(["bcd", "de", "x"]), 0L);
        Assert.Equal("a[removed]f", texts.Redact("abcdef", ref removed));
        Assert.Equal(1, removed);
        Assert.Null(texts.Redact("none", ref removed));
        Assert.Equal(128, texts.Redact(new string('x', 128), ref removed)!.Length);
        Assert.Equal(129 * PatternRedactor.Placeholder.Length, texts.Redact(new string('x', 129), ref removed)!.Length);
    }

    [Theory]
    [InlineData("user_id", "events require user_id")]
    [InlineData("event_id", "events require event_id")]
    [InlineData("duration", "events require data.duration")]
    [InlineData("data.type", "events require data.type")]
    [InlineData("data", "events require data")]
    [InlineData("metadata..email", "not a valid field name")]
    [InlineData("", "not a valid field name")]
    public void Removing_a_required_or_malformed_field_is_rejected(string field, string why) =>
        Assert.Contains(
            why,
            PseudonymTests.ValidationErrors(new() { RemoveFields = [field] }),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("(")]
    [InlineData(@"(a)\1")]
    [InlineData("(?=a)")]
    public void An_unsupported_pattern_is_named_in_the_error(string pattern) =>
        Assert.Contains(
            $"\"{pattern}\" is not a supported regular expression",
            PseudonymTests.ValidationErrors(new() { RemovePatterns = ["a", pattern] }),
            StringComparison.Ordinal
        );

    [Fact]
    public void Optional_fields_and_valid_patterns_pass_validation() =>
        Assert.Empty(
            PseudonymTests.ValidationErrors(
                new() { RemoveFields = ["metadata.email", "session_id"], RemovePatterns = [Mail] }
            )
        );

    /// <summary>
    /// An independent implementation of the redaction, which walks the JSON nodes and handles one string at a time.
    /// </summary>
    static JsonNode? Without(JsonNode? node, string path, ref long fields, ref long patterns)
    {
        switch (node)
        {
            case JsonObject all:
                var kept = new JsonObject();
                foreach (var (name, value) in all)
                {
                    var inner = path.Length == 0 ? name : $"{path}.{name}";
                    if (MatchesAny(inner, Removed))
                        fields++;
                    else
                        kept.Add(name, Without(value, inner, ref fields, ref patterns));
                }
                return kept;
            case JsonArray list:
                var items = new JsonArray();
                foreach (var item in list)
                    items.Add(Without(item, path, ref fields, ref patterns));
                return items;
            case JsonValue value
                when value.GetValueKind() == JsonValueKind.String && !MatchesAny(path, ProtectedFields):
                var found = 0;
                var text = Regex.Replace(value.GetValue<string>(), $"{Mail}|{Digits}", _ =>
                {
                    found++;
                    return PatternRedactor.Placeholder;
                });
                patterns += found;
                return JsonValue.Create(text);
            default:
                return node?.DeepClone();
        }
    }

    static bool MatchesAny(string path, string[] fields) =>
        fields.Any(f => $".{path}".EndsWith($".{f}", StringComparison.Ordinal));

    static JsonObject Object(Random random, int depth)
    {
        var result = new JsonObject();
        foreach (var name in Names.Where(_ => random.Next(3) > 0))
            result.Add(name, Value(random, depth - 1));
        return result;
    }

    static JsonNode? Value(Random random, int depth) =>
        random.Next(depth > 0 ? 8 : 5) switch
        {
            0 => null,
            1 => JsonValue.Create(random.Next(2) == 0),
            2 => JsonValue.Create(random.Next(100_000) / 8.0),
            3 or 4 => JsonValue.Create(string.Join(' ', random.GetItems(Words, random.Next(4)))),
            5 => new JsonArray([.. Enumerable.Range(0, random.Next(3)).Select(_ => Value(random, depth - 1))]),
            _ => Object(random, depth),
        };
}
