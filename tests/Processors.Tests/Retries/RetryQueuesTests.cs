using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Contracts.Events;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Tests.Retries.RabbitMq;
using RabbitMQ.Client;
using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.Retries;

public sealed class RetryQueuesTests
{
    const string Consumer = "failing";

    [Fact]
    public async Task A_record_with_a_transient_failure_is_retried_until_it_succeeds()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        var attempts = new ConcurrentQueue<FailedRecord>();
        await failures.StartRetriesAsync(Consumer, (record, _) =>
        {
            attempts.Enqueue(record);
            return record.Attempt < 4 ? throw new IOException("not yet") : Task.CompletedTask;
        });
        var step = await failures.Retries.RetryOrDeadLetterAsync(Record(), Rabbit.Cancellation);
        Assert.Equal(RetryStep.RetryAfter(failures.Rabbit.Options.Delays[0]), step);
        await Until.TrueAsync("the record was tried four times", TimeSpan.FromSeconds(30), () => attempts.Count == 4);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.WorkQueue(Consumer), 0);
        Assert.Equal([1, 2, 3, 4], attempts.Select(r => r.Attempt));
        var last = attempts.Last();
        Assert.Equal(
            (Record().Offset, Record().Source, Record().FirstFailedAt),
            (last.Offset, last.Source, last.FirstFailedAt)
        );
        Assert.Equal(Record().Value, last.Value);
        Assert.Equal(
            ("not yet", "failing:IOException", FaultReason.ProcessorFailed),
            (last.Cause.Message, last.Cause.Fingerprint, last.Cause.Reason)
        );
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
    }

    [Fact]
    public async Task After_the_last_attempt_a_record_becomes_a_dead_letter_with_its_bytes_and_last_cause()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        var tried = 0;
        await failures.StartRetriesAsync(Consumer, (_, _) =>
            throw new IOException($"attempt {Interlocked.Increment(ref tried) + 1}")
        );
        await failures.StartReceiverAsync();
        await failures.Retries.RetryOrDeadLetterAsync(Record(), Rabbit.Cancellation);
        await failures.DeadLettersAsync(1);
        Assert.Equal(
            ["retries_exhausted|transient|5|attempt 5|failing:IOException|00ff0102|7"],
            await failures.Database.RowsAsync(
                "SELECT concat_ws('|', reason, kind, attempts, message, fingerprint, encode(value, 'hex'), \"offset\") FROM control.dead_letters",
                r => r.GetString(0)
            )
        );
        Assert.Equal(4, tried);
    }

    [Fact]
    public async Task An_invalid_record_becomes_a_dead_letter_immediately_on_any_attempt()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await failures.StartRetriesAsync(Consumer, (_, _) =>
            throw new RecordFailedException(
                new FailureCause("processing", FailureCause.Invalid, FaultReason.InvalidValue, "never")
            )
        );
        await failures.StartReceiverAsync();
        Assert.Equal(
            RetryStep.GiveUp(FaultReason.ProcessorFailed),
            await failures.Retries.RetryOrDeadLetterAsync(Record(1, kind: FailureCause.Invalid), Rabbit.Cancellation)
        );
        await failures.Retries.RetryOrDeadLetterAsync(Record(2), Rabbit.Cancellation);
        await failures.DeadLettersAsync(2);
        Assert.Equal(
            ["1|processor_failed|1", "2|invalid_value|2"],
            await failures.Database.RowsAsync(
                "SELECT concat_ws('|', \"offset\", reason, attempts) FROM control.dead_letters ORDER BY \"offset\"",
                r => r.GetString(0)
            )
        );
    }

    [Fact]
    public async Task Unreadable_messages_become_dead_letters_and_do_not_block_the_work_queue()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        var tried = 0;
        await failures.Rabbit.DoAsync(async c =>
        {
            for (var i = 0; i < 50; i++)
                await c.BasicPublishAsync(
                    failures.Rabbit.Names.WorkExchange,
                    Consumer,
                    BitConverter.GetBytes(i),
                    Rabbit.Cancellation
                );
        });
        await failures.Retries.RetryOrDeadLetterAsync(Record(), Rabbit.Cancellation);
        await failures.StartRetriesAsync(Consumer, (_, _) => Task.FromResult(Interlocked.Increment(ref tried)));
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(50);
        await Until.TrueAsync("the record was tried", TimeSpan.FromSeconds(10), () => tried == 1);
    }

    [Fact]
    public async Task A_message_whose_receivers_keep_crashing_becomes_a_dead_letter_with_that_reason()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await failures.Retries.RetryOrDeadLetterAsync(Record(), Rabbit.Cancellation);
        for (var death = 0; death <= failures.Rabbit.Options.DeliveryLimit; death++)
            await CrashHoldingMessagesAsync(failures.Rabbit, failures.Rabbit.Names.WorkQueue(Consumer));
        await failures.StartReceiverAsync();
        await failures.DeadLettersAsync(1);
        Assert.Equal(
            ["killed_processor|fatal|2|00ff0102|7"],
            await failures.Database.RowsAsync(
                "SELECT concat_ws('|', reason, kind, attempts, encode(value, 'hex'), \"offset\") FROM control.dead_letters",
                r => r.GetString(0)
            )
        );
    }

    [Fact]
    public async Task Messages_of_a_crashed_process_are_retried_one_at_a_time()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await failures.Retries.RetryOrDeadLetterAsync(
            [.. Enumerable.Range(0, 12).Select(i => Record(i))],
            Rabbit.Cancellation
        );
        await CrashHoldingMessagesAsync(failures.Rabbit, failures.Rabbit.Names.WorkQueue(Consumer), messages: 12);
        var (concurrent, maxConcurrent) = (0, 0);
        var done = new ConcurrentBag<long>();
        await failures.StartRetriesAsync(Consumer, async (record, cancellationToken) =>
        {
            maxConcurrent = Math.Max(maxConcurrent, Interlocked.Increment(ref concurrent));
            await Task.Delay(20, cancellationToken);
            Interlocked.Decrement(ref concurrent);
            done.Add(record.Offset);
        });
        await Until.TrueAsync("all were tried", TimeSpan.FromSeconds(20), () => done.Count == 12);
        Assert.Equal(1, maxConcurrent);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.IsolationQueue(Consumer), 0);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
    }

    [Fact]
    public async Task No_isolated_record_runs_until_all_redelivered_messages_have_moved()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await failures.Retries.RetryOrDeadLetterAsync(
            [.. Enumerable.Range(0, 12).Select(i => Record(i))],
            Rabbit.Cancellation
        );
        await CrashHoldingMessagesAsync(failures.Rabbit, failures.Rabbit.Names.WorkQueue(Consumer), messages: 12);
        var clock = new FakeTimeProvider();
        var done = new ConcurrentBag<long>();
        await failures.StartRetriesAsync(
            Consumer,
            (record, _) =>
            {
                done.Add(record.Offset);
                return Task.CompletedTask;
            },
            clock: clock
        );

        // The receiver holds the twelfth message, which the count omits.
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.IsolationQueue(Consumer), 11);
        Assert.Empty(done);

        await Until.TrueAsync("all were tried", TimeSpan.FromSeconds(20), () =>
        {
            clock.Advance(IsolationGate.QuietPeriod);
            return done.Count >= 12;
        });
        Assert.Equal(Enumerable.Range(0, 12).Select(i => (long)i), done.Order());
    }

    [Fact]
    public async Task A_shutdown_leaves_waiting_isolated_records_in_their_queue()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        var queue = failures.Rabbit.Names.IsolationQueue(Consumer);
        await failures.Retries.IsolateAsync(Record(), Rabbit.Cancellation);
        await failures.Rabbit.WaitForCountAsync(queue, 1);
        var runs = 0;
        var receiver = await failures.StartRetriesAsync(
            Consumer,
            (_, _) => Task.FromResult(Interlocked.Increment(ref runs)),
            clock: new FakeTimeProvider()
        );
        await failures.Rabbit.WaitForCountAsync(queue, 0);

        await receiver.StopAsync(Rabbit.Cancellation);

        Assert.Equal(0, runs);
        var message = await failures.Rabbit.TakeAsync(queue);
        Assert.True(FailureMessage.TryRead(message.BasicProperties, message.Body.ToArray(), out var record, out _));
        Assert.Equal((Record().Offset, Record().Attempt), (record!.Offset, record.Attempt));
    }

    [Fact]
    public async Task A_message_that_cannot_be_republished_becomes_a_dead_letter_and_does_not_block_the_queue()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        // These messages are forged or from another version. Their source or other fields exceed the limits of our
        // format.
        FailedRecord[] odd =
        [
            Record(1) with
            {
                Source = Record().Source with { Consumer = new string('c', 300) },
            },
            Record(2) with
            {
                Tenant = new string('t', 200_000),
            },
            Record(3) with
            {
                Attempt = int.MaxValue,
            },
        ];
        await failures.Rabbit.DoAsync(async c =>
        {
            foreach (var record in odd)
            {
                var forged = FailureMessage.Write(record with { Attempt = 1 }, "", isDeadLetter: false);
                forged.Properties.MessageId = null;
                forged.Properties.Headers!["pipeline-attempt"] = record.Attempt;
                if (record.Tenant.Length > 1000)
                    forged.Properties.Headers["pipeline-tenant"] = record.Tenant[..100_000];
                await c.BasicPublishAsync(
                    failures.Rabbit.Names.WorkExchange,
                    Consumer,
                    mandatory: false,
                    forged.Properties,
                    forged.Body,
                    Rabbit.Cancellation
                );
            }
        });
        await failures.StartRetriesAsync(Consumer, (_, _) => throw new IOException("fails"));
        await failures.StartReceiverAsync();
        await failures.Retries.RetryOrDeadLetterAsync(Record(9), Rabbit.Cancellation);
        await failures.DeadLettersAsync(4);
        Assert.Equal(3, await failures.CountAsync("control.dead_letters WHERE reason = 'unreadable_message'"));
    }

    [Fact]
    public async Task A_record_whose_connection_was_lost_is_dead_lettered_only_once()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await using var relay = new RabbitRelay(new Uri(failures.Rabbit.Options.Uri));
        var begun = new SemaphoreSlim(0);
        var (tried, lost) = (0, new TaskCompletionSource());
        await failures.StartRetriesAsync(
            Consumer,
            async (_, connectionLost) =>
            {
                begun.Release();
                if (Interlocked.Increment(ref tried) == 1)
                {
                    await Task.Delay(TimeSpan.FromSeconds(60), connectionLost)
                        .ContinueWith(_ => { }, TaskScheduler.Default);
                    lost.TrySetResult();
                }
                throw new RecordFailedException(
                    new FailureCause("processing", FailureCause.Invalid, FaultReason.InvalidValue, "never")
                );
            },
            relay.Uri
        );
        await failures.Retries.RetryOrDeadLetterAsync(Record(), Rabbit.Cancellation);
        await begun.WaitAsync(TimeSpan.FromSeconds(20), Rabbit.Cancellation);
        relay.Cut();
        await begun.WaitAsync(TimeSpan.FromSeconds(60), Rabbit.Cancellation);
        await lost.Task.WaitAsync(TimeSpan.FromSeconds(60), Rabbit.Cancellation);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.IsolationQueue(Consumer), 0);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 1);
    }

    /// <summary>Receives messages and closes the channel without acknowledging them, like a crashed consumer.</summary>
    static Task CrashHoldingMessagesAsync(Rabbit rabbit, string queue, int messages = 1) =>
        rabbit.DoAsync(async c =>
        {
            for (var taken = 0; taken < messages; taken++)
                await Until.TrueAsync("a message is delivered", TimeSpan.FromSeconds(20), async () =>
                    await c.BasicGetAsync(queue, autoAck: false, Rabbit.Cancellation) is not null
                );
        });

    [Fact]
    public async Task A_shutdown_finishes_the_current_record_and_the_next_receiver_continues()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        var (begun, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        var done = new ConcurrentBag<long>();
        async Task HandleAsync(FailedRecord record, CancellationToken cancellationToken)
        {
            begun.TrySetResult();
            await finish.Task.WaitAsync(cancellationToken);
            done.Add(record.Offset);
        }
        var first = await failures.StartRetriesAsync(Consumer, HandleAsync);
        await failures.Retries.RetryOrDeadLetterAsync(
            [.. Enumerable.Range(0, 40).Select(i => Record(i))],
            Rabbit.Cancellation
        );
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(20), Rabbit.Cancellation);
        var stopping = failures.StopAsync(first);
        finish.SetResult();
        await stopping;
        Assert.InRange(done.Count, 1, 40);
        await failures.StartRetriesAsync(Consumer, HandleAsync);
        await Until.TrueAsync("all were tried", TimeSpan.FromSeconds(20), () => done.Distinct().Count() == 40);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.WorkQueue(Consumer), 0);
    }
}
