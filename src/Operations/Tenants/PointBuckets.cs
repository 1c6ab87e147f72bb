namespace Pipeline.Operations.Tenants;

/// <summary>
/// The table <c>control.point_buckets</c>: the tenants other than <c>default</c> that have a bucket in InfluxDB.
/// </summary>
sealed class PointBuckets(NpgsqlDataSource database)
{
    /// <summary>
    /// Any producer on a trusted topic can invent tenants, and each bucket costs InfluxDB memory and files.
    /// </summary>
    public const int TenantsMax = 100;

    const string ReadSql = $"SELECT tenant FROM control.point_buckets WHERE tenant <> '{Topics.DefaultTenant}'";

    public async Task<IReadOnlySet<string>> ReadAsync(CancellationToken cancellationToken) =>
        (await database.Command(ReadSql).ToListAsync<string>(cancellationToken)).ToHashSet();

    /// <summary>Adds a tenant unless the limit has been reached.</summary>
    /// <returns>All tenants that have a bucket.</returns>
    public async Task<IReadOnlySet<string>> AddAsync(string tenant, CancellationToken cancellationToken)
    {
        await using (var batch = database.CreateBatch())
        {
            // Without the lock, concurrent inserts could exceed the limit.
            batch.BatchCommands.Add(new("SELECT pg_advisory_xact_lock(hashtextextended('pipeline.point_buckets', 0))"));
            batch.BatchCommands.Add(
                SqlCommands.BatchCommand(
                    $"""
                    INSERT INTO control.point_buckets (tenant)
                    SELECT $1 WHERE (SELECT count(*) FROM ({ReadSql}) AS others) < {TenantsMax} ON CONFLICT DO NOTHING
                    """,
                    tenant
                )
            );
            await batch.ExecuteNonQueryAsync(cancellationToken);
        }
        return await ReadAsync(cancellationToken);
    }

    /// <summary>
    /// Until when other tenants' points were written to the default bucket, before each tenant had its own.
    /// </summary>
    /// <returns>Null if the bucket was never shared.</returns>
    public Task<DateTime?> SharedUntilAsync(CancellationToken cancellationToken) =>
        database
            .Command($"SELECT shared_until FROM control.point_buckets WHERE tenant = '{Topics.DefaultTenant}'")
            .FirstOrDefaultAsync<DateTime?>(cancellationToken);
}
