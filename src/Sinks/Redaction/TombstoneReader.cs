using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Undo;

namespace Pipeline.Sinks.Redaction;

/// <summary>Reads erasures for a consumer that writes outside PostgreSQL and has no ledger of its own.</summary>
sealed class TombstoneReader(NpgsqlDataSource database)
{
    public Task<long> ReadVersionAsync(CancellationToken cancellationToken) =>
        database.Command(Tombstones.ReadVersion).SingleAsync<long>(cancellationToken);

    /// <returns>Whether the version changed, because of an erasure, an undo or a promotion.</returns>
    public async Task<bool> RefreshAsync(Tombstones tombstones, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        var version = await connection.Command(Tombstones.ReadVersion).SingleAsync<long>(cancellationToken);
        if (version == tombstones.Version)
            return false;
        var (from, to) = await connection
            .Command("SELECT min(occurred_from), max(occurred_to) FROM pipeline.repairs")
            .SingleAsync<(DateTime?, DateTime?)>(cancellationToken);
        tombstones.RepairedTimes = (from?.ToUnixUs() ?? 0, to?.ToUnixUs() ?? 0);
        return await tombstones.RefreshAsync(connection, version, cancellationToken);
    }

    /// <summary>Finds the copies whose content isn't the stored one: originals of repaired events, and mapped duplicates.</summary>
    /// <param name="copies">The offset is null unless the event is mapped.</param>
    /// <returns>Their indexes.</returns>
    public Task<List<int>> FindSupersededAsync(
        IReadOnlyCollection<(string Tenant, Guid EventId, long? Offset)> copies,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT c.number::int - 1 FROM unnest($1::text[], $2::uuid[], $3::bigint[]) WITH ORDINALITY AS c (tenant, event_id, "offset", number),
                LATERAL (SELECT * FROM pipeline.event_ledger WHERE event_id = c.event_id AND tenant = c.tenant OFFSET 0) AS l
            WHERE l.digest IN {RepairMarkers.AllSql} OR l."offset" <> c."offset"
            """;
        return database
            .Command(
                Select,
                copies.Select(c => c.Tenant).ToArray(),
                copies.Select(c => c.EventId).ToArray(),
                copies.Select(c => c.Offset).ToArray()
            )
            .ToListAsync<int>(cancellationToken);
    }

    /// <returns>The indexes of the copies that have been undone.</returns>
    public async Task<List<int>> FindUndoneAsync(
        IReadOnlyCollection<EventCopy> copies,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        return (await UndoneEvents.FindAsync(connection, copies, cancellationToken)).ConvertAll(found => found.Index);
    }

    /// <summary>
    /// Finds the ids of erased events. A resent event arrives after the tombstone, so only the ledger can distinguish
    /// it from a new event by the same user. If retention dropped the original row before the erasure, its user is
    /// unknown, and every later copy is treated as erased. That is safe, because an event that wasn't erased already
    /// has its InfluxDB point.
    /// </summary>
    public async Task<IReadOnlySet<Guid>> FindErasedAsync(
        string tenant,
        IReadOnlyCollection<(Guid Id, DateTime LoggedAt)> copies,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT l.event_id FROM unnest($2::uuid[], $3::timestamptz[]) AS copy (event_id, logged_at)
                JOIN pipeline.event_ledger l ON l.event_id = copy.event_id AND l.tenant = $1
            WHERE {RedactedEvents.IsErased} OR l.logged_at < copy.logged_at AND l.logged_at < (SELECT rows_from
                FROM control.retention JOIN control.live USING (revision))
            """;
        var (ids, times) = (copies.Select(c => c.Id).ToArray(), copies.Select(c => c.LoggedAt).ToArray());
        return (await database.Command(Select, tenant, ids, times).ToListAsync<Guid>(cancellationToken)).ToHashSet();
    }
}
