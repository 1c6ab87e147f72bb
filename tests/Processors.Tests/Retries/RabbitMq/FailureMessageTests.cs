using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;
using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

public sealed class FailureMessageTests
{
    static FailedRecord Plain => Record() with { Attempt = 4, Algorithm = "kmeans", AlgorithmVersion = "1.2" };

    static readonly byte[] Sampled = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"u8.ToArray();

    /// <summary>A typical record, and variants with missing, empty or large fields.</summary>
    static FailedRecord[] EveryShape()
    {
        var plain = Plain;
        var big = new byte[300_000];
        new Random(1).NextBytes(big);
        return
        [
            plain,
            plain with
            {
                Key = null,
            },
            plain with
            {
                Key = [],
            },
            plain with
            {
                Value = null,
            },
            plain with
            {
                Value = [],
            },
            plain with
            {
                Headers = [],
            },
            plain with
            {
                Algorithm = null,
            },
            plain with
            {
                TraceParent = Sampled,
            },
            plain with
            {
                Key = big,
            },
            plain with
            {
                Key = big,
                Value = null,
            },
            plain with
            {
                Headers = [new("big", big), new("none", null), new(new string('ü', 20_000), [])],
                Key = null,
            },
            plain with
            {
                Cause = plain.Cause with
                {
                    Stage = "sending",
                    Kind = "invalid",
                    Reason = FaultReason.StoreRefused,
                    Message = "",
                    Fingerprint = null,
                },
            },
        ];
    }

    [Fact]
    public async Task A_record_is_unchanged_after_a_round_trip_through_a_queue()
    {
        await using var rabbit = await Rabbit.StartAsync();
        await rabbit.DeclareAsync();
        var plain = Plain;
        var records = EveryShape();
        await rabbit
            .Publisher()
            .PublishAsync(
                [
                    .. records.Select(
                        (r, i) => FailureMessage.Write(r, rabbit.Names.DeadLetters, isDeadLetter: i % 2 == 0)
                    ),
                ],
                Rabbit.Cancellation
            );
        for (var i = 0; i < records.Length; i++)
        {
            var message = await rabbit.TakeAsync(rabbit.Names.DeadLetters);
            Assert.True(
                FailureMessage.TryRead(message.BasicProperties, message.Body.ToArray(), out var read, out var dead)
            );
            Assert.Equal(i % 2 == 0, dead);
            Assert.Equal("failing/AAAAAAAAAAAAAAAAAAAAAQ/3/7", message.BasicProperties.MessageId);
            Assert.Equal(
                JsonSerializer.Serialize(
                    records[i] with
                    {
                        Cause = records[i].Cause with { Fingerprint = records[i].Fingerprint },
                    }
                ),
                JsonSerializer.Serialize(read)
            );
        }
        Assert.Equal(plain.Value, FailureMessage.Write(plain, "", isDeadLetter: false).Body.ToArray());
    }

    [Theory]
    [InlineData(4096)]
    [InlineData(131_072)]
    public async Task The_largest_headers_fit_into_a_frame_together_with_those_that_RabbitMQ_adds(int frameBytes)
    {
        await using var rabbit = await Rabbit.StartAsync("failing");
        await rabbit.DeclareAsync();
        var text = string.Concat(Enumerable.Repeat("語😀", 50_000));
        var record = Plain with
        {
            Source = Plain.Source with { Topic = new string('t', 249) },
            Tenant = new string('語', 256),
            Key = null,
            Headers = [.. Enumerable.Repeat(new KeyValuePair<string, byte[]?>("", []), frameBytes / 64)],
            Cause = Plain.Cause with { Message = text, Fingerprint = text },
            Algorithm = text,
            AlgorithmVersion = text,
            TraceParent = Sampled,
        };
        var sent = FailureMessage.Write(
            record,
            rabbit.Names.RetryQueue(rabbit.Options.RetryDelays[0]),
            isDeadLetter: false,
            frameBytes
        );

        await rabbit.Publisher().PublishAsync([sent], Rabbit.Cancellation);
        await rabbit.DoAsync(async channel =>
        {
            var due = await Until.TrueAsync(
                "the retry is due",
                TimeSpan.FromSeconds(30),
                () => channel.BasicGetAsync(rabbit.Names.WorkQueue("failing"), autoAck: false, Rabbit.Cancellation),
                m => m is not null
            );
            await channel.BasicRejectAsync(due!.DeliveryTag, requeue: false, Rabbit.Cancellation);
            // Closing the channel any earlier could lose the rejection.
            await Until.TrueAsync("the message is dead-lettered", TimeSpan.FromSeconds(30), async () =>
                await channel.MessageCountAsync(rabbit.Names.DeadLetters, Rabbit.Cancellation) > 0
            );
        });
        var message = await rabbit.TakeAsync(rabbit.Names.DeadLetters);

        const int FrameOverhead = 20;
        var properties = new BasicProperties(message.BasicProperties);
        Assert.Contains("x-death", properties.Headers!);
        Assert.InRange(((IAmqpWriteable)properties).GetRequiredBufferSize(), 0, frameBytes - FrameOverhead);
        Assert.True(FailureMessage.TryRead(properties, message.Body.ToArray(), out var read, out _));
        Assert.Equal((record.Tenant, record.Headers.Count), (read!.Tenant, read.Headers.Count));
        Assert.Matches("^(語|😀)+…$", read.Cause.Message);
    }

    [Fact]
    public void A_message_with_a_very_long_tenant_can_be_read()
    {
        var message = FailureMessage.Write(Plain with { Tenant = new string('t', 1500) }, "", isDeadLetter: true);

        Assert.True(FailureMessage.TryRead(message.Properties, message.Body.ToArray(), out var read, out _));
        Assert.Equal(new string('t', 1023) + "…", read!.Tenant);
    }

    [Fact]
    public void Only_a_sampled_record_propagates_its_traceparent()
    {
        static object? Trace(FailedRecord record) =>
            FailureMessage
                .Write(record, "", isDeadLetter: false)
                .Properties.Headers!.TryGetValue("traceparent", out var trace)
                ? trace
                : null;
        Assert.Null(Trace(Plain));
        Assert.Equal(Sampled, Trace(Plain with { Headers = [new("traceparent", Sampled)] }));
        Assert.Null(Trace(Plain with { TraceParent = [.. Sampled[..^1], (byte)'0'] }));
        Assert.Null(Trace(Plain with { TraceParent = "nonsense"u8.ToArray() }));
    }

    [Fact]
    public void TryRead_rejects_foreign_and_malformed_messages_without_throwing()
    {
        Assert.False(FailureMessage.TryRead(new BasicProperties(), [], out _, out _));
        var ours = FailureMessage.Write(Record(), "", isDeadLetter: false);
        foreach (var name in ours.Properties.Headers!.Keys.Except(["pipeline-key", "pipeline-headers"]))
        foreach (var other in (object?[])[null, "x", -1L, new List<object?> { 1 }, new byte[] { 0xFF }, long.MaxValue])
        {
            var headers = new Dictionary<string, object?>(ours.Properties.Headers) { [name] = other };
            FailureMessage.TryRead(new BasicProperties { Headers = headers }, ours.Body.ToArray(), out _, out _);
            headers.Remove(name);
            Assert.False(
                FailureMessage.TryRead(new BasicProperties { Headers = headers }, ours.Body.ToArray(), out _, out _),
                name
            );
        }
        var without = new Dictionary<string, object?>(ours.Properties.Headers) { ["pipeline-headers"] = null };
        Assert.True(
            FailureMessage.TryRead(new BasicProperties { Headers = without }, ours.Body.ToArray(), out var read, out _)
        );
        Assert.Empty(read!.Headers);
        var framed = new Dictionary<string, object?>(ours.Properties.Headers) { ["pipeline-body"] = "framed" };
        foreach (
            var body in (byte[][])
                [
                    [],
                    [0, 0, 0, 9],
                    [0x7F, 0xFF, 0xFF, 0xFF],
                    [0xFF, 0xFF, 0xFF, 0xFF, 0x7F, 0xFF, 0xFF, 0xFF],
                ]
        )
            Assert.False(FailureMessage.TryRead(new BasicProperties { Headers = framed }, body, out _, out _));
    }

    [Fact]
    public void A_foreign_message_keeps_its_bytes_and_is_identified_by_a_digest()
    {
        var properties = new BasicProperties
        {
            Headers = new Dictionary<string, object?> { ["text"] = "t"u8.ToArray(), ["number"] = 5 },
        };
        var deadLetter = DeadLetterMessageReader.Read("some-queue", properties, "garbage"u8.ToArray(), At);
        Assert.Equal(
            ("failures", "some-queue", 0, 0L),
            (deadLetter.Source.Consumer, deadLetter.Source.Topic, deadLetter.Source.Partition, deadLetter.Offset)
        );
        Assert.Matches("^[0-9a-f]{64}$", deadLetter.Source.TopicId);
        Assert.Equal(
            ("garbage", FaultReason.UnreadableMessage, "invalid"),
            (Encoding.UTF8.GetString(deadLetter.Value!), deadLetter.Cause.Reason, deadLetter.Cause.Kind)
        );
        Assert.Equal(
            [("number", "5"), ("text", "t")],
            deadLetter.Headers.Select(h => (h.Key, Encoding.UTF8.GetString(h.Value!)))
        );
    }

    [Fact]
    public void Foreign_messages_with_equal_bodies_are_distinguished_by_their_headers()
    {
        // A later message version could have an empty body and its position in the headers.
        static string DigestOf(params (string, object?)[] headers) =>
            DeadLetterMessageReader
                .Read("q", new BasicProperties { Headers = headers.ToDictionary(h => h.Item1, h => h.Item2) }, [], At)
                .Source.TopicId;
        Assert.Equal(
            4,
            new[]
            {
                DigestOf(),
                DigestOf(("pipeline-offset", 1L)),
                DigestOf(("pipeline-offset", 2L)),
                DigestOf(("a", "b"u8.ToArray())),
            }
                .Distinct()
                .Count()
        );
        Assert.Equal(DigestOf(("a", 1L), ("b", 2L)), DigestOf(("b", 2L), ("a", 1L), ("x-delivery-count", 3L)));
        var later = FailureMessage.Write(Record(), "", isDeadLetter: false);
        later.Properties.Headers!["pipeline-version"] = 2;
        var deadLetter = DeadLetterMessageReader.Read("q", later.Properties, later.Body.ToArray(), At);
        Assert.Equal("7", Encoding.UTF8.GetString(deadLetter.Headers.Single(h => h.Key == "pipeline-offset").Value!));
    }
}
