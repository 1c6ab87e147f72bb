using System.Diagnostics.Metrics;
using System.Text;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Tests.Retries.RabbitMq;
using Pipeline.Support;
using RabbitMQ.Client;
using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.DeadLetters;

public sealed class DeadLetterReceiverTests
{
    [Fact]
    public async Task A_dead_letter_is_stored_once_with_all_its_fields_and_marked_as_published()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        var deadLetter = FailureMessage.Write(
            Record() with
            {
                Attempt = 5,
                Algorithm = "kmeans",
                AlgorithmVersion = "2",
            },
            failures.Rabbit.Names.DeadLetters,
            isDeadLetter: true
        );
        long counted = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == failures.Meters && instrument.Name == "pipeline_process_dead_letters")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => Interlocked.Add(ref counted, count));
        listener.Start();
        await failures.Publisher.PublishAsync([deadLetter, deadLetter, deadLetter], Rabbit.Cancellation);
        await failures.StartReceiverAsync();
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
        await failures.DeadLettersAsync(1);
        var rows = await failures.Database.RowsAsync(
            """
            SELECT concat_ws('|', consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, encode(key, 'escape'), encode(value, 'hex'),
                array_to_string(header_names, ','), attempts, algorithm, algorithm_version, failed_first = $1, failed_last = $2, logged_at = $3, published_at IS NOT NULL) FROM control.dead_letters
            """,
            r => r.GetString(0),
            At.AddSeconds(1).UtcDateTime,
            At.AddSeconds(2).UtcDateTime,
            At.UtcDateTime
        );
        Assert.Equal(
            [
                "failing|AAAAAAAAAAAAAAAAAAAAAQ|3|7|some.topic|default|processing|transient|processor_failed|it failed|failing:it|key|00ff0102|ingest,ingest,empty|5|kmeans|2|t|t|t|t",
            ],
            rows
        );
        await Until.TrueAsync("the dead letter is counted once", TimeSpan.FromSeconds(60), () =>
            Interlocked.Read(ref counted) == 1
        );
    }

    [Fact]
    [Release]
    public async Task A_delivery_limit_policy_drops_no_dead_letter_however_often_the_receiver_stops()
    {
        await using var server = await OwnRabbit.StartAsync();
        await server.ControlAsync("set_policy", "general", ".*", """{"delivery-limit":2}""", "--apply-to", "queues");
        await using var failures = await FailuresUnderTest.StartAsync(await Rabbit.StartOnAsync(server.Uri));
        var queue = failures.Rabbit.Names.DeadLetters;
        await failures.Publisher.PublishAsync(
            [FailureMessage.Write(Record(), queue, isDeadLetter: true)],
            Rabbit.Cancellation
        );
        for (var stops = 0; stops < 6; stops++)
        {
            // PostgreSQL is unavailable, so the receiver holds the dead letter until it stops, and then requeues it.
            var restarts = failures.Work.States.GetValueOrDefault(queue)?.Restarts ?? 0;
            var receiver = await failures.StartReceiverAsync("postgres://nobody@127.0.0.1:1/none");
            await Until.TrueAsync("the receiver holds the dead letter", TimeSpan.FromSeconds(60), () =>
                failures.Work.States.TryGetValue(queue, out var state) && state.Restarts > restarts
            );
            await failures.StopAsync(receiver);
            await failures.Rabbit.WaitForCountAsync(queue, 1);
        }
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(1);
        await failures.Rabbit.WaitForCountAsync(queue, 0);
    }

    /// <summary>The RabbitMQ user has no permission to write to the default exchange.</summary>
    [Fact]
    [Release]
    public async Task A_requeued_dead_letter_is_stored_even_if_it_cannot_be_republished()
    {
        await using var server = await OwnRabbit.StartAsync();
        await using var failures = await FailuresUnderTest.StartAsync(await Rabbit.StartOnAsync(server.Uri));
        var queue = failures.Rabbit.Names.DeadLetters;
        await failures.Publisher.PublishAsync(
            [FailureMessage.Write(Record(), queue, isDeadLetter: true)],
            Rabbit.Cancellation
        );
        var receiver = await failures.StartReceiverAsync("postgres://nobody@127.0.0.1:1/none");
        await Until.DoneAsync(
            "the receiver holds the dead letter",
            () => Task.FromResult(failures.Work.States.TryGetValue(queue, out var state) && state.Restarts > 0),
            holds => holds
        );
        await failures.StopAsync(receiver);
        await failures.Rabbit.WaitForCountAsync(queue, 1);
        await server.ControlAsync("set_permissions", "pipeline", ".*", @"^(?!amq\.default$).*", ".*");
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(1);
        await failures.Rabbit.WaitForCountAsync(queue, 0);
    }

    [Fact]
    public async Task A_dead_letter_that_is_already_in_the_revision_is_not_stored_again()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await failures.WriteDeadLettersAsync(40);
        await failures.StartOutboxAsync();
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(0, "pipeline.dead_letters WHERE published_at IS NULL");
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
        Assert.Equal(0, await failures.CountAsync("control.dead_letters"));
    }

    [Fact]
    public async Task Unreadable_messages_become_dead_letters_and_do_not_block_the_queue()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        var names = failures.Rabbit.Names;
        await failures.Rabbit.DoAsync(async c =>
        {
            await c.BasicPublishAsync("", names.DeadLetters, "garbage"u8.ToArray(), Rabbit.Cancellation);
            await c.BasicPublishAsync("", names.DeadLetters, "garbage"u8.ToArray(), Rabbit.Cancellation);
            await c.BasicPublishAsync(names.DeadLetters, "any.key", Array.Empty<byte>(), Rabbit.Cancellation);
            // This message passes through the retry queue, but has no work queue to go to.
            await c.BasicPublishAsync(
                "",
                names.RetryQueue(failures.Rabbit.Options.Delays[0]),
                "astray"u8.ToArray(),
                Rabbit.Cancellation
            );
        });
        // The first message has our format, but contains text that PostgreSQL can't store.
        await failures.Publisher.PublishAsync(
            [
                FailureMessage.Write(Record(8) with { Tenant = "nul \0" }, names.DeadLetters, isDeadLetter: true),
                FailureMessage.Write(Record(9), names.DeadLetters, isDeadLetter: true),
            ],
            Rabbit.Cancellation
        );
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(5);
        Assert.Equal(
            ["", "\0\xFF\x01\x02", "astray", "garbage"],
            (
                await failures.Database.RowsAsync(
                    "SELECT value FROM control.dead_letters WHERE (consumer, reason, partition, \"offset\") = ('failures', 'unreadable_message', 0, 0)",
                    r => Encoding.Latin1.GetString(r.GetFieldValue<byte[]>(0))
                )
            ).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task The_receiver_loses_nothing_while_PostgreSQL_hangs_and_resumes_afterward()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await using var relay = new RabbitRelay(new Uri(failures.Database.Uri));
        relay.Hold();
        await failures.StartReceiverAsync(relay.Uri);
        await failures.Publisher.PublishAsync(
            [
                .. Enumerable
                    .Range(0, 100)
                    .Select(i =>
                        FailureMessage.Write(Record(i), failures.Rabbit.Names.DeadLetters, isDeadLetter: true)
                    ),
            ],
            Rabbit.Cancellation
        );
        await Until.TrueAsync("several connection attempts have failed", TimeSpan.FromSeconds(30), () =>
            relay.Connections > 2
        );
        Assert.Equal(0, await failures.CountAsync("control.dead_letters"));
        relay.Resume();
        await failures.DeadLettersAsync(100);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
    }

    [Fact]
    public async Task A_retry_whose_work_queue_was_deleted_becomes_a_dead_letter_with_that_reason()
    {
        await using var failures = await FailuresUnderTest.StartAsync("failing");
        // Connect first, because a connected publisher doesn't declare the queues again.
        await failures.Publisher.PingAsync(Rabbit.Cancellation);
        await failures.Rabbit.DoAsync(c =>
            c.QueueDeleteAsync(failures.Rabbit.Names.WorkQueue("failing"), cancellationToken: Rabbit.Cancellation)
        );
        await failures.Publisher.PublishAsync(
            [
                FailureMessage.Write(
                    Record(),
                    failures.Rabbit.Names.RetryQueue(failures.Rabbit.Options.Delays[0]),
                    isDeadLetter: false
                ),
            ],
            Rabbit.Cancellation
        );
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 1);
        var message = await failures.Rabbit.TakeAsync(failures.Rabbit.Names.DeadLetters);
        var deadLetter = DeadLetterMessageReader.Read(
            "dead-letters",
            message.BasicProperties,
            message.Body.ToArray(),
            At
        );
        Assert.Equal(
            ("failing", 7L, "RabbitMQ could not route the retry to a queue. it failed"),
            (deadLetter.Source.Consumer, deadLetter.Offset, deadLetter.Cause.Message)
        );
    }
}
