using System.Text.Json;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Samples;
using Pipeline.Processors;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.Events;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Fuzzing;

/// <summary>
/// No message in a topic or queue may stop the processor. Each one is either parsed or recognized as foreign.
/// </summary>
public sealed class MessageFuzzTests
{
    const string Value =
        """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";

    static readonly FailedRecord Failed = FailedRecords.Record() with { Algorithm = "kmeans" };

    /// <returns>False for a foreign message. A recognized message can be republished and is stable from then on. The
    /// first republish may change it, because another publisher's strings can be longer than ours.</returns>
    static bool IsRecognized(IDictionary<string, object?> headers, byte[] body)
    {
        if (!FailureMessage.TryRead(new BasicProperties { Headers = headers }, body, out var record, out var dead))
            return false;
        var published = Republish(record!, dead);
        Assert.Equal(JsonSerializer.Serialize(published), JsonSerializer.Serialize(Republish(published, dead)));
        return true;
    }

    static FailedRecord Republish(FailedRecord record, bool dead)
    {
        var message = FailureMessage.Write(record, "", dead);
        Assert.True(FailureMessage.TryRead(message.Properties, message.Body.ToArray(), out var read, out var isDead));
        Assert.Equal((dead, record.Identity), (isDead, read!.Identity));
        Assert.Equal(record.Value, read.Value);
        return read;
    }

    [Fact]
    public Task Any_body_of_a_failure_message_round_trips_or_is_rejected()
    {
        var framed = FailureMessage.Write(Failed with { Key = new byte[20_000] }, "", isDeadLetter: false);
        byte[] small = [0, 0, 0, 1, 107, 0, 0, 0, 1, 0, 0, 0, 1, 104, 0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 2, 1, 2];
        return Fuzz.BytesAsync([framed.Body.ToArray(), small], body => IsRecognized(framed.Properties.Headers!, body));
    }

    /// <summary>Replaces one header at a time with a different string or a value of another type.</summary>
    [Fact]
    public Task Any_headers_of_a_failure_message_round_trip_or_are_rejected()
    {
        var good = FailureMessage.Write(Failed, "", isDeadLetter: true);
        var names = good.Properties.Headers!.Keys.Order(StringComparer.Ordinal).ToArray();
        return Fuzz.Utf8Async(names.Select((_, i) => $"{(char)('A' + i)}"), bytes =>
        {
            var headers = new Dictionary<string, object?>(good.Properties.Headers!);
            if (bytes.Length > 1)
                headers[names[bytes[0] % names.Length]] = (bytes[1] % 8) switch
                {
                    0 => null,
                    1 => (long)bytes.Length << bytes[^1],
                    2 => new List<object?> { bytes[1..], null },
                    3 => new List<object?> { null, 1 },
                    4 => true,
                    5 => 1.5,
                    _ => bytes[1..],
                };
            return IsRecognized(headers, good.Body.ToArray());
        });
    }

    [Fact]
    public Task Any_job_record_has_a_valid_id_and_either_a_request_or_a_fault() =>
        Fuzz.Utf8Async(["""{"request_id":"r","algorithm":"mean","input":{"values":[1,2]}}"""], value =>
        {
            var read = JobRecord.Read(Failed with { Key = value, Value = value });
            Assert.InRange(read.Job.Key.RequestId.EnumerateRunes().Count(), 1, AnalysisLimits.RequestIdCharactersMax);
            Assert.DoesNotContain(read.Job.Key.RequestId, char.IsControl);
            Assert.NotEqual(read.Request is null, read.Fault is null);
            return read.Request is not null;
        });

    [Fact]
    public Task Any_ingest_header_yields_a_tenant_and_either_an_event_id_or_a_fault() =>
        Fuzz.TextAsync(["1;1704067200123;team%3B1;b%25%C3%A9;9;1704067199000;pc-tool;1.0.0"], header =>
        {
            var reader = new EventRecordReader(
                new TopicOptions { Name = "efficiency.events", TrustHeaders = true },
                "topic-id",
                new ManualClock(DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000))
            );
            var fault = reader.Read(Record(7, Value.Bytes(), Header(header)));
            Assert.NotEmpty(reader.Origin.Tenant);
            Assert.Equal(fault.Exists, reader.Origin.EventId == Guid.Empty);
            return fault == EventFault.None;
        });
}
