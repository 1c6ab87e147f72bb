using System.Diagnostics;
using System.Threading.Channels;
using Confluent.Kafka;
using Npgsql;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Benchmarks;

/// <summary>
/// Puts simulated events into PostgreSQL by the product's own reading and writing, as records of twelve partitions,
/// each with a writer of its own. Only HTTP and the broker are left out, which makes millions of events a matter of a
/// minute or two.
/// </summary>
static class StoredYear
{
    const int BatchEvents = 5000,
        BatchesWaitingMax = 2;
    const string TopicId = "simulated-year";

    static readonly TopicOptions Topic = new() { Name = "simulated.year", TrustHeaders = true };

    /// <param name="events">Stands behind the last event that was stored when this is done.</param>
    /// <param name="followsTasks">Whether states and times of tasks are made too, which takes longer than the rest.</param>
    /// <returns>How many events there were, the seconds that it took, and those for the states and times of tasks.</returns>
    public static async Task<(int Events, double Seconds, double FollowedSeconds)> WriteAsync(
        string database,
        IEnumerator<SimulatedEvent> events,
        int count,
        bool followsTasks = true
    )
    {
        var settings = new PostgresOptions { ConnectionString = database }.Build("pipeline-benchmarks");
        settings.Pooling = false;
        settings.CommandTimeout = 300;
        await using var store = NpgsqlDataSource.Create(settings);
        await new Migrations(store).ApplyAsync(CancellationToken.None);
        var clock = Stopwatch.StartNew();
        var partitions = Enumerable
            .Range(0, Servers.Partitions)
            .Select(_ => Channel.CreateBounded<List<ConsumeResult<byte[], byte[]>>>(BatchesWaitingMax))
            .ToArray();
        var writers = partitions.Select((p, i) => Task.Run(() => WriteAsync(store, i, p.Reader))).ToArray();
        // A writer that failed takes nothing more; its failure, and not an endless wait, is what is told.
        var reading = Task.Run(() => ReadAsync(events, count, [.. partitions.Select(p => p.Writer)]));
        await Task.WhenAny(reading, Task.WhenAll(writers));
        foreach (var failed in writers.Where(w => w.IsFaulted))
            await failed;
        var stored = await reading;
        await Task.WhenAll(writers);
        var written = clock.Elapsed;
        await AddUpDaysAsync(store);
        var addedUp = clock.Elapsed;
        if (followsTasks)
            await FollowTasksAsync(store);
        var followed = clock.Elapsed - addedUp;
        await VacuumAsync(store);
        return (stored, written.TotalSeconds, followed.TotalSeconds);
    }

    /// <summary>A user's events are in one partition, as the producer's key puts them.</summary>
    static async Task<int> ReadAsync(
        IEnumerator<SimulatedEvent> events,
        int count,
        ChannelWriter<List<ConsumeResult<byte[], byte[]>>>[] partitions
    )
    {
        var batches = partitions.Select(_ => new List<ConsumeResult<byte[], byte[]>>(BatchEvents)).ToArray();
        var offsets = new long[partitions.Length];
        var logged = new Timestamp(DateTime.UtcNow, TimestampType.LogAppendTime);
        var read = 0;
        for (; read < count && events.MoveNext(); read++)
        {
            var partition = events.Current.User % partitions.Length;
            batches[partition].Add(Record(events.Current, partition, offsets[partition]++, logged));
            if (batches[partition].Count < BatchEvents)
                continue;
            await partitions[partition].WriteAsync(batches[partition]);
            batches[partition] = new(BatchEvents);
        }
        for (var i = 0; i < partitions.Length; i++)
        {
            if (batches[i].Count > 0)
                await partitions[i].WriteAsync(batches[i]);
            partitions[i].Complete();
        }
        return read;
    }

    static ConsumeResult<byte[], byte[]> Record(in SimulatedEvent e, int partition, long offset, Timestamp logged)
    {
        var template = new IngestHeader.Template(
            e.ArrivedAtMs,
            Topics.DefaultTenant,
            null,
            e.SentAtMs,
            "bench",
            "1.0.0"
        );
        var header = new byte[template.Length(0)];
        template.Write(0, header);
        return new ConsumeResult<byte[], byte[]>
        {
            TopicPartitionOffset = new TopicPartitionOffset(Topic.Name, partition, offset),
            Message = new Message<byte[], byte[]>
            {
                Key = SimulatedWork.UserId(e.User),
                Value = e.Bytes.ToArray(),
                Headers = new Headers { { Topics.IngestHeaderName, header } },
                Timestamp = logged,
            },
        };
    }

    static async Task WriteAsync(
        NpgsqlDataSource store,
        int partition,
        ChannelReader<List<ConsumeResult<byte[], byte[]>>> batches
    )
    {
        var place = new ConsumerPartition(Roles.EventsPostgres, Topic.Name, TopicId, partition);
        var reading = new ParseGuard(
            new ConcurrencyLimiter(int.MaxValue),
            new ProcessingDeadline(TimeSpan.FromSeconds(30), TimeProvider.System),
            new FailureLimit(1, TimeProvider.System)
        );
        var builder = new PostgresBatchBuilder(Topic, TopicId, reading, TimeProvider.System);
        await using var writer = new EventWriter(
            new PostgresEventStore(
                store,
                new PartitionOwnership(new OwnershipRules("benchmark", false, Topics.DefaultTenant))
            )
        );
        await writer.AcquireAsync(place, new PartitionExtent(0, long.MaxValue), CancellationToken.None);
        await foreach (var records in batches.ReadAllAsync())
        {
            while (true)
            {
                try
                {
                    var batch = builder.Build(new RecordBatch(records, records[0].Offset, records[^1].Offset + 1));
                    var outcome = (
                        await EventWriter.WriteAsync([(writer, batch)], isShared: false, CancellationToken.None)
                    )[0];
                    if (outcome.Stored != records.Count)
                        throw new InvalidOperationException(
                            $"of {records.Count} simulated events {outcome.Stored} were stored"
                        );
                    break;
                }
                catch (Exception e)
                    when (e is FencedException or PostgresException { SqlState: PostgresErrorCodes.DeadlockDetected })
                {
                    // As the consumer does: another log entered the same object at this moment.
                    await writer.AcquireAsync(place, new PartitionExtent(0, long.MaxValue), CancellationToken.None);
                }
            }
        }
    }

    /// <summary>What the processors would have done in the course of a year, by the same code.</summary>
    static async Task AddUpDaysAsync(NpgsqlDataSource store)
    {
        await using var session = await store.OpenConnectionAsync();
        await new DailyRollup(session).RunPassAsync(DateTime.UtcNow, CancellationToken.None);
    }

    static async Task FollowTasksAsync(NpgsqlDataSource store)
    {
        await using var session = await store.OpenConnectionAsync();
        var follower = new TaskFollower(session);
        while (await follower.RunPassAsync(TimeSpan.Zero, CancellationToken.None) is { IsCaughtUp: false }) { }
    }

    /// <summary>What autovacuum would have done in the course of a year.</summary>
    static async Task VacuumAsync(NpgsqlDataSource store)
    {
        await using var command = store.CreateCommand(
            "VACUUM (ANALYZE) rev_1.activity, rev_1.activity_days, rev_1.members, rev_1.objects, rev_1.tasks, rev_1.event_ledger, rev_1.task_steps, rev_1.task_marks, rev_1.task_states, rev_1.task_moves, rev_1.task_outcomes, rev_1.task_times"
        );
        await command.ExecuteNonQueryAsync();
    }
}
