using System.Text;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Tests.Retries.RabbitMq;

namespace Pipeline.Processors.Tests.DeadLetters;

public sealed class DeadLetterOutboxTests
{
    const string Unpublished = "pipeline.dead_letters WHERE published_at IS NULL";

    [Fact]
    public async Task Dead_letters_of_both_tables_are_published_once_in_offset_order()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await failures.WriteDeadLettersAsync(700, "log-b");
        await failures.WriteDeadLettersAsync(700, "log-a");
        await failures.WriteDeadLettersAsync(3, "log-c", "control.dead_letters");
        await failures.StartOutboxAsync();
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 1403);
        var positions = new List<(string, int, long)>();
        for (var i = 0; i < 1403; i++)
        {
            var message = await failures.Rabbit.TakeAsync(failures.Rabbit.Names.DeadLetters);
            Assert.Equal("events-postgres", message.RoutingKey);
            Assert.True(
                FailureMessage.TryRead(
                    message.BasicProperties,
                    message.Body.ToArray(),
                    out var deadLetter,
                    out var dead
                )
            );
            Assert.True(dead);
            positions.Add((deadLetter!.Source.TopicId, deadLetter.Source.Partition, deadLetter.Offset));
            Assert.Equal("ffffffffffffffffffff", Convert.ToHexStringLower(deadLetter.Value!));
            Assert.Equal(
                [("ingest", "\x01"), ("other", null)],
                deadLetter.Headers.Select(h => (h.Key, h.Value is null ? null : Encoding.UTF8.GetString(h.Value)))
            );
        }
        Assert.Equal(positions.Take(1400).Order(), positions.Take(1400));
        Assert.Equal(1403, positions.Distinct().Count());
        // A dead letter that is committed late can have a lower offset than those already published.
        await failures.WriteDeadLettersAsync(1, "log-a", from: -1);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 1);
    }

    [Fact]
    public async Task A_chunk_has_a_size_limit_and_a_larger_dead_letter_is_published_alone()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await failures.WriteDeadLettersAsync(6, valueBytes: 3_000_000);
        await failures.WriteDeadLettersAsync(5, "log-m", valueBytes: 1_200_000);
        await failures.WriteDeadLettersAsync(1, "log-z", valueBytes: 9_000_000);
        await failures.StartOutboxAsync();
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 12);
        // All rows of a chunk have the same published_at.
        var chunks = await failures.Database.RowsAsync(
            "SELECT count(*)::int, sum(octet_length(value))::bigint FROM pipeline.dead_letters GROUP BY published_at ORDER BY published_at",
            r => (DeadLetters: r.GetInt32(0), Bytes: r.GetInt64(1))
        );
        Assert.Equal(12, chunks.Sum(c => c.DeadLetters));
        Assert.All(chunks, c => Assert.True(c.DeadLetters == 1 || c.Bytes <= DeadLetterOutbox.MaxChunkBytes, $"{c}"));
        Assert.Contains(chunks, c => c.DeadLetters > 1);
        Assert.Equal((1, 9_000_000), chunks[^1]);
    }

    [Fact]
    public async Task Only_one_outbox_publishes_and_another_takes_over_when_its_session_ends()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        var first = await failures.StartOutboxAsync();
        await failures.StartOutboxAsync();
        await failures.WriteDeadLettersAsync(50);
        await failures.DeadLettersAsync(0, Unpublished);
        Assert.Equal(
            1,
            await failures.CountAsync(
                "pg_locks WHERE locktype = 'advisory' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
            )
        );
        await failures.StopAsync(first);
        await failures.WriteDeadLettersAsync(50, "log-b");
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Database.TerminateSessionsAsync();
        await failures.WriteDeadLettersAsync(50, "log-c");
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 150);
    }

    [Fact]
    public async Task An_idle_outbox_releases_its_lock_when_it_is_stopped()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        const string locks =
            "pg_locks WHERE locktype = 'advisory' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
        var outbox = await failures.StartOutboxAsync();
        await Until.TrueAsync(
            "the outbox holds the lock",
            TimeSpan.FromSeconds(20),
            () => failures.CountAsync(locks),
            n => n == 1
        );
        await failures.StopAsync(outbox);
        await Until.TrueAsync(
            "the lock is released",
            TimeSpan.FromSeconds(5),
            () => failures.CountAsync(locks),
            n => n == 0
        );
    }

    [Fact]
    public async Task Dead_letters_stay_unpublished_while_RabbitMQ_hangs_and_are_published_afterward()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        await using var relay = new RabbitRelay(new Uri(failures.Rabbit.Options.Uri));
        var slow = new RabbitMqOptions
        {
            Uri = relay.Uri,
            Prefix = failures.Rabbit.Options.Prefix,
            RetryDelays = failures.Rabbit.Options.RetryDelays,
            PublishTimeout = TimeSpan.FromSeconds(0.5),
        };
        relay.Hold();
        await failures.StartOutboxAsync(failures.Rabbit.Publisher(new RabbitMqConnector(slow, TimeProvider.System)));
        await failures.WriteDeadLettersAsync(30);
        await Until.TrueAsync("the outbox has timed out and reconnected", TimeSpan.FromSeconds(20), () =>
            relay.Connections > 1
        );
        Assert.Equal(30, await failures.CountAsync(Unpublished));
        slow.PublishTimeout = failures.Rabbit.Options.PublishTimeout;
        relay.Resume();
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 30);
    }

    [Fact]
    public async Task Dead_letters_that_were_confirmed_but_not_marked_are_published_again()
    {
        await using var failures = await FailuresUnderTest.StartAsync();
        var crashes = 2;
        var publisher = failures.Rabbit.Publisher(armed: point =>
        {
            if (point == PublishFailpoint.AfterConfirm && Interlocked.Decrement(ref crashes) >= 0)
                throw new IOException("as if the process had died");
        });
        await failures.WriteDeadLettersAsync(20);
        await failures.StartOutboxAsync(publisher);
        await failures.DeadLettersAsync(0, Unpublished);
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 60);
        // The receiver recognizes duplicates by their topic, partition and offset.
        await failures.StartReceiverAsync();
        await failures.Rabbit.WaitForCountAsync(failures.Rabbit.Names.DeadLetters, 0);
        Assert.Equal(20, await failures.CountAsync("pipeline.dead_letters"));
    }
}
