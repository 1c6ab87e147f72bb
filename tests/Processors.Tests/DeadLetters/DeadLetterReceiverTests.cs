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
    public async Task A_letter_is_stored_once_with_everything_it_says_as_published()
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
        await failures.Publisher.PublishAsync([deadLetter, deadLetter, deadLetter], Rabbit.Stop);
        await failures.StartReceiverAsync();
        await failures.Rabbit.HoldsAsync(failures.Rabbit.Names.DeadLetters, 0);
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
        await Until.TrueAsync("it is counted once", TimeSpan.FromSeconds(60), () => Interlocked.Read(ref counted) == 1);
    }

    [Fact]
    [Slow]
    public async Task A_policy_that_limits_deliveries_takes_away_no_dead_letter_however_many_stops_it_meets()
    {
        await using var server = await OwnRabbit.StartAsync();
        await server.ControlAsync("set_policy", "general", ".*", """{"delivery-limit":2}""", "--apply-to", "queues");
        await using var failures = await FailuresUnderTest.StartAsync(await Rabbit.StartOnAsync(server.Uri));
        var queue = failures.Rabbit.Names.DeadLetters;
        await failures.Publisher.PublishAsync([FailureMessage.Write(Record(), queue, isDeadLetter: true)], Rabbit.Stop);
        for (var stops = 0; stops < 6; stops++)
        {
            // PostgreSQL is away, so that it holds the dead letter until it is stopped, and gives it back.
            var restarts = failures.Work.States.GetValueOrDefault(queue)?.Restarts ?? 0;
            var receiver = await failures.StartReceiverAsync("postgres://nobody@127.0.0.1:1/none");
            await Until.TrueAsync("it holds the dead letter", TimeSpan.FromSeconds(60), () =>
                failures.Work.States.TryGetValue(queue, out var state) && state.Restarts > restarts
            );
            await failures.StopAsync(receiver);
            await failures.Rabbit.HoldsAsync(queue, 1);
        }
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(1);
        await failures.Rabbit.HoldsAsync(queue, 0);
    }

    /// <summary>A server whose users may write to exchanges of their own alone.</summary>
    [Fact]
    [Slow]
    public async Task A_letter_that_was_given_back_and_cannot_be_sent_anew_is_stored_all_the_same()
    {
        await using var server = await OwnRabbit.StartAsync();
        await using var failures = await FailuresUnderTest.StartAsync(await Rabbit.StartOnAsync(server.Uri));
        var queue = failures.Rabbit.Names.DeadLetters;
        await failures.Publisher.PublishAsync([FailureMessage.Write(Record(), queue, isDeadLetter: true)], Rabbit.Stop);
        var receiver = await failures.StartReceiverAsync("postgres://nobody@127.0.0.1:1/none");
        await Until.DoneAsync(
            "it holds the dead letter",
            () => Task.FromResult(failures.Work.States.TryGetValue(queue, out var state) && state.Restarts > 0),
            holds => holds
        );
        await failures.StopAsync(receiver);
        await failures.Rabbit.HoldsAsync(queue, 1);
        await server.ControlAsync("set_permissions", "pipeline", ".*", @"^(?!amq\.default$).*", ".*");
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(1);
        await failures.Rabbit.HoldsAsync(queue, 0);
    }

    [Fact]
    public async Task A_letter_that_stands_in_the_revision_is_not_stored_beside_it()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await failures.WriteDeadLettersAsync(40);
        await failures.StartOutboxAsync();
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(0, "pipeline.dead_letters WHERE published_at IS NULL");
        await failures.Rabbit.HoldsAsync(failures.Rabbit.Names.DeadLetters, 0);
        Assert.Equal(0, await failures.CountAsync("control.dead_letters"));
    }

    [Fact]
    public async Task Garbage_becomes_a_letter_and_holds_nobody_up()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        var names = failures.Rabbit.Names;
        await failures.Rabbit.DoAsync(async c =>
        {
            await c.BasicPublishAsync("", names.DeadLetters, "garbage"u8.ToArray(), Rabbit.Stop);
            await c.BasicPublishAsync("", names.DeadLetters, "garbage"u8.ToArray(), Rabbit.Stop);
            await c.BasicPublishAsync(names.DeadLetters, "any.key", Array.Empty<byte>(), Rabbit.Stop);
            // It passes through the retry queue to no consumer at all.
            await c.BasicPublishAsync(
                "",
                names.RetryQueue(failures.Rabbit.Options.Delays[0]),
                "astray"u8.ToArray(),
                Rabbit.Stop
            );
        });
        // One that looks like ours, with a text that no table holds.
        await failures.Publisher.PublishAsync(
            [
                FailureMessage.Write(Record(8) with { Tenant = "nul \0" }, names.DeadLetters, isDeadLetter: true),
                FailureMessage.Write(Record(9), names.DeadLetters, isDeadLetter: true),
            ],
            Rabbit.Stop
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
    public async Task While_PostgreSQL_does_not_answer_nothing_is_lost_and_it_goes_on_by_itself()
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
            Rabbit.Stop
        );
        await Until.TrueAsync("PostgreSQL was asked in vain", TimeSpan.FromSeconds(30), () => relay.Connections > 2);
        Assert.Equal(0, await failures.CountAsync("control.dead_letters"));
        relay.GoOn();
        await failures.DeadLettersAsync(100);
        await failures.Rabbit.HoldsAsync(failures.Rabbit.Names.DeadLetters, 0);
    }

    [Fact]
    public async Task A_retry_whose_road_is_gone_is_a_letter_that_says_so()
    {
        await using var failures = await FailuresUnderTest.StartAsync("failing");
        // Connected, the publisher makes no queue anew.
        await failures.Publisher.PingAsync(Rabbit.Stop);
        await failures.Rabbit.DoAsync(c =>
            c.QueueDeleteAsync(failures.Rabbit.Names.WorkQueue("failing"), cancellationToken: Rabbit.Stop)
        );
        await failures.Publisher.PublishAsync(
            [
                FailureMessage.Write(
                    Record(),
                    failures.Rabbit.Names.RetryQueue(failures.Rabbit.Options.Delays[0]),
                    isDeadLetter: false
                ),
            ],
            Rabbit.Stop
        );
        await failures.Rabbit.HoldsAsync(failures.Rabbit.Names.DeadLetters, 1);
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
