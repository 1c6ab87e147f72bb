using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Postgres.Events;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

/// <summary>Tests how consumers read redriven records.</summary>
public sealed class RedrivenEventTests
{
    const long Received = 1_704_000_000_000,
        RedrivenAt = 1_704_067_200_000;

    const string Value =
        """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";

    static readonly RedriveHeader Redrive = new("a/b", 2, 41, new Guid("0190a2c4-5b1e-8c3d-8a5f-0123456789ab"));

    static EventBatch Read(string value, string redrive, bool trust = true)
    {
        Headers headers = new()
        {
            { Topics.IngestHeaderName, $"1;{Received};team;b;4;;;".Bytes() },
            { Topics.RedriveHeaderName, redrive.Bytes() },
        };
        var topic = new TopicOptions { Name = "efficiency.events", TrustHeaders = trust };
        return new PostgresBatchBuilder(topic, "topic-id", NewParseGuard(), TimeProvider.System).Build(
            new RecordBatch([Record(100, value.Bytes(), headers, RedrivenAt)], 100, 101)
        );
    }

    static string Encoded(RedriveHeader header) => System.Text.Encoding.ASCII.GetString(header.Encode());

    [Fact]
    public void A_redriven_event_without_an_id_keeps_its_derived_id()
    {
        var row = Assert.Single(Read(Value, Encoded(Redrive)).Events);
        Assert.Equal((Redrive.DerivedId, "team", Received * 1000), (row.EventId, row.Tenant, row.ReceivedAtUs));
        Assert.Equal(Redrive, row.RedrivenFrom);
    }

    [Fact]
    public void A_redriven_event_with_its_own_id_keeps_that_id()
    {
        const string id = "0190a2c4-5b1e-7c3d-8a5f-ffffffffffff";
        var row = Assert.Single(Read(Value.Insert(1, $"\"event_id\":\"{id}\","), Encoded(Redrive)).Events);
        Assert.Equal((id, Redrive), (row.EventId.ToString(), row.RedrivenFrom));
    }

    [Fact]
    public void A_redriven_event_that_fails_again_keeps_its_dead_letter_position_and_receive_time()
    {
        var deadLetter = Assert.Single(Read("{", Encoded(Redrive)).DeadLetters);
        Assert.Equal((Redrive, Received * 1000), (deadLetter.RedrivenFrom, deadLetter.LoggedAtUs));
    }

    [Fact]
    public void An_invalid_redrive_header_causes_a_dead_letter_instead_of_a_guessed_id()
    {
        var deadLetter = Assert.Single(Read(Value, "1;t;0").DeadLetters);
        Assert.Equal(new EventFault(FaultReason.InvalidHeader, Topics.RedriveHeaderName), deadLetter.Fault);
        Assert.Null(deadLetter.RedrivenFrom);
    }

    [Fact]
    public void A_redrive_header_on_an_untrusted_topic_is_ignored()
    {
        var row = Assert.Single(Read(Value, Encoded(Redrive), trust: false).Events);
        Assert.Equal(
            (EventIdentity.FromLog("topic-id", 3, 100), null, "default"),
            (row.EventId, row.RedrivenFrom, row.Tenant)
        );
        Assert.False(Assert.Single(Read("{", Encoded(Redrive), trust: false).DeadLetters).HeadersTrusted);
    }
}
