using Npgsql;
using Pipeline.Importers.Connectors;
using Pipeline.Ingest.Backlog;
using Pipeline.Reporting.People;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Imports;

/// <summary>Tells timesheets about work that is still in Kafka or in a connected tool.</summary>
sealed class PendingWork(TopicBacklog backlog, NpgsqlDataSource database, ConnectorStore connectors, TimeProvider clock)
    : IPendingWork
{
    const string StoredSql = """
        SELECT partition, next_offset FROM pipeline.offsets
        WHERE consumer = 'events-postgres' AND topic = $1 AND closed_at IS NULL
        """;

    /// <summary>A busy topic always holds a few new events. Healthy processors store them within this time.</summary>
    static readonly TimeSpan StoringTime = TimeSpan.FromSeconds(2);

    /// <summary>The backlog keeps its last value while Kafka is unavailable.</summary>
    static readonly TimeSpan BacklogAgeMax = TimeSpan.FromMinutes(1);

    public async Task<List<IncompleteReason>> FindAsync(
        string tenant,
        DateTime until,
        CancellationToken cancellationToken
    )
    {
        var now = clock.GetUtcNow();
        List<IncompleteReason> reasons = [];
        if (backlog.Logs is not { } polled || now - polled.At > BacklogAgeMax)
            reasons.Add(
                new("backlog_unknown", "Pipeline can't reach Kafka, where events may be waiting. Tell your operator.")
            );
        else if (await AreEventsWaitingAsync(polled, cancellationToken))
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

    /// <summary>Compares the topic's ends at the last poll with what is stored now.</summary>
    async Task<bool> AreEventsWaitingAsync(SeenLogs polled, CancellationToken cancellationToken)
    {
        if (clock.GetUtcNow() - polled.At < StoringTime && backlog.Unstored is { Oldest: null })
            return false;
        var rows = await database.Command(StoredSql, polled.Topic).ToListAsync<(int, long)>(cancellationToken);
        var stored = rows.ToDictionary();
        return polled.Partitions.Any(p => p.Lag > 0 && stored.GetValueOrDefault(p.Partition) < p.End);
    }
}
