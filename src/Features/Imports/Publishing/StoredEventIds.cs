namespace Pipeline.Features.Imports.Publishing;

/// <summary>Looks up events in the ledger, so that a repeated import publishes only what is new.</summary>
sealed class StoredEventIds(NpgsqlDataSource database)
{
    /// <returns>Those of the ids that have ever been stored.</returns>
    public async Task<HashSet<Guid>> FindAsync(string tenant, Guid[] ids, CancellationToken cancellationToken) =>
        [
            .. await database
                .Command(
                    "SELECT event_id FROM pipeline.event_ledger WHERE event_id = ANY ($1) AND tenant = $2",
                    ids,
                    tenant
                )
                .ToListAsync<Guid>(cancellationToken),
        ];
}
