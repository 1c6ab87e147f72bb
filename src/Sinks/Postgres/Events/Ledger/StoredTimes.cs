namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>Looks up the timestamps of stored events by event id.</summary>
sealed class StoredTimes(NpgsqlDataSource database)
{
    // OFFSET 0 forces an index lookup per id. Without it, the planner may scan a whole table if there are many ids.
    const string Sql = """
        SELECT k.tenant, k.event_id, e.occurred_at FROM unnest($1::text[], $2::uuid[]) AS k (tenant, event_id)
        CROSS JOIN LATERAL (SELECT log_id, "offset", logged_at FROM pipeline.event_ledger WHERE event_id = k.event_id AND tenant = k.tenant OFFSET 0) AS l
        CROSS JOIN LATERAL (SELECT occurred_at FROM pipeline.events WHERE log_id = l.log_id AND "offset" = l."offset" AND logged_at = l.logged_at OFFSET 0) AS e
        """;

    /// <returns>Unix microseconds by id. Events that aren't stored yet, or were deleted, are left out.</returns>
    public async Task<Dictionary<(string Tenant, Guid EventId), long>> ReadAsync(
        IReadOnlyCollection<(string Tenant, Guid EventId)> ids,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        var rows = await session
            .Command(Sql, ids.Select(i => i.Tenant).ToArray(), ids.Select(i => i.EventId).ToArray())
            .PrepareAndListAsync<(string Tenant, Guid EventId, DateTime OccurredAt)>(cancellationToken);
        return rows.Distinct().ToDictionary(r => (r.Tenant, r.EventId), r => r.OccurredAt.ToUnixUs());
    }
}
