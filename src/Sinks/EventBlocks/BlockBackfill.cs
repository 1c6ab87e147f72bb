using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Builds the blocks of table <c>unbuilt_events</c>, in the revision of the session's search path.</summary>
sealed class BlockBackfill(NpgsqlConnection session, int eventsPerStep = 5000)
{
    const int BytesPerStep = 16 << 20;

    const string Claim =
        "SELECT log_id, end_offset FROM unbuilt_events ORDER BY logged_until DESC LIMIT 1 FOR UPDATE SKIP LOCKED";

    /// <summary>The size of an unpacked value is known without reading it, and a packed one is small.</summary>
    const string Select = $"""
        SELECT {StoredEvents.MetadataColumns}, e.value, e.header FROM unpacked_events e
        WHERE e.log_id = $1 AND e."offset" < $2 AND e."offset" >= (
            SELECT min("offset") FROM (
                SELECT "offset", sum(bytes) OVER (ORDER BY "offset" DESC) - bytes AS bytes_before FROM (
                    SELECT "offset", coalesce(octet_length(value), 0) AS bytes FROM events
                    WHERE log_id = $1 AND "offset" < $2 ORDER BY "offset" DESC LIMIT $3) AS newest) AS sized
            WHERE bytes_before < $4)
        ORDER BY e."offset" DESC
        """;

    readonly Tombstones _tombstones = new();

    /// <summary>Builds the newest unbuilt events of one partition, in one transaction.</summary>
    /// <returns>False if no partition is left, except those that another process is building.</returns>
    public Task<bool> RunStepAsync(CancellationToken cancellationToken) =>
        BackgroundTransaction.RunAsync(session, () => BuildAsync(cancellationToken), cancellationToken);

    async Task<bool> BuildAsync(CancellationToken cancellationToken)
    {
        if (await session.Command(Claim).ToListAsync<(int, long)>(cancellationToken) is not [var (logId, end)])
            return false;
        await _tombstones.RefreshAsync(session, cancellationToken);
        List<EventRow> rows = [];
        (long Offset, DateTime LoggedAt)? oldest = null;
        await using (var command = session.Command(Select, logId, end, eventsPerStep, BytesPerStep))
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
            {
                oldest = (reader.GetInt64(1), reader.GetDateTime(5));
                if (StoredEvents.ReadWithData(reader) is { } row)
                    rows.Add(row);
            }
        await BlockTable.ReplaceAsync(
            session,
            [],
            new BlockBuilder(session, _tombstones).Build(rows),
            cancellationToken
        );
        var progress = oldest is var (offset, loggedAt)
            ? session.Command(
                "UPDATE unbuilt_events SET end_offset = $2, logged_until = $3 WHERE log_id = $1",
                logId,
                offset,
                loggedAt
            )
            : session.Command("DELETE FROM unbuilt_events WHERE log_id = $1", logId);
        await progress.RunAsync(cancellationToken);
        return true;
    }
}
