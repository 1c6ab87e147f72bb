using Npgsql;
using Pipeline.Features.Connectors;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Transforms;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <summary>Finds work that is still in Kafka or in a connected tool, for the completeness check.</summary>
sealed class PendingWork(
    StatusReader reader,
    BacklogSampler sampler,
    TopicBacklog lastKnownBacklog,
    StoredOffsetReader offsets,
    NpgsqlDataSource database,
    ConnectorStore connectors,
    MappedLagReader mappedTopics,
    TimeProvider clock
) : IPendingWork
{
    const string HasQueuedBatchesSql =
        "SELECT EXISTS (SELECT FROM control.waiting_batches WHERE (tenant = $1::text) IS NOT FALSE)";

    /// <summary>
    /// The minimum time to wait for the backlog to be stored. Producers can set timestamps, so even a record that looks
    /// old may have just arrived.
    /// </summary>
    static readonly TimeSpan MinWait = TimeSpan.FromSeconds(2);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    readonly Lock _lock = new();
    Task<StatusReading>? _latestRead;

    public async Task<List<IncompleteReason>> FindAsync(CompletenessScope scope, CancellationToken cancellationToken)
    {
        // Read these sources before the events topic, so that its backlog includes everything they have published.
        var rows = await connectors.ListAsync(scope.Tenant, cancellationToken);
        var hasQueuedWork = await database
            .Command(HasQueuedBatchesSql, scope.Tenant)
            .SingleAsync<bool>(cancellationToken);
        var mapped = await mappedTopics.ReadAsync(scope.Tenant, cancellationToken);
        hasQueuedWork = hasQueuedWork || await mappedTopics.AreRecordsWaitingAsync(mapped, cancellationToken);
        var reading = await ReadSharedAsync().WaitAsync(cancellationToken);

        List<IncompleteReason> reasons = [];
        if (reading.Status.Consumers[0].State == "stopped")
            reasons.Add(IncompleteReason.PartitionStopped with { MayHideOldWork = true });
        else if (reading.IsBacklogUnknown || mapped.Exists(topic => topic.Lag is null))
        {
            var wasBehindBeforeOutage =
                reading.Status.Cause is "kafka_unavailable" or "topic_missing" or "postgres_unavailable"
                && lastKnownBacklog.Unstored?.Oldest is not null;
            reasons.Add(IncompleteReason.BacklogUnknown with { MayHideOldWork = wasBehindBeforeOutage });
        }
        if (hasQueuedWork || await AreEventsWaitingAsync(reading, cancellationToken))
        {
            var mayHideOldWork =
                hasQueuedWork
                || !scope.SamplesBacklog
                || await sampler.MayHoldOldWorkAsync(scope.Tenant, reading, cancellationToken);
            reasons.Add(IncompleteReason.EventsWaiting with { MayHideOldWork = mayHideOldWork });
        }

        // No sync can cover a period that hasn't ended. Until it ends, a connector that syncs normally isn't behind.
        var hasPeriodEnded = scope.Until <= clock.GetUtcNow().UtcDateTime;
        bool IsBehind(ConnectorRow row) =>
            row.LastSyncAt is null
            || (row.LastSyncAt < scope.Until && (hasPeriodEnded || row.IsBehind || row.ErrorCode is not null));
        // A failing or stalled connector doesn't count as catching up, so that its missing activity is still flagged.
        var isPullingHistory = rows.Exists(row => row is { LastSyncAt: null, ErrorCode: null, IsBehind: false });
        if (rows.Exists(IsBehind))
            reasons.Add(IncompleteReason.ConnectorBehind with { MayHideOldWork = isPullingHistory });
        if (rows.Exists(row => row.ReadState().OwnWorkOnly))
            reasons.Add(IncompleteReason.ConnectorOwnWorkOnly);
        return reasons;
    }

    /// <summary>
    /// Measures the status after this call begins. Concurrent callers share the result, to limit the load on Kafka.
    /// </summary>
    async Task<StatusReading> ReadSharedAsync()
    {
        if (_latestRead is Task earlier)
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task<StatusReading> reading;
        lock (_lock)
            reading = _latestRead = _latestRead is { IsCompleted: false }
                ? _latestRead
                : Task.Run(() => reader.ReadEventTopicsAsync(CancellationToken.None), CancellationToken.None);
        return await reading;
    }

    /// <summary>
    /// Waits for the current backlog to be stored, and returns true if it is still unstored when the status would
    /// report it as behind. The wait is needed because a busy topic always holds a few new events. Ignoring these
    /// events would miss a file that was just imported, and reporting them would make the result flap.
    /// </summary>
    async Task<bool> AreEventsWaitingAsync(StatusReading reading, CancellationToken cancellationToken)
    {
        if (reading is not ({ EventsBehind: > 0 } status, { Unstored: { } unstored } topic, _))
            return false;
        if (status.Cause is not (null or "acquiring"))
            return true;
        // For other topics, Ingest knows only the lag that the heartbeats report.
        if (status.State == "behind" && status.EventsBehind > unstored.Events)
            return true;

        var started = clock.GetTimestamp();
        var age = unstored.Oldest < status.At ? status.At - unstored.Oldest.Value : TimeSpan.Zero;
        while (true)
        {
            var waited = clock.GetElapsedTime(started);
            var stored = await offsets.ReadAsync(topic.Id, cancellationToken);
            if (topic.UnstoredRanges.All(p => stored.GetValueOrDefault(p.Key) >= p.Value.End))
                return false;
            if (waited >= MinWait && age + waited >= StatusBuilder.MaxInFlightAge)
                return true;
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
    }
}
