using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Npgsql;
using Pipeline.Hosting;
using Pipeline.Importers.Connectors;
using Pipeline.Ingest.Backlog;
using Pipeline.Reporting.People;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Imports;

/// <summary>Tells timesheets about work that is still in Kafka or in a connected tool.</summary>
sealed class PendingWork(
    TopicBacklog backlog,
    StoredOffsetReader offsets,
    NpgsqlDataSource database,
    ConnectorStore connectors,
    IOptions<KafkaOptions> kafka,
    TimeProvider clock
) : IPendingWork
{
    const string QueuedSql = "SELECT EXISTS (SELECT FROM control.waiting_batches WHERE tenant = $1)";

    /// <summary>A busy topic always holds a few new events. Healthy processors store them within this time.</summary>
    static readonly TimeSpan StoringTime = TimeSpan.FromSeconds(2);

    static readonly TimeSpan KafkaTimeout = TimeSpan.FromSeconds(8),
        PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The backlog keeps its last value while Kafka is unavailable.</summary>
    static readonly TimeSpan BacklogAgeMax = TimeSpan.FromMinutes(1);

    readonly Lock _lock = new();
    Task<TopicEnds?>? _reading;

    sealed record TopicEnds(string TopicId, Dictionary<int, HeldOffsets> Partitions);

    public async Task<List<IncompleteReason>> FindAsync(
        string tenant,
        DateTime until,
        CancellationToken cancellationToken
    )
    {
        var now = clock.GetUtcNow();
        List<IncompleteReason> reasons = [];
        if (await TryReadEndsAsync(cancellationToken) is not { } ends)
            reasons.Add(
                new("backlog_unknown", "Pipeline can't reach Kafka, where events may be waiting. Tell your operator.")
            );
        else if (
            await database.Command(QueuedSql, tenant).SingleAsync<bool>(cancellationToken)
            || !await AreStoredAsync(ends, cancellationToken)
        )
            reasons.Add(
                new("events_waiting", "Some events have arrived but aren't stored yet. Check again in a few minutes.")
            );

        var rows = await connectors.ListAsync(tenant, cancellationToken);
        // While the period is in progress, no sync can be later than its end.
        bool IsBehind(ConnectorRow row) =>
            row.LastSyncAt is null
            || (row.LastSyncAt < until && (until <= now.UtcDateTime || row.IsBehind || row.ErrorCode is not null));
        if (rows.Exists(IsBehind))
            reasons.Add(
                new(
                    "connector_behind",
                    "A connected tool hasn't delivered all of this period yet. Check its connector."
                )
            );
        if (rows.Exists(row => row.ReadState().OwnWorkOnly))
            reasons.Add(
                new(
                    "connector_own_work_only",
                    "A connector's account sees only its own work. Connect the tool with an administrator's token."
                )
            );
        return reasons;
    }

    /// <summary>
    /// The backlog's last poll is up to 10 seconds old, so it would miss a file that was just imported. Concurrent
    /// requests share one Kafka client.
    /// </summary>
    /// <returns>Null if Kafka is unavailable.</returns>
    async Task<TopicEnds?> TryReadEndsAsync(CancellationToken cancellationToken)
    {
        if (backlog.Logs is not { } polled || clock.GetUtcNow() - polled.At > BacklogAgeMax)
            return null;
        Task<TopicEnds?> reading;
        lock (_lock)
            reading = _reading = _reading is { IsCompleted: false }
                ? _reading
                : Task.Run(ReadEndsAsync, CancellationToken.None);
        try
        {
            return await reading.WaitAsync(KafkaTimeout, clock, cancellationToken);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            return null;
        }
    }

    async Task<TopicEnds?> ReadEndsAsync()
    {
        using var topic = new TopicLog(kafka.Value, clock);
        var described = await topic.DescribeAsync();
        var held = await topic.HeldAsync(described.Partitions);
        return held.Count < described.Partitions ? null : new TopicEnds(described.Id, held);
    }

    async Task<bool> AreStoredAsync(TopicEnds ends, CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        while (true)
        {
            var stored = await offsets.ReadAsync(ends.TopicId, cancellationToken);
            if (ends.Partitions.All(p => stored.GetValueOrDefault(p.Key, p.Value.Start) >= p.Value.End))
                return true;
            // There is no point in waiting for processors that are known to be behind.
            if (backlog.Unstored?.Oldest is not null || clock.GetElapsedTime(started) >= StoringTime)
                return false;
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
    }
}
