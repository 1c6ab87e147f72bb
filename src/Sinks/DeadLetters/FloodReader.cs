namespace Pipeline.Sinks.DeadLetters;

/// <summary>A tenant that exceeds its dead-letter quota, as the processors recorded it.</summary>
/// <param name="Remaining">Measured by PostgreSQL's clock, so the hosts' clocks don't have to agree.</param>
sealed record StoredFlood(string Tenant, long DeadLetters, long Records, DateTime Until, TimeSpan Remaining);

sealed class FloodReader(NpgsqlDataSource database)
{
    public const string AnyActive = "EXISTS (SELECT FROM control.floods WHERE until > now())";

    const string Sql = """
        SELECT tenant, dead_letters, records, until, until - now() AS remaining
        FROM control.floods WHERE until > now() ORDER BY tenant
        """;

    /// <returns>The floods that have not ended.</returns>
    public async Task<IReadOnlyList<StoredFlood>> ReadAsync(CancellationToken cancellationToken) =>
        await database.Command(Sql).ToListAsync<StoredFlood>(cancellationToken);
}
