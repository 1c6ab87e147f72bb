using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Unit.Tests.Contracts.Events;

public sealed class CustomEventTests
{
    static byte[] Event(string type, string data) =>
        Encoding.UTF8.GetBytes(
            $$"""{"data":{{data}},"event_type":"{{type}}","timestamp":"2026-01-01T00:00:00Z","user_id":"u","project_id":"p"}"""
        );

    [Theory]
    [InlineData("custom", """{"name":"n","duration":"long","type":[]}""", FaultReason.None)]
    [InlineData("Custom", """{"name":7}""", FaultReason.None)]
    [InlineData("custom", "{}", FaultReason.MissingField)]
    [InlineData("custom", """{"name":""}""", FaultReason.InvalidLength)]
    [InlineData("custom", """{"name":{}}""", FaultReason.WrongType)]
    [InlineData("user_interaction", """{"action":"a","name":{},"name":""}""", FaultReason.None)]
    internal void Only_a_custom_event_needs_a_name(string type, string data, FaultReason expected)
    {
        ParsedEvent parsed = default;

        Assert.Equal(expected, EventParser.Parse(Event(type, data), ref parsed).Reason);
    }

    [Theory]
    [InlineData("custom", "name", """{"name":"a1","by":{},"source":"[removed]"}""")]
    [InlineData("custom", "data.name", """{"name":"a1","by":{"name":"Ada"},"source":"[removed]"}""")]
    [InlineData("user_interaction", "name", """{"by":{},"source":"a1"}""")]
    public void Privacy_rules_keep_only_the_name_of_a_custom_event(string type, string field, string expected)
    {
        var redactor = new JsonRedactor(new(new()), "default", PersonFields.InEvents, new(new([field]), new(["a1"])));

        Assert.Null(FieldRedactor.Validate(field));
        Assert.Equal(
            Event(type, expected),
            redactor.Write(Event(type, """{"name":"a1","by":{"name":"Ada"},"source":"a1"}"""))
        );
    }

    [Fact]
    public void A_jobs_filter_on_a_person_gets_the_pseudonym()
    {
        var pseudonyms = new Pseudonyms(new() { PseudonymKey = new string('5', 64) });
        static byte[] Job(string id) =>
            Encoding.UTF8.GetBytes($$$$$"""{"input":{"events":{"filter":{"data.assignee":"{{{{{id}}}}}"}}}}""");

        Assert.Equal(
            Job(pseudonyms.Pseudonymize("default", "ada")),
            pseudonyms.ApplyToAnalysisJobs("default", Job("ada")).ToArray()
        );
    }
}
