using Pipeline.Contracts.Events;
using Pipeline.Contracts.Labels;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Unit.Tests.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Labels;

public sealed class LabelValidationTests
{
    const string Data = """
        {"taskId":7,"role":"gold","partial":true,"submissionId":"s","taskHash":"h","answers":[
        {"question":"a","choices":["é",1]},{"question":"b","spans":[[0.1,1e12,"x"]]},
        {"question":"c","boxes":[[1,2,-3,4.5]],"notCompared":2}]}
        """;

    static readonly string Event = OfType("label", Data);

    [Theory]
    [InlineData("answers", null, "")]
    [InlineData("answers", """[{"question":"q","text":"free"}]""", "[0]")]
    [InlineData("answers", """[{"question":"q","choices":[],"spans":[]}]""", "[0]")]
    [InlineData("answers", """[{"question":"q"},{"question":"q"}]""", "")]
    [InlineData("answers", """[{"question":"q","choices":["a",{}]}]""", "[0].choices[1]")]
    [InlineData("answers", """[{"question":"q","spans":[[0,1e13]]}]""", "[0].spans[0]")]
    [InlineData("answers", """[{"question":"q","boxes":[[0,1,"2",3]]}]""", "[0].boxes[0]")]
    [InlineData("answers", """[{"question":"q","notCompared":-1}]""", "[0].notCompared")]
    [InlineData("role", "\"best\"", "")]
    [InlineData("partial", "1", "")]
    [InlineData("taskId", "\"*\"", "")]
    public void The_error_of_a_malformed_label_names_the_field(string field, string? json, string path)
    {
        var text = With(Event, $"data.{field}", json);
        AssertRejected(FaultReason.InvalidLabel, "data", text);
        Assert.StartsWith($"data.{field}{path} ", FaultDetail.Of(Fault(text), text.Bytes()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, 1, 256, 'a', true)]
    [InlineData(1, 1000, 1, 'a', true)]
    [InlineData(101, 1, 1, 'a', false)]
    [InlineData(1, 1001, 1, 'a', false)]
    [InlineData(1, 1, 257, 'a', false)]
    [InlineData(1, 1, 129, '\u0958', false)]
    public void The_limits_apply_to_a_label_as_it_is_stored(
        int answers,
        int items,
        int length,
        char letter,
        bool isValid
    )
    {
        string[] choices = [.. Enumerable.Repeat(new string(letter, length), items)];
        var label = new Label(
            "t",
            [
                .. Enumerable
                    .Range(0, answers)
                    .Select(i => new LabelAnswer($"{i}", AnswerKind.Choices) { Choices = choices }),
            ]
        );
        Assert.Equal(isValid, !Fault(OfType("label", label.ToJson().ToJsonString())).Exists);
    }

    [Fact]
    public void A_label_can_be_withdrawn_by_its_submission_alone() =>
        AssertAccepted(OfType("label", """{"taskId":"*","role":"withdrawal","submissionId":"s","answers":[]}"""));

    [Fact]
    public void The_bytes_that_event_ids_are_derived_from_do_not_change() =>
        Assert.Equal(
            """
            [{"question":"a","choices":["\u00E9","1"]},{"question":"b","spans":[[0.1,1000000000000,"x"]]},
            {"question":"c","boxes":[[1,2,-3,4.5,""]],"notCompared":2}]
            """.ReplaceLineEndings("").Bytes(),
            LabelWriter.ToUtf8(LabelReader.Read(Data.Bytes()).Answers)
        );

    [Fact]
    public Task The_fast_path_for_a_single_choice_agrees_with_the_full_parser() =>
        Fuzz.Utf8Async(
            [
                .. from task in new[] { "t 1", "*", "", new('t', 128), new('t', 129) }
                from rest in new[] { "", ""","submissionId":"s","taskHash":"h","partial":true""" }
                select $$"""{"taskId":"{{task}}","answers":[{"question":"q","choices":[" a "]}]{{rest}}}""",
            ],
            value =>
            {
                // The fast path doesn't match a leading space.
                byte[] indented = [(byte)' ', .. value];
                var error = LabelReader.Check(value);
                Assert.Equal(LabelReader.Check(indented), error);
                if (error is null)
                    Assert.Equal(LabelReader.Read(indented).ToUtf8(), LabelReader.Read(value).ToUtf8());
                return true;
            }
        );

    [Fact]
    public Task No_label_throws_and_a_valid_one_can_be_read_back() =>
        Fuzz.Utf8Async([Event, OfType("Label", Data)], value =>
        {
            var parsed = default(ParsedEvent);
            var fault = EventParser.Parse(value, ref parsed);
            _ = (LabelReader.Check(value), EventTypes.Peek(value), FaultDetail.Of(fault, value));
            if (fault.Exists || parsed.Type != EventType.Label)
                return false;
            var label = LabelReader.Read(parsed.DataObject.Raw(parsed.Text(value)));
            Assert.Null(LabelReader.Check(label.ToJson().ToJsonString().Bytes()));
            return true;
        });
}
