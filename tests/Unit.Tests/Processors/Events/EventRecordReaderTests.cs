using Confluent.Kafka;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.Events;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class EventRecordReaderTests
{
    const long Logged = 1_704_067_200_000,
        Now = 1_800_000_000_000;
    const string Value =
        """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";
    const string Id = "0190a2c4-5b1e-7c3d-8a5f-0123456789ab";

    static (EventFault Fault, EventOrigin Origin) Read(
        ConsumeResult<byte[], byte[]> record,
        bool trust = true,
        string tenant = "topic-tenant"
    )
    {
        var reader = new EventRecordReader(
            new TopicOptions
            {
                Name = "efficiency.events",
                Tenant = tenant,
                TrustHeaders = trust,
            },
            "topic-id",
            new ManualClock(DateTimeOffset.FromUnixTimeMilliseconds(Now))
        );
        return (reader.Read(record), reader.Origin);
    }

    [Fact]
    public void Without_a_header_the_tenant_comes_from_the_topic_and_the_times_from_the_record()
    {
        var (fault, origin) = Read(Record(7, Value.Bytes()));
        Assert.Equal(EventFault.None, fault);
        Assert.Equal(
            new EventOrigin(
                "topic-tenant",
                null,
                EventIdentity.FromLog("topic-id", 3, 7),
                Logged * 1000,
                Logged * 1000,
                Logged * 1000,
                false,
                default
            )
            {
                HeadersTrusted = true,
            },
            origin
        );
    }

    [Fact]
    public void A_trusted_header_supplies_the_tenant_tool_receive_time_and_batch_id()
    {
        var header = $"1;{Logged - 5000};team;b%3B1;4;{Logged - 4000};tool;1.0";
        var (fault, origin) = Read(Record(7, Value.Bytes(), Header(header)));
        Assert.Equal(EventFault.None, fault);
        Assert.Equal(
            ("team", "tool", (Logged - 5000) * 1000, Logged * 1000, false),
            (origin.Tenant, origin.Tool, origin.ReceivedAtUs, origin.LoggedAtUs, origin.IsTimeCorrected)
        );
        Assert.Equal(EventIdentity.FromBatch("b;1", 4, Value.Bytes()), origin.EventId);
        Assert.Equal(header.Bytes(), origin.Header.ToArray());
    }

    [Fact]
    public void An_id_derived_from_a_batch_ignores_the_partition_offset_and_surrounding_whitespace()
    {
        var header = $"1;{Logged};;b;4;;;";
        var ids = new[]
        {
            Record(7, Value.Bytes(), Header(header)),
            Record(99, Value.Bytes(), Header(header), partition: 1),
            Record(7, $" {Value}\n".Bytes(), Header(header)),
        }.Select(r => Read(r).Origin.EventId);
        Assert.Equal(EventIdentity.FromBatch("b", 4, Value.Bytes()), Assert.Single(ids.Distinct()));
    }

    [Fact]
    public void Without_a_batch_id_the_event_id_is_derived_from_the_offset() =>
        Assert.Equal(
            EventIdentity.FromLog("topic-id", 3, 7),
            Read(Record(7, Value.Bytes(), Header($"1;{Logged};;;0;;;"))).Origin.EventId
        );

    [Fact]
    public void The_senders_event_id_takes_precedence()
    {
        var value = Value.Insert(1, $"\"event_id\":\"{Id}\",").Bytes();
        Assert.Equal(Guid.Parse(Id), Read(Record(7, value)).Origin.EventId);
        Assert.Equal(Guid.Parse(Id), Read(Record(7, value, Header($"1;{Logged};;b;4;;;"))).Origin.EventId);
    }

    [Fact]
    public void Headers_of_an_untrusted_topic_are_ignored()
    {
        foreach (var header in (string[])[$"1;{Logged - 5000};other-tenant;b;4;;tool;1", "nonsense"])
        {
            var (fault, origin) = Read(Record(7, Value.Bytes(), Header(header)), trust: false);
            Assert.Equal(EventFault.None, fault);
            Assert.Equal(
                new EventOrigin(
                    "topic-tenant",
                    null,
                    EventIdentity.FromLog("topic-id", 3, 7),
                    Logged * 1000,
                    Logged * 1000,
                    Logged * 1000,
                    false,
                    default
                ),
                origin
            );
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("2;1;t;b;0;;;")]
    [InlineData("1;x;t;b;0;;;")]
    [InlineData("1;253402300799999;t;b;0;;;")]
    public void An_invalid_header_is_a_fault_under_the_tenant_of_the_topic(string header)
    {
        var (fault, origin) = Read(Record(7, Value.Bytes(), Header(header)));
        Assert.Equal(new EventFault(FaultReason.InvalidHeader, "ingest"), fault);
        Assert.Equal(("topic-tenant", Logged * 1000), (origin.Tenant, origin.LoggedAtUs));
    }

    [Fact]
    public void Unrelated_headers_are_ignored_and_the_last_ingest_header_is_used()
    {
        Assert.Equal("topic-tenant", Read(Record(7, Value.Bytes(), Header("nonsense", "traceparent"))).Origin.Tenant);
        var headers = Header("nonsense");
        headers.Add("ingest", $"1;{Logged};team;;0;;;".Bytes());
        Assert.Equal(
            (EventFault.None, "team"),
            (Read(Record(7, Value.Bytes(), headers)).Fault, Read(Record(7, Value.Bytes(), headers)).Origin.Tenant)
        );
    }

    [Theory]
    [InlineData(TimestampType.LogAppendTime, Logged, Logged, Logged)]
    [InlineData(TimestampType.CreateTime, Logged, Logged, Now)]
    [InlineData(TimestampType.CreateTime, -1, Now, Now)]
    [InlineData(TimestampType.NotAvailable, 0, Now, Now)]
    public void The_receive_time_comes_from_the_record_and_the_log_time_from_the_broker_or_the_local_clock(
        TimestampType type,
        long recordMs,
        long receivedMs,
        long loggedMs
    )
    {
        var (fault, origin) = Read(Record(7, Value.Bytes(), timestampMs: recordMs, type: type));
        Assert.Equal(EventFault.None, fault);
        Assert.Equal((receivedMs * 1000, loggedMs * 1000), (origin.ReceivedAtUs, origin.LoggedAtUs));
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(253_402_300_799_999)]
    [InlineData(long.MinValue)]
    public void An_extreme_producer_timestamp_causes_no_overflow(long recordMs)
    {
        // The Kafka client can't represent a timestamp outside the range of DateTime either.
        foreach (
            var stamp in (string[])
                [
                    "9999-12-31T23:59:60-23:59",
                    "9000-01-01T12:00:00Z",
                    "0001-01-01T00:00:00+23:59",
                    "2024-01-01T00:00:00Z",
                ]
        )
        {
            var record = Record(
                7,
                Value.Replace("2024-01-01T00:00:00Z", stamp, StringComparison.Ordinal).Bytes(),
                type: TimestampType.CreateTime
            );
            record.Message.Timestamp = recordMs is long.MaxValue or long.MinValue
                ? new Timestamp(recordMs > 0 ? 253_402_300_799_999 : -62_135_596_800_000, TimestampType.CreateTime)
                : new Timestamp(recordMs, TimestampType.CreateTime);
            var (fault, origin) = Read(record);
            if (!fault.Exists)
                Assert.InRange(
                    DateTime.UnixEpoch.AddTicks(origin.OccurredAtUs * 10),
                    DateTime.UnixEpoch,
                    DateTime.MaxValue
                );
            Assert.InRange(DateTime.UnixEpoch.AddTicks(origin.LoggedAtUs * 10), DateTime.UnixEpoch, DateTime.MaxValue);
        }
    }

    [Fact]
    public void An_obviously_wrong_sender_clock_is_corrected_from_the_header()
    {
        // The send time is two hours in the future, and the event is dated ten minutes before that.
        var header = $"1;{Logged};;b;0;{Logged + 7_200_000};;";
        var value = Value.Replace("2024-01-01T00:00:00Z", "2024-01-01T01:50:00Z", StringComparison.Ordinal);
        var (fault, origin) = Read(Record(7, value.Bytes(), Header(header)));
        Assert.Equal(
            (EventFault.None, true, (Logged - 600_000) * 1000),
            (fault, origin.IsTimeCorrected, origin.OccurredAtUs)
        );
    }

    [Fact]
    public void The_attempt_sent_at_header_alone_determines_the_clock_correction()
    {
        foreach (
            var (attempt, skew) in ((long, long)[])
                [(Logged - 7_200_000, -7_200_000), (Logged - 300_000, 0), (Logged + 5_001, 5_001)]
        )
        {
            var headers = Header($"1;{Logged};;b;0;{Logged + 60_000};;");
            headers.Add("attempt-sent-at", $"{attempt}".Bytes());
            var (fault, origin) = Read(Record(7, Value.Bytes(), headers));
            Assert.Equal(
                (EventFault.None, skew != 0, (Logged - skew) * 1000, attempt),
                (fault, origin.IsTimeCorrected, origin.OccurredAtUs, origin.AttemptSentAtMs)
            );
        }
        // A producer that writes directly to the topic can send this header without any other.
        Assert.Equal(
            (Logged + 7_200_000) * 1000,
            Read(Record(7, Value.Bytes(), Header($"{Logged - 7_200_000}", "attempt-sent-at"))).Origin.OccurredAtUs
        );
        Assert.Null(
            Read(
                Record(7, Value.Bytes(), Header($"{Logged - 7_200_000}", "attempt-sent-at")),
                trust: false
            ).Origin.AttemptSentAtMs
        );
        foreach (var text in (string[])["", "now", "+5", "5 ", "1e3", "1000000000000001", "99999999999999999999"])
            Assert.Equal(
                new EventFault(FaultReason.InvalidHeader, "attempt-sent-at"),
                Read(Record(7, Value.Bytes(), Header(text, "attempt-sent-at"))).Fault
            );
    }

    [Theory]
    [InlineData(null, FaultReason.MalformedJson)]
    [InlineData("", FaultReason.MalformedJson)]
    [InlineData("{}", FaultReason.MissingField)]
    [InlineData("\ufeff{}", FaultReason.MissingField)]
    internal void An_invalid_record_has_a_fault_reason_a_tenant_and_a_log_time(string? value, FaultReason reason)
    {
        var (fault, origin) = Read(Record(7, value?.Bytes(), Header($"1;{Logged};team;b;0;;;")));
        Assert.Equal((reason, "team", Logged * 1000), (fault.Reason, origin.Tenant, origin.LoggedAtUs));
    }

    [Fact]
    public void Timestamp_bounds_are_checked_against_the_receive_time()
    {
        foreach (
            var (stamp, valid) in ((string, bool)[])
                [
                    ("2024-01-02T00:00:00Z", true),
                    ("2024-01-02T00:00:00.000001Z", false),
                    ("1999-12-31T23:59:59Z", false),
                    ("2000-01-01T00:00:00Z", true),
                ]
        )
            Assert.Equal(
                (stamp, valid),
                (
                    stamp,
                    !Read(
                        Record(7, Value.Replace("2024-01-01T00:00:00Z", stamp, StringComparison.Ordinal).Bytes())
                    ).Fault.Exists
                )
            );
    }
}
