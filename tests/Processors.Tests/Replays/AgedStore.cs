using Confluent.Kafka;
using Npgsql;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Helpers.Samples;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Diff;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Operations.Retention;
using Pipeline.Oracle;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Events;
using Pipeline.Processors.Replays;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>
/// A store that has been in use for weeks, and replays of it. Records are kept in lists that stand in for Kafka's
/// partitions, and each revision stores them with the product's own code.
/// </summary>
sealed class AgedStore : IAsyncDisposable
{
    public const int Partitions = 2;

    const string TopicId = "topic-id";

    static readonly TopicOptions Topic = new() { Name = "efficiency.events", TrustHeaders = true };

    readonly List<ConsumeResult<byte[], byte[]>>[] _partitions =
    [
        .. Enumerable.Range(0, Partitions).Select(_ => new List<ConsumeResult<byte[], byte[]>>()),
    ];
    readonly Store _store;

    AgedStore(Store store) => _store = store;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public TestDatabase Database => _store.Database;

    public NpgsqlDataSource Pool => _store.Pool;

    public NpgsqlDataSource Sessions => _store.Sessions;

    /// <summary>The traffic rules that the live revision applies.</summary>
    public List<EventRule> Rules { get; } = [];

    /// <summary>Whether events in envelopes become dead letters, as in earlier releases.</summary>
    public bool RejectsEnvelopes { get; set; }

    public ReplayStore Replays => new(_store.Pool);

    StoredRecords Rows => new(_store.Pool);

    public static async Task<AgedStore> CreateAsync() => new(await Store.MigratedAsync());

    /// <summary>Appends each event to its partition, with its time of receipt as the timestamp.</summary>
    public void Append(IEnumerable<TraceEvent> events, Func<TraceEvent, int> partitionOf)
    {
        foreach (var e in events)
        {
            var partition = partitionOf(e);
            _partitions[partition].Add(Record(partition, _partitions[partition].Count, e));
        }
    }

    /// <summary>Produces a dead letter's record again, as a redrive does.</summary>
    public void Redrive(StoredDeadLetter deadLetter, byte[] value, int partition)
    {
        var original = _partitions[deadLetter.Partition][(int)deadLetter.Offset].Message;
        var header = RedriveHeader.Of(TopicId, deadLetter.Partition, deadLetter.Offset, deadLetter.Value, null);
        _partitions[partition]
            .Add(
                new ConsumeResult<byte[], byte[]>
                {
                    TopicPartitionOffset = new TopicPartitionOffset(
                        Topic.Name,
                        partition,
                        _partitions[partition].Count
                    ),
                    Message = new Message<byte[], byte[]>
                    {
                        Key = original.Key,
                        Value = value,
                        Headers = new Headers
                        {
                            { Topics.IngestHeaderName, original.Headers.GetLastBytes(Topics.IngestHeaderName) },
                            { Topics.RedriveHeaderName, header.Encode() },
                        },
                        Timestamp = _partitions[partition].LastOrDefault()?.Message.Timestamp ?? original.Timestamp,
                    },
                }
            );
    }

    static ConsumeResult<byte[], byte[]> Record(int partition, long offset, TraceEvent e)
    {
        var receivedMs = e.ReceivedAt.ToUnixTimeMilliseconds();
        var header = new IngestHeader.Template(receivedMs, e.Tenant, null, null, e.BatchTool, null);
        var bytes = new byte[header.Length(0)];
        header.Write(0, bytes);
        return new ConsumeResult<byte[], byte[]>
        {
            TopicPartitionOffset = new TopicPartitionOffset(Topic.Name, partition, offset),
            Message = new Message<byte[], byte[]>
            {
                Key = "k"u8.ToArray(),
                Value = e.Bytes,
                Headers = new Headers { { Topics.IngestHeaderName, bytes } },
                Timestamp = new Timestamp(receivedMs, TimestampType.LogAppendTime),
            },
        };
    }

    /// <summary>Stores all records in a revision, or a share of each partition.</summary>
    /// <param name="replay">Null for the live revision.</param>
    /// <param name="lost">The share of each partition that Kafka no longer has, which a replay reads from rows.</param>
    public async Task StoreAsync(
        string? replay = null,
        double share = 1,
        double lost = 0,
        Action<WriteFailpoint>? failpoint = null
    )
    {
        for (var partition = 0; partition < Partitions; partition++)
        {
            var source = new ConsumerPartition(Roles.EventsPostgres, Topic.Name, TopicId, partition);
            var rules = new OwnershipRules("one", true, Topics.DefaultTenant) { Replay = replay };
            await using var writer = new EventWriter(
                new PostgresEventStore(_store.Sessions, new PartitionOwnership(rules), failpoint)
            );
            await writer.AcquireAsync(source, new PartitionExtent(0, long.MaxValue), Cancellation);
            var partitionRecords = _partitions[partition];
            var (end, kafka) = ((long)(partitionRecords.Count * share), (long)(partitionRecords.Count * lost));
            while (writer.NextOffset < end)
            {
                var from = writer.NextOffset;
                var records =
                    from < kafka
                        ? await RowsAsync(partition, from, Math.Min(end, kafka))
                        : new RecordBatch(
                            partitionRecords[(int)from..(int)Math.Min(end, from + 500)],
                            from,
                            Math.Min(end, from + 500)
                        );
                await WriteAsync(writer, source, records, replay is not null);
            }
            await writer.ReleaseAsync(Cancellation);
        }
    }

    async Task<RecordBatch> RowsAsync(int partition, long from, long to)
    {
        var stored = (await Rows.PartitionsByIdAsync(TopicId, Cancellation)).Single(l => l.Partition == partition);
        var (records, next) = await Rows.ReadAsync(stored, from, to, Cancellation);
        return new RecordBatch(
            [.. records.Select(r => StoredConsumeResult.Create(new TopicPartition(Topic.Name, partition), r))],
            from,
            next
        );
    }

    async Task WriteAsync(EventWriter writer, ConsumerPartition source, RecordBatch records, bool isReplay)
    {
        var builder = new PostgresBatchBuilder(Topic, TopicId, Records.NewParseGuard(), TimeProvider.System);
        var batch = builder.Build(records);
        foreach (var row in batch.Events.FindAll(e => RejectsEnvelopes && e.WrappedValue is not null))
        {
            batch.Events.Remove(row);
            batch.DeadLetters.Add(row.ToDeadLetter(new EventFault(FaultReason.MissingField, "event_type")));
        }
        if (isReplay)
        {
            var live = new LiveOutcomes(
                Rows,
                new PoisonRecords(Pool),
                new TrafficRuleReader(Pool),
                new LiveCopies(Pool)
            );
            TrafficRuleFilter.Apply(batch, await live.ReadTrafficRulesAsync(source, batch, Cancellation));
            await live.ApplyAsync(source, batch, Cancellation);
        }
        else
            TrafficRuleFilter.Apply(
                batch,
                [.. Rules.Select(rule => new TrafficRuleRange(rule, batch.FirstOffset, batch.NextOffset))]
            );
        await writer.WriteAsync(batch, Cancellation);
    }

    /// <summary>Drops the weeks that had ended by then, as retention does.</summary>
    public async Task DropWeeksAsync(DateTime until, string revision = "rev_1")
    {
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        var weeks = new WeekRetention(session);
        foreach (var week in await weeks.EndedByAsync(revision, until, Cancellation))
            Assert.Equal(WeekDrop.Dropped, await weeks.TryDropAsync(revision, week, Cancellation));
    }

    /// <summary>Requests a replay and prepares it, as the replay worker does.</summary>
    public async Task<Replay> BeginAsync(ReplayRequest request, DateTime? rowsFrom = null)
    {
        var replay = (await Replays.RequestAsync(request, Cancellation))!;
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        var scope = new ReplayScope(null, rowsFrom, rowsFrom is { } from ? EarlierDays.RestatedFrom(from) : null);
        Assert.True(await new ReplayRevisions(session).PrepareAsync(replay, [Topic.Name], scope, Cancellation));
        return (await Replays.FindAsync(replay.Name, Cancellation))!;
    }

    public async Task<bool> TryCopyEarlierDaysAsync(Replay replay, Action? beforeCommit = null)
    {
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        return await new EarlierDays(session, _store.Pool, AllFeatures.Catalog, replay, beforeCommit).TryCopyAsync(
            Cancellation
        );
    }

    public Task PromoteAsync(Replay replay) => new Promotion(_store.Pool).RunAsync(replay, Cancellation);

    public Task<RevisionDiff> DiffAsync(Replay replay) =>
        new RevisionDiffReader(_store.Pool).ReadAsync(replay, 0, Cancellation);

    /// <param name="receivedUntil">The time of the request, on the records' timeline; null for now.</param>
    /// <returns>PostgreSQL's part of the receipt.</returns>
    public async Task<ErasureStep> EraseAsync(
        string user,
        DateTime? from = null,
        DateTime? to = null,
        DateTime? receivedUntil = null
    )
    {
        var requests = new ErasureRequests(_store.Pool);
        var id = await requests.CreateAsync(Topics.DefaultTenant, user, from, to, Cancellation);
        if (receivedUntil is { } until)
            await Database.RowsAsync(
                "WITH t AS (UPDATE control.tombstones SET received_until = $2 WHERE erasure_id = $1) UPDATE control.erasures SET requested_at = $2 WHERE erasure_id = $1",
                _ => 0,
                id,
                until
            );
        var request = (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation))[^1];
        var erasure = new PostgresErasure(_store.Sessions, AllFeatures.Catalog);
        await erasure.EraseAsync(request, Cancellation);
        Assert.Empty(await erasure.FindAsync(request, Cancellation));
        await requests.RecordAttemptAsync(
            request.Id,
            ErasureRequests.Postgres,
            new Dictionary<string, long>(),
            null,
            true,
            Cancellation
        );
        return (await requests.ReadAsync(id, Cancellation))!.Stores.Single();
    }

    /// <summary>Runs the task follower in these revisions (null is the live one) until it has caught up.</summary>
    public async Task FollowAsync(params string?[] revisions)
    {
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        foreach (var revision in revisions)
            while (
                await new TaskFollower(session).RunPassAsync(TimeSpan.Zero, Cancellation, revision)
                    is not { Offsets: 0, Days: 0 }
            )
            {
                // In a replay, one pass does only a few steps.
            }
    }

    /// <summary>Rolls up the days that are over, in live (null) or a replay.</summary>
    public async Task RollUpAsync(string? revision)
    {
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        await new DailyRollup(session).RunPassAsync(DateTime.UtcNow, Cancellation, revision);
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();
}
