using Pipeline.Features.Imports.Undo;
using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>
/// The ids that undoing some uploads would free for reuse. A preview treats them as not stored, so that it can show the
/// result of a replacement.
/// </summary>
sealed class FreedIds
{
    /// <summary>This many ids take about 100 MB.</summary>
    const int IdsMax = 1_000_000;

    static readonly string Select = $"""
        WITH replaced (id) AS (SELECT unnest(event_ids) FROM control.import_events WHERE import_id = ANY ($2)),
        shared AS MATERIALIZED (
            SELECT id, max(received_at) AS received_at FROM (
                SELECT id, NULL::timestamptz AS received_at FROM replaced
                UNION ALL
                SELECT unnest(event_ids), received_at FROM control.imports i JOIN control.import_events USING (import_id)
                WHERE i.tenant = $1 AND i.import_id <> ALL ($2) AND {UploadSql.Remains("i.import_id")}
            ) copies GROUP BY id HAVING bool_or(received_at IS NULL)
        ),
        own AS (SELECT id FROM shared s WHERE received_at IS NULL OR {UndoneEvents.Covers(
            "$1",
            "s.id",
            "s.received_at"
        )})
        SELECT id, l.event_id IS NOT NULL FROM own
        LEFT JOIN LATERAL (SELECT * FROM pipeline.event_ledger WHERE event_id = id AND tenant = $1 OFFSET 0) l ON true
        WHERE l.event_id IS NULL OR (SELECT NOT {UndoRequests.IsUnlisted} FROM pipeline.events e
            WHERE (e.log_id, e."offset", e.logged_at) = (l.log_id, l."offset", l.logged_at))
        LIMIT {IdsMax}
        """;

    /// <summary>The ids of events and of reservations.</summary>
    public HashSet<Guid> All { get; init; } = [];

    /// <summary>The ids in <see cref="All"/> that belong to stored events.</summary>
    public List<Guid> Events { get; } = [];

    public static async Task<FreedIds> ReadAsync(
        NpgsqlDataSource database,
        string tenant,
        Guid[] uploads,
        CancellationToken cancellationToken
    )
    {
        var freed = new FreedIds();
        var select = database.Command(Select, tenant, uploads);
        select.CommandTimeout = 120;
        await foreach (var (id, isStored) in select.StreamAsync<(Guid, bool)>(cancellationToken))
            if (freed.All.Add(id) && isStored)
                freed.Events.Add(id);
        return freed;
    }
}
