using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Analysis.Transforms;
using Pipeline.Contracts;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Ingest.Transforms;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Unit.Tests.Features.Transforms;

public sealed class TransformResultTests
{
    const string Id = "00000000-0000-4000-8000-000000000001",
        Fields =
            """
                "event_type":"custom","timestamp":"2026-03-02T10:00:00Z","user_id":"ada","project_id":"p"
                """;

    static readonly DateTime Sent = new(2026, 3, 2, 10, 0, 0, DateTimeKind.Utc);

    static PrivacyRules Rules(PrivacyOptions? options = null) => new(new Pseudonyms(options ??= new()), options);

    static string Event(string id, string data = "") =>
        $$$"""{"event_id":{{{id}}},{{{Fields}}},"data":{"name":"n"{{{data}}}}}""";

    static (List<MappedEvent> Events, MappingFailure? Failure) Map(
        string line,
        long offset = 0,
        string topic = "t",
        long timeMs = 0
    )
    {
        List<MappedEvent> events = [];
        var mapper = new EventMapper(topic, "default", Rules(), new Tombstones(), Sent.AddDays(9))
        {
            BatchBytesMax = 4096,
        };
        return (events, mapper.Map(new("id", 0, offset, timeMs), new(Encoding.UTF8.GetBytes(line)), events));
    }

    static string IdOf(string id, long offset = 0, string topic = "t") =>
        (string)JsonNode.Parse(Assert.Single(Map(Event(id), offset, topic).Events).Value)!["event_id"]!;

    [Fact]
    public void A_UUID_is_kept_a_text_is_hashed_with_the_topic_and_otherwise_the_position_decides()
    {
        Assert.Equal(Id, IdOf($"\"{Id}\""));
        Assert.Equal(Id, IdOf($"\"{Id.Replace("-", "", StringComparison.Ordinal)}\""));
        Assert.Equal(IdOf("\"42\""), IdOf("42", offset: 1));
        Assert.Equal(IdOf("null"), IdOf("\"\"", topic: "renamed"));
        Assert.Distinct([IdOf("42"), IdOf("43"), IdOf("42", topic: "u"), IdOf("null"), IdOf("null", offset: 1)]);
        Assert.Equal(
            Map($"[{Event("null")}\t{Event("null")}").Events[1].Value,
            Assert.Single(Map($"[\t{Event("null")}").Events).Value
        );
    }

    [Theory]
    [InlineData("true", "", "wrong_type")]
    [InlineData("\"00000000-0000-0000-0000-000000000000\"", "", "invalid_event_id")]
    [InlineData("null", ",\"a\":\"\\ud800\"", "invalid_string")]
    public void One_invalid_event_fails_its_whole_list(string id, string data, string reason)
    {
        var (events, failure) = Map($"[{Event("null")}\t{Event(id, data)}");
        Assert.Equal((0, reason), (events.Count, failure?.Fault.Code));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("{\"event_id\":?}")]
    public void A_line_that_the_runtime_would_never_write_fails_only_its_record(string line) =>
        Assert.Equal("malformed_json", Map(line).Failure?.Fault.Code);

    [Fact]
    public void An_event_above_the_limit_of_the_events_topic_fails() =>
        Assert.Equal("too_large", Map(Event("null", $",\"a\":\"{new string('a', 4096)}\"")).Failure?.Fault.Code);

    [Theory]
    [InlineData(2, 2)]
    [InlineData(400, 9)]
    [InlineData(-400, 0)]
    public void An_event_counts_as_received_at_its_records_time_unless_that_is_impossible(
        int recordDay,
        int receivedDay
    )
    {
        static long Ms(int day) => new DateTimeOffset(Sent.AddDays(day)).ToUnixTimeMilliseconds();
        Assert.True(
            IngestHeader.TryParse(
                Assert.Single(Map(Event("null"), timeMs: Ms(recordDay)).Events).Header,
                out var header
            )
        );
        Assert.Equal((Ms(receivedDay), true), (header!.ReceivedAtMs, header.IsMapped));
    }

    static string Repair(string from, string to, PrivacyOptions? privacy = null)
    {
        var stored =
            $$"""{ {{Fields}}, "metadata": {"x": 0.10000000000000001}, "data": {"name": "n", "a": 1.0, "b": "\u00e9"} }""";
        var result =
            $$$"""{"event_id":"{{{Id}}}",{{{Fields}}},"metadata":{"x":0.1},"data":{"name":"n","b":"é","a":1},"tool":"batch"}""";
        var row = new RepairRow(
            0,
            Guid.Parse(Id),
            Sent,
            Sent,
            Sent,
            "default",
            "ada",
            "p",
            "batch",
            Encoding.UTF8.GetBytes(stored)
        );
        var line = Encoding.UTF8.GetBytes(result.Replace(from, to, StringComparison.Ordinal));
        var change = new EventRepairer(Rules(privacy)).Compare(row, row.ToInput(false), new(line), out var error);
        return error?.Message ?? string.Join(' ', change?.Fields ?? ["unchanged"]);
    }

    [Theory]
    [InlineData("é", "é", "unchanged")]
    [InlineData("\"a\":1", "\"a\":2,\"c\":null", "data.a data.c")]
    [InlineData("\"p\"", "\"q\",\"task_id\":\"t\"", "project_id task_id")]
    [InlineData("batch", "other", "tool")]
    [InlineData(",\"tool\":\"batch\"", "", "can change but not remove")]
    [InlineData("ada", "ben", "but user_id has changed")]
    [InlineData("10:00", "11:00", "but timestamp has changed")]
    [InlineData("8000", "8001", "but event_id has changed")]
    [InlineData("0.1", "0.2", "but metadata has changed")]
    [InlineData("\"p\"", "\"p\",\"ada\":1", "but another field has changed")]
    [InlineData("\"name\":\"n\",", "", "data.name is required")]
    [InlineData("{\"event_id", "[{\"event_id", "not a list")]
    public void A_repair_changes_only_data_project_task_and_tool_and_notation_is_no_change(
        string from,
        string to,
        string outcome
    ) => Assert.Contains(outcome, Repair(from, to), StringComparison.Ordinal);

    [Fact]
    public void A_repaired_event_passes_the_removal_rules_and_keeps_an_id_from_before_the_pseudonyms()
    {
        var privacy = new PrivacyOptions
        {
            RemoveFields = ["mail"],
            PseudonymKey = Convert.ToHexString([.. Enumerable.Range(0, 32).Select(i => (byte)i)]),
        };
        Assert.Equal("unchanged", Repair("\"a\":1", "\"a\":1,\"mail\":\"x\"", privacy));
        Assert.Equal("data.a", Repair("\"a\":1", "\"a\":2,\"mail\":\"x\"", privacy));
        Assert.Distinct([Rules().Digest, Rules(privacy).Digest, Rules(new() { RemoveFields = ["mail"] }).Digest]);
    }

    [Theory]
    [InlineData("ann", "{\"actor\":\"users/ann\"}", true)]
    [InlineData("ann", "KeyError: 'ann'", true)]
    [InlineData("ann", "{\"kind\":\"annotation\"}", false)]
    [InlineData("42", "{\"actor\":42}", true)]
    [InlineData("42", "{\"ms\":1420}", false)]
    [InlineData("zoë k", "{\"actor\":\"zo\\u00eb k\"}", true)]
    [InlineData("a@b.org", "From: a@b.org.", true)]
    [InlineData("a@b.org", "{\"subject\":\"user:a@b.org\"}", true)]
    [InlineData("7", "KeyError at line 7: 'actor'", false)]
    [InlineData("7", "KeyError at line 2: 7", true)]
    [InlineData("7", "InvalidRecord: The record is not valid JSON at character 7.", false)]
    public void An_erasure_finds_an_id_anywhere_in_a_foreign_record_also_by_its_hash(
        string id,
        string text,
        bool isFound
    )
    {
        text = MappedDeadLetters.GetText(null, null, [], text);
        Assert.Equal(isFound, MappedDeadLetters.Mentions(text, new(default, "default", id, Sent, null, null)));
        Assert.Equal(isFound, MappedDeadLetters.ListPossibleIds(text).Contains(id));
    }

    [Theory]
    [InlineData("{\"a\":1}\r\n\r\n{\"a\":2}\r\n", "1 {\"a\":1}|3 {\"a\":2}")]
    [InlineData("[\n{\"a\":\n[1]},\n{}]", "2 {\"a\":\n[1]}|4 {}")]
    [InlineData("{}\n{oops\n{}", "1 {}|2 {oops|3 {}")]
    public void A_file_has_lines_or_an_array_of_records(string file, string records) =>
        Assert.Equal(
            records,
            string.Join(
                '|',
                JsonRecords
                    .Split(Encoding.UTF8.GetBytes(file))
                    .Select(r => $"{r.Line} {Encoding.UTF8.GetString(r.Text.Span)}")
            )
        );
}
