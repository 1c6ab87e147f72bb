namespace Pipeline.Sinks.DeadLetters;

/// <summary>Records the tenants that exceed their dead-letter quota, for all hosts to read.</summary>
sealed class FloodWriter(NpgsqlDataSource database)
{
    /// <summary>If several processes report the same tenant, the report with the latest expiry wins.</summary>
    const string Sql = """
        INSERT INTO control.floods (tenant, dead_letters, records, until) VALUES ($1, $2, $3, now() + $4)
        ON CONFLICT (tenant) DO UPDATE
        SET dead_letters = excluded.dead_letters, records = excluded.records, until = excluded.until,
            noted_at = CASE WHEN floods.until < now() THEN now() ELSE floods.noted_at END
        WHERE excluded.until > floods.until
        """;

    /// <param name="remaining">A duration instead of a time, because readers use PostgreSQL's clock.</param>
    public Task WriteAsync(
        string tenant,
        long deadLetters,
        long records,
        TimeSpan remaining,
        CancellationToken cancellationToken
    ) => database.Command(Sql, tenant, deadLetters, records, remaining).RunAsync(cancellationToken);
}
