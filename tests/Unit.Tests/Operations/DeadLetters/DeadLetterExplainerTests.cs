using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Samples;
using Pipeline.Operations.DeadLetters;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Unit.Tests.Operations.DeadLetters;

public sealed class DeadLetterExplainerTests
{
    const string Valid =
        """{"event_type":"performance","timestamp":"2024-05-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";

    [Theory]
    [InlineData("performance", "secret", "secret")]
    [InlineData("performance", "secret; x", "secret")]
    [InlineData("\"u\"", "[\"secret\"]", "secret")]
    [InlineData("\"u\"", "\"secret\\u0001x\"", "secret")]
    [InlineData("\"u\"", "\"u\",\"event_id\":[\"secret\"]", "secret")]
    [InlineData("2024-05-01T00:00:00Z", "secret", "secret")]
    [InlineData("2024", "1984", "1984")]
    [InlineData("user_id", "usr_id", "usr_id")]
    [InlineData("60", "1e999", "1e999")]
    [InlineData("60", "NaN", "data.fps")]
    [InlineData("60", "\"\\u0000\"", "data.fps")]
    [InlineData("60", "?", "byte")]
    public void The_message_is_that_of_HTTP_but_the_sent_value_is_not_stored(string valid, string sent, string shown)
    {
        var value = Encoding.UTF8.GetBytes(Valid.Replace(valid, sent, StringComparison.Ordinal));
        var stored = Reject(value, out var fault);
        var message = DeadLetterExplainer.Explain(stored).Message;
        Assert.Contains(shown, message, StringComparison.Ordinal);
        Assert.StartsWith(message, FaultDetail.Of(fault, value), StringComparison.Ordinal);
        Assert.DoesNotContain(shown, stored.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_label_in_an_envelope_is_explained()
    {
        var label = EventSchema.Example(EventType.Label);
        label["data"]!["answers"]![0] = "secret";
        var stored = Reject(Wrapped.Framed(label.ToJsonString()), out _);
        Assert.Equal("invalid_label", stored.Reason);
        Assert.Matches("secret.*Schema Registry", DeadLetterExplainer.Explain(stored).Message);
        Assert.DoesNotContain("secret", stored.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_is_kept_if_the_record_does_not_explain_it()
    {
        var malformed = Reject("{"u8.ToArray(), out _);
        StoredDeadLetter[] kept =
        [
            malformed with
            {
                Message = "The cause of a failed redrive.",
            },
            malformed with
            {
                ValueBytes = 5000,
            },
            malformed with
            {
                Reason = "killed_processor",
            },
            Reject([], out _),
        ];
        Assert.All(kept, d => Assert.Same(d, DeadLetterExplainer.Explain(d)));
    }

    [Fact]
    public void Deep_nesting_or_an_unpaired_surrogate_in_an_ignored_field_does_not_break_the_message()
    {
        foreach (var metadata in (string[])[new string('[', 20_000) + new string(']', 20_000), "\"\\ud800\""])
        {
            var json = Valid.Replace("\"u\"", $"[],\"metadata\":{{\"x\":{metadata}}}", StringComparison.Ordinal);
            var explained = DeadLetterExplainer.Explain(Reject(Encoding.UTF8.GetBytes(json), out _));
            Assert.Contains("user_id", explained.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public Task Any_record_can_be_explained() =>
        Fuzz.Utf8Async(
            [Valid, "\uFEFF" + Valid, Wrapped.Connect(Valid), EventSchema.Example(EventType.Label).ToJsonString()],
            value =>
            {
                Assert.NotEmpty(DeadLetterExplainer.Explain(Reject(value, out var fault)).Message);
                return fault.Reason == FaultReason.TimestampOutOfRange;
            }
        );

    /// <summary>Creates the record's dead letter. A valid record is rejected for its timestamp.</summary>
    static StoredDeadLetter Reject(byte[] value, out EventFault fault)
    {
        ParsedEvent parsed = default;
        var read = RecordParser.Parse(value, [], ref parsed);
        fault = read.Fault.Exists ? read.Fault : new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
        return new(
            "events-postgres",
            "topic",
            "topic-id",
            0,
            0,
            "default",
            "processing",
            "invalid",
            fault.Code,
            read.Message ?? fault.Detail,
            fault.Code,
            1,
            null,
            null,
            default,
            default,
            default,
            null,
            null,
            null,
            [],
            value,
            value.Length,
            false
        );
    }
}
