using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>Checks without writing whether an event would become a <c>conflicting_duplicate</c>.</summary>
sealed class EventConflicts(NpgsqlDataSource database)
{
    const string Sql = $"""
        SELECT e.value FROM pipeline.event_ledger l
        JOIN pipeline.events e ON (e.log_id, e."offset", e.logged_at) = (l.log_id, l."offset", l.logged_at)
        WHERE l.event_id = $1 AND l.tenant = $2 AND l.digest <> '' AND l.digest NOT IN {RepairMarkers.AllSql}
        """;

    public async Task<bool> ExistsAsync(
        string tenant,
        Guid eventId,
        byte[] value,
        CancellationToken cancellationToken
    ) =>
        await database.Command(Sql, eventId, tenant).FirstOrDefaultAsync<byte[]>(cancellationToken) is { } stored
        && AreConflicting(eventId, stored, value);

    /// <summary>An imported event is identified by its id alone.</summary>
    public static bool AreConflicting(Guid eventId, byte[] first, byte[] second) =>
        !EventIdentity.IsOfSource(eventId) && !JsonComparison.AreEquivalent(first, second);
}
