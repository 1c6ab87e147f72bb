using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Postgres.Events;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

/// <summary>Records that were dead letters, as every consumer reads them.</summary>
public sealed class RedrivenEventTests
{
    const long Received = 1_704_000_000_000,
        Again = 1_704_067_200_000;

    const string Value =
        """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";

    static readonly RedriveHeader Place = new("a/b", 2, 41, new Guid("0190a2c4-5b1e-8c3d-8a5f-0123456789ab"));

    static EventBatch Read(string value, string redrive, bool trust = true)
    {
        Headers headers = new()
        {
            { Topics.IngestHeaderName, $"1;{Received};team;b;4;;;".Bytes() },
            { Topics.RedriveHeaderName, redrive.Bytes() },
        };
        var topic = new TopicOptions { Name = "efficiency.events", TrustHeaders = trust };
        return new PostgresBatchBuilder(topic, "topic-id", Reading(), TimeProvider.System).Build(
            new RecordBatch([Record(100, value.Bytes(), headers, Again)], 100, 101)
        );
    }

    static string Written(RedriveHeader header) => System.Text.Encoding.ASCII.GetString(header.Encode());

    [Fact]
    public void An_event_that_names_no_id_has_the_one_that_it_had()
    {
        var row = Assert.Single(Read(Value, Written(Place)).Events);
        Assert.Equal((Place.DerivedId, "team", Received * 1000), (row.EventId, row.Tenant, row.ReceivedAtUs));
        Assert.Equal(Place, row.RedrivenFrom);
    }

    [Fact]
    public void An_event_that_names_its_id_has_that_one()
    {
        const string id = "0190a2c4-5b1e-7c3d-8a5f-ffffffffffff";
        var row = Assert.Single(Read(Value.Insert(1, $"\"event_id\":\"{id}\","), Written(Place)).Events);
        Assert.Equal((id, Place), (row.EventId.ToString(), row.RedrivenFrom));
    }

    [Fact]
    public void One_that_fails_again_says_which_dead_letter_it_was_and_when_it_was_received()
    {
        var deadLetter = Assert.Single(Read("{", Written(Place)).DeadLetters);
        Assert.Equal((Place, Received * 1000), (deadLetter.RedrivenFrom, deadLetter.LoggedAtUs));
    }

    [Fact]
    public void A_header_that_cannot_be_read_is_no_reason_to_guess_the_id()
    {
        var deadLetter = Assert.Single(Read(Value, "1;t;0").DeadLetters);
        Assert.Equal(new EventFault(FaultReason.InvalidHeader, Topics.RedriveHeaderName), deadLetter.Fault);
        Assert.Null(deadLetter.RedrivenFrom);
    }

    [Fact]
    public void A_topic_whose_headers_are_not_trusted_closes_nobodys_dead_letter()
    {
        var row = Assert.Single(Read(Value, Written(Place), trust: false).Events);
        Assert.Equal(
            (EventIdentity.FromLog("topic-id", 3, 100), null, "default"),
            (row.EventId, row.RedrivenFrom, row.Tenant)
        );
        Assert.False(Assert.Single(Read("{", Written(Place), trust: false).DeadLetters).HeadersTrusted);
    }
}
