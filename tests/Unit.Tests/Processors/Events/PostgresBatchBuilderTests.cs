using Confluent.Kafka;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Events;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class PostgresBatchBuilderTests
{
    static readonly PostgresBatchBuilder Builder = new(
        new TopicOptions { Name = "efficiency.events", Tenant = "topic-tenant" },
        "topic-id",
        NewParseGuard(),
        TimeProvider.System
    );

    static string Event(string type, string data, string tool = "null") =>
        $$"""{"event_type":"{{type}}","timestamp":"2024-01-01T00:00:00Z","user_id":"\u0075\ud83d\ude00","project_id":"p","tool":{{tool}},"data":{{data}}}""";

    [Fact]
    public void Every_record_becomes_a_row_or_a_dead_letter_and_other_offsets_count_as_absent()
    {
        var batch = Builder.Build(
            new RecordBatch(
                [Record(11, Event("performance", "{}").Bytes()), Record(12, "{"u8.ToArray()), Record(15, null)],
                10,
                20
            )
        );
        Assert.Equal(
            (10L, 20L, 7L, "topic-tenant"),
            (batch.FirstOffset, batch.NextOffset, batch.Absent, batch.TopicTenant)
        );
        Assert.Equal([11L], batch.Events.Select(e => e.Offset));
        Assert.Equal(
            [(12L, "malformed_json"), (15L, "malformed_json")],
            batch.DeadLetters.Select(d => (d.Offset, d.Fault.Code))
        );
    }

    [Fact]
    public void A_row_that_is_read_in_place_gives_its_dead_letter_a_copy_of_the_record()
    {
        var headers = Header("1;1704067200000;team;b;0;;;");
        headers.Add("other", null);
        var record = Record(1, Event("performance", "{}").Bytes(), headers);
        var queued = new QueuedRecord.Writer().Add(record);
        var row = Assert.Single(Builder.Build(new RecordBatch(new QueuedRecord.Reader([queued]), 1, 2)).Events);

        var deadLetter = row.ToDeadLetter(new EventFault(FaultReason.StoreRefused));
        Array.Clear(queued.Value.Array!);

        Assert.Same(queued.Value.Array, row.Value.Array);
        Assert.Equal(record.Message.Value, deadLetter.Value);
        Assert.Equal(record.Message.Key, deadLetter.Key);
        Assert.Equal(EventRecordReader.GetHeaders(record), deadLetter.Headers);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 3)]
    public void Records_with_an_untrusted_header_are_counted_whatever_their_outcome(bool trusted, int counted)
    {
        var value = Event("performance", "{}").Bytes();
        ConsumeResult<byte[], byte[]>[] records =
        [
            Record(1, value, Header("1;1704067200000;team;b;0;;;")),
            Record(2, value),
            Record(3, "{"u8.ToArray(), Header("1;1704067200000;team;b;0;;;")),
            Record(4, value, Header("x", "traceparent")),
            Record(5, value, Header("nonsense")),
        ];
        var topic = new TopicOptions { Name = "efficiency.events", TrustHeaders = trusted };
        var builder = new PostgresBatchBuilder(topic, "topic-id", NewParseGuard(), TimeProvider.System);
        var batch = builder.Build(new RecordBatch(records, 1, 6));
        Assert.Equal(counted, builder.CountUntrustedHeaders(batch));
        Assert.Equal(
            counted,
            records.Count(new EventRecordReader(topic, "topic-id", TimeProvider.System).HasUntrustedHeader)
        );
        // The count also holds for the two halves that are written after the store rejects the whole batch.
        Assert.True(batch.TrySplit(out var first, out var second));
        Assert.Equal(counted, builder.CountUntrustedHeaders(first) + builder.CountUntrustedHeaders(second));
    }

    [Fact]
    public void A_row_holds_the_unescaped_fields_of_its_event()
    {
        var value = Event(
                "annotation",
                """{"type":"create","annotationType":"b\u006fx","duration":1.5,"success":true}"""
            )
            .Bytes();
        var row = Assert.Single(
            Builder
                .Build(new RecordBatch([Record(1, value, Header("1;1704067200000;team;b;0;;batch-tool;"))], 1, 2))
                .Events
        );
        Assert.Equal(
            ("u😀", "p", "batch-tool", "box", 1.5, true, "team"),
            (row.UserId, row.ProjectId, row.Tool, row.AnnotationType, row.DurationMs, row.Success, row.Tenant)
        );
        Assert.Same(value, row.Value.Array);
        var digest = new byte[EventIdentity.DigestBytes];
        EventIdentity.Digest(value, digest);
        Assert.Equal(digest, row.Digest);
    }

    [Theory]
    [InlineData("annotation", """{"type":"create","annotationType":"box","duration":5,"success":false}""", 5.0, "box")]
    [InlineData("task_status", """{"type":"start","taskId":"t","duration":5,"annotationType":"x"}""", 5.0, null)]
    [InlineData("tool_efficiency", """{"tool":"brush","action":"undo","duration":5,"success":true}""", 5.0, null)]
    [InlineData("user_interaction", """{"action":"click","duration":5}""", 5.0, null)]
    [InlineData("performance", """{"duration":5}""", double.NaN, null)]
    [InlineData("error", """{"type":"t","message":"m","duration":5}""", double.NaN, null)]
    [InlineData("backend_computation", """{"duration":5,"annotationType":{}}""", double.NaN, null)]
    [InlineData("user_interaction", """{"action":"click"}""", double.NaN, null)]
    public void A_duration_is_read_only_for_event_types_whose_contract_defines_it(
        string type,
        string data,
        double duration,
        string? annotationType
    )
    {
        var row = Assert.Single(
            Builder.Build(new RecordBatch([Record(1, Event(type, data, "\"own\"").Bytes())], 1, 2)).Events
        );
        Assert.Equal((duration, annotationType, "own"), (row.DurationMs, row.AnnotationType, row.Tool));
    }

    [Fact]
    public void A_dead_letter_keeps_the_key_the_value_and_every_header()
    {
        var headers = Header("1;1704067200000;team;b;0;;;");
        headers.Add("traceparent", [1]);
        headers.Add("nothing", null);
        var bad = Assert.Single(Builder.Build(new RecordBatch([Record(1, [0xFF, 0], headers)], 1, 2)).DeadLetters);
        Assert.Equal(
            ("team", "unsupported_format", "invalid", "processing"),
            (bad.Tenant, bad.Fault.Code, bad.Kind, bad.Stage)
        );
        Assert.Equal([0xFF, 0], bad.Value);
        Assert.Equal("u"u8.ToArray(), bad.Key);
        Assert.Equal(["ingest", "traceparent", "nothing"], bad.Headers.Select(h => h.Key));
        Assert.Null(bad.Headers[2].Value);

        // The same applies to a valid event that the store rejects later.
        var rejected = Builder
            .Build(new RecordBatch([Record(1, Event("performance", "{}").Bytes(), headers)], 1, 2))
            .WithEventDeadLettered(new EventFault(FaultReason.StoreRefused), "why");
        var deadLetter = Assert.Single(rejected.DeadLetters);
        Assert.Equal(["ingest", "traceparent", "nothing"], deadLetter.Headers.Select(h => h.Key));
        Assert.Equal("u"u8.ToArray(), deadLetter.Key);
    }

    [Fact]
    public void Equal_strings_share_one_instance()
    {
        var records = Enumerable.Range(0, 3).Select(i => Record(i, Event("performance", "{}").Bytes())).ToList();
        var rows = Builder.Build(new RecordBatch(records, 0, 3)).Events;
        Assert.All(rows, r => Assert.Same(rows[0].UserId, r.UserId));
        var strings = new Utf8StringPool();
        for (var i = 0; i < 120_000; i++)
            Assert.Equal($"s{i}", strings.Get($"s{i}".Bytes()));
        Assert.Equal("", strings.Get([]));
    }
}
