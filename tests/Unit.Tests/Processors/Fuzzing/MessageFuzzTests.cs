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

/// <summary>Whatever lies in a topic or a queue, the processor goes on: the message is read, or it is none of ours.</summary>
public sealed class MessageFuzzTests
{
    const string Value =
        """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""";

    static readonly FailedRecord Failed = FailedRecords.Record() with { Algorithm = "kmeans" };

    /// <returns>
    /// False for what is none of ours. What is ours can be published again, and says the same from then on: texts of a
    /// stranger may be longer than ours.
    /// </returns>
    static bool IsRead(IDictionary<string, object?> headers, byte[] body)
    {
        if (!FailureMessage.TryRead(new BasicProperties { Headers = headers }, body, out var record, out var dead))
            return false;
        var published = PublishedAgain(record!, dead);
        Assert.Equal(JsonSerializer.Serialize(published), JsonSerializer.Serialize(PublishedAgain(published, dead)));
        return true;
    }

    static FailedRecord PublishedAgain(FailedRecord record, bool dead)
    {
        var message = FailureMessage.Write(record, "", dead);
        Assert.True(FailureMessage.TryRead(message.Properties, message.Body.ToArray(), out var read, out var isDead));
        Assert.Equal((dead, record.Identity), (isDead, read!.Identity));
        Assert.Equal(record.Value, read.Value);
        return read;
    }

    [Fact]
    public Task The_body_of_a_failed_record()
    {
        var framed = FailureMessage.Write(Failed with { Key = new byte[20_000] }, "", isDeadLetter: false);
        byte[] small = [0, 0, 0, 1, 107, 0, 0, 0, 1, 0, 0, 0, 1, 104, 0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 2, 1, 2];
        return Fuzz.BytesAsync([framed.Body.ToArray(), small], body => IsRead(framed.Properties.Headers!, body));
    }

    /// <summary>Each header in turn is another text or another kind of value.</summary>
    [Fact]
    public Task The_headers_of_a_failed_record()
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
            return IsRead(headers, good.Body.ToArray());
        });
    }

    [Fact]
    public Task A_record_of_the_topic_of_requests() =>
        Fuzz.Utf8Async(["""{"request_id":"r","algorithm":"mean","input":{"values":[1,2]}}"""], value =>
        {
            var read = JobRecord.Read(Failed with { Key = value, Value = value });
            Assert.InRange(read.Job.Key.RequestId.EnumerateRunes().Count(), 1, AnalysisLimits.RequestIdCharactersMax);
            Assert.DoesNotContain(read.Job.Key.RequestId, char.IsControl);
            Assert.NotEqual(read.Request is null, read.Fault is null);
            return read.Request is not null;
        });

    [Fact]
    public Task The_header_of_an_event() =>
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
