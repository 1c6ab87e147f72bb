using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Events;
using Pipeline.Processors.Replays;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>A replay reads a topic that is no longer configured from the live rows, alongside an idle topic.</summary>
public sealed class AbandonedTopicTests
{
    static readonly TopicPartition Quiet = new("quiet", 0);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rows_that_are_stored_later_are_read_while_the_other_topic_is_idle()
    {
        await using var store = await Store.MigratedAsync();
        var replay = await BeginAsync(store);
        await AddRowsAsync(store, 0, 2);
        await ReadAsync(store, replay, async until =>
        {
            await until($"{replay.Revision}.offsets WHERE topic = 'old' AND next_offset = 2");
            await AddRowsAsync(store, 2, 5);
            await until($"{replay.Revision}.offsets WHERE topic = 'old' AND next_offset = 5");
        });
        Assert.Equal(5, await store.CountAsync($"{replay.Revision}.events WHERE tenant = 'acme'"));
    }

    [Fact]
    public async Task The_topic_is_not_read_if_retention_dropped_its_next_rows()
    {
        await using var store = await Store.MigratedAsync();
        var replay = await BeginAsync(store);
        await store.ExecuteAsync(
            "INSERT INTO control.retention (revision, rows_from) VALUES ('rev_1', now() - interval '1 hour')"
        );
        await AddRowsAsync(store, 1, 3);
        await ReadAsync(store, replay, async until =>
        {
            await until("control.replay_logs WHERE topic_id = 'old-id' AND NOT needs_rows");
            Assert.Equal(0, await store.CountAsync($"{replay.Revision}.offsets WHERE topic = 'old'"));
            Assert.Equal(
                "Retention dropped rows of old[0] that this replay needs, so it cannot be promoted. Start a new replay.",
                await store.Database.ValueAsync<string>("SELECT error FROM control.replays")
            );
            // The replay had the first one before it was dropped.
            await store.ExecuteAsync(
                $"INSERT INTO {replay.Revision}.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'old-id', 0, 'old', 0, 1)"
            );
            await until($"{replay.Revision}.offsets WHERE topic = 'old' AND next_offset = 3");
        });
        Assert.Equal(2, await store.CountAsync($"{replay.Revision}.events"));
    }

    [Fact]
    public async Task The_remaining_rows_are_read_if_earlier_days_are_copied_from_the_live_revision()
    {
        await using var store = await Store.MigratedAsync();
        var replay = await BeginAsync(store);
        await store.ExecuteAsync(
            $"""
            INSERT INTO control.retention (revision, rows_from) VALUES ('rev_1', now() - interval '1 hour');
            INSERT INTO control.earlier_days (revision, restated_from) VALUES ('{replay.Revision}', now())
            """
        );
        await AddRowsAsync(store, 1, 3);
        await ReadAsync(store, replay, until =>
            until($"{replay.Revision}.offsets WHERE topic = 'old' AND (first_offset, next_offset) = (0, 3)")
        );
        Assert.Equal(2, await store.CountAsync($"{replay.Revision}.events"));
    }

    [Fact]
    public async Task A_recreated_topic_is_read_to_its_end_from_rows_and_then_the_new_one_is_read()
    {
        await using var store = await Store.MigratedAsync();
        var replay = await BeginAsync(store);
        var kafka = new EmptyTopic();
        await using var partition = Open(store, replay, TimeProvider.System, kafka);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var waiting = partition.AcquireAsync(end.Token);
        await Until.DoneAsync(
            "the replay has the partition",
            () => store.CountAsync($"{replay.Revision}.offsets WHERE topic_id = 'quiet-id'"),
            count => count == 1
        );

        // The live consumer stores two more records, and the topic is recreated before the replay reads them.
        await store.ExecuteAsync("UPDATE control.replay_logs SET held_at = 0, held_until = 'infinity'");
        await AddRowsAsync(store, 0, 2, "quiet");
        kafka.Id = "quiet-new";
        await store.ExecuteAsync(
            """
            UPDATE rev_1.offsets SET closed_at = now() WHERE topic = 'quiet';
            INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'quiet-new', 0, 'quiet', 0, 0);
            UPDATE control.replay_logs SET held_at = NULL, held_until = NULL
            """
        );
        await Assert.ThrowsAsync<TopicUnavailableException>(() => waiting);
        waiting = partition.AcquireAsync(end.Token);
        await Until.DoneAsync(
            "the replay has both partitions",
            () =>
                store.CountAsync(
                    $"{replay.Revision}.offsets WHERE topic = 'quiet' AND (topic_id, next_offset) IN (('quiet-id', 2), ('quiet-new', 0))"
                ),
            count => count == 2
        );
        Assert.Equal(2, await store.CountAsync($"{replay.Revision}.events"));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    /// <summary>Older dead letters didn't record whether their headers were trusted.</summary>
    [Fact]
    public async Task An_old_dead_letter_keeps_its_tenant_if_headers_were_not_trusted()
    {
        await using var store = await Store.MigratedAsync();
        var replay = await BeginAsync(store);
        await AddRowsAsync(store, 0, 2);
        await store.ExecuteAsync(
            """
            INSERT INTO rev_1.dead_letters (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message, fingerprint, value, header_names, header_values, logged_at, failed_first, failed_last, attempts)
            VALUES ('events-postgres', 'old-id', 0, 'old', 'acme', 2, 'processing', 'invalid', 'malformed_json', 'm', 'f', '{',
                '{ingest}', ARRAY['1;1772445600000;evil;b;0;1772445600000;;'::bytea], now(), now(), now(), 1);
            UPDATE rev_1.offsets SET next_offset = 3 WHERE topic = 'old'
            """
        );
        await ReadAsync(store, replay, until =>
            until($"{replay.Revision}.offsets WHERE topic = 'old' AND next_offset = 3")
        );
        Assert.Equal(1, await store.CountAsync($"{replay.Revision}.dead_letters WHERE tenant = 'acme'"));
    }

    static async Task<Replay> BeginAsync(Store store)
    {
        var replays = new ReplayStore(store.Pool);
        var replay = (await replays.RequestAsync(new ReplayRequest("again"), Cancellation))!;
        await using (var session = await store.Sessions.OpenConnectionAsync(Cancellation))
            await Migrations.AddRevisionAsync(session, replay.Revision, Cancellation);
        await store.ExecuteAsync(
            """
            UPDATE control.replays SET state = 'running';
            INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset)
            VALUES ('events-postgres', 'quiet-id', 0, 'quiet', 0, 0), ('events-postgres', 'old-id', 0, 'old', 0, 0)
            """
        );
        return (await replays.FindAsync("again", Cancellation))!;
    }

    /// <summary>Stores offsets [from, next) in the live revision.</summary>
    static Task AddRowsAsync(Store store, int from, int next, string topic = "old") =>
        store.ExecuteAsync(
            $$"""
            SET search_path = rev_1, pg_catalog; SELECT ensure_week(now());
            INSERT INTO rev_1.events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, value)
            SELECT n, now(), '2026-03-02 10:00Z', now(), gen_random_uuid(), log_id, 1, 'acme', 'u', 'p',
                convert_to('{"event_type":"annotation","timestamp":"2026-03-02T10:00:00Z","user_id":"u","project_id":"p","data":{"type":"create","annotationType":"box","duration":60000,"success":true} }', 'UTF8')
            FROM rev_1.offsets, generate_series({{from}}, {{next - 1}}) AS n WHERE topic = '{{topic}}';
            UPDATE rev_1.offsets SET next_offset = {{next}} WHERE topic = '{{topic}}'
            """
        );

    /// <summary>Runs the replay during the steps.</summary>
    /// <param name="steps">Receives a function that advances the clock until a row exists.</param>
    static async Task ReadAsync(Store store, Replay replay, Func<Func<string, Task>, Task> steps)
    {
        var clock = new ManualClock(DateTimeOffset.UtcNow);
        await using var partition = Open(store, replay, clock, new EmptyTopic());
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var reading = partition.AcquireAsync(end.Token);
        await steps(rows =>
            Until.DoneAsync(
                rows,
                async () =>
                {
                    if (reading.IsCompleted)
                        await reading;
                    clock.Advance(ReplayPartition.OrphanCheckInterval);
                    return await store.CountAsync(rows);
                },
                count => count == 1
            )
        );
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    static ReplayPartition Open(Store store, Replay replay, TimeProvider clock, EmptyTopic kafka)
    {
        var records = new StoredRecords(store.Pool);
        var metadata = new ReplayTopicMetadata(kafka);
        var events = new EventsPostgresProcessor(
            new KafkaOptions { EventTopics = [new TopicOptions { Name = Quiet.Topic }] },
            metadata,
            topic => new PostgresEventStore(
                store.Sessions,
                new PartitionOwnership(new OwnershipRules("one", true, topic.Tenant) { Replay = replay.Revision })
            ),
            TestBreaker.New(Dependencies.Postgres, new BreakerOptions(), FailureClassifier.IsDependencyFailure),
            Records.NewParseGuard(),
            new ProcessorsOptions(),
            TimeProvider.System,
            NullLogger<EventsPostgresProcessor>.Instance,
            (partition, _) =>
                new ReplayMode(
                    partition,
                    metadata,
                    new LiveOutcomes(
                        records,
                        new PoisonRecords(store.Pool),
                        new TrafficRuleReader(store.Pool),
                        new LiveCopies(store.Pool)
                    )
                )
        );
        return new ReplayPartition(
            Quiet,
            metadata,
            partition => events.Open(partition, null!),
            replay,
            [Quiet.Topic],
            records,
            new ReplayPositions(store.Pool),
            new ReplayThrottle(TimeProvider.System),
            new ConcurrencyLimiter(1),
            clock,
            // The topic is empty, so nothing is scanned.
            new PartitionVerifier(
                Quiet,
                PastHeadAction.Continue,
                new PostgresHistoryStore(store.Pool, Breaker.NeverOpen(Dependencies.Postgres)),
                metadata,
                null!
            )
        );
    }

    /// <summary>A topic without records.</summary>
    sealed class EmptyTopic : ITopicCatalog
    {
        public string Id { get; set; } = "quiet-id";

        public Task<string> ReadIdAsync(string topic) => Task.FromResult(Id);

        public Task<int> CountPartitionsAsync(string topic) => Task.FromResult(1);

        public Task<TimedOffset?> FindOffsetAsync(string topic, int partition, DateTime from) =>
            Task.FromResult<TimedOffset?>(null);

        public Task<PartitionExtent> ReadExtentAsync(string topic, int partition) =>
            Task.FromResult(new PartitionExtent(0, 0));
    }
}
