using System.Collections.Concurrent;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors.Events;

/// <summary>
/// The custom fields that each tenant's points may have: a cache of <c>control.point_fields</c>, which only grows. It
/// has only tenants with a bucket, so its size is bounded.
/// </summary>
sealed class PointFields(
    NpgsqlDataSource database,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    [FromKeyedServices(Dependencies.Influx)] Breaker influxBreaker,
    EventPointReader reader,
    InfluxWriter influx,
    TenantPointWriter buckets,
    InfluxOptions options,
    TimeProvider clock,
    ILogger<PointFields> log
)
{
    const string Insert = """
        INSERT INTO control.point_fields (tenant, name_hash, is_inherited)
        SELECT $1, hash, $3 FROM unnest($2::bigint[]) WITH ORDINALITY AS wanted (hash, n)
        WHERE NOT EXISTS (SELECT FROM control.point_fields WHERE tenant = $1 AND name_hash = hash) ORDER BY n
        LIMIT greatest(0, $4 - (SELECT count(*) FROM control.point_fields WHERE tenant = $1 AND is_inherited = $3))
        """;

    readonly ConcurrentDictionary<string, AdmittedFields> _tenants = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal),
        _inherited = new(StringComparer.Ordinal);

    public PointBatch CreateBatch() => new(new FieldFilter(_tenants, clock));

    /// <summary>Admits the batch's new fields, as far as the limit allows.</summary>
    /// <returns>True if the batch must be built again, because more fields are admitted now.</returns>
    public async Task<bool> AdmitAsync(FieldFilter batch, CancellationToken cancellationToken)
    {
        var hasGrown = false;
        foreach (var (tenant, (known, wanted)) in batch.Requests)
            hasGrown |= await AdmitAsync(tenant, [.. wanted], cancellationToken) > known;
        return hasGrown;
    }

    /// <returns>How many fields the tenant has now.</returns>
    public async Task<int> AdmitAsync(string tenant, long[] wanted, CancellationToken cancellationToken)
    {
        if (tenant != Topics.DefaultTenant && !await buckets.IsRegisteredAsync(tenant, cancellationToken))
            return 0;
        var inherited = _inherited.ContainsKey(tenant)
            ? []
            : await influxBreaker.RunPreliminaryAsync(token => ReadBucketAsync(tenant, token), cancellationToken);
        var read = await postgres.RunAsync(
            token => StoreAsync(tenant, inherited ?? [], wanted, token),
            cancellationToken
        );
        if (inherited is not null)
            _inherited[tenant] = true;
        return _tenants
            .AddOrUpdate(tenant, read, (_, other) => other.Hashes.Count > read.Hashes.Count ? other : read)
            .Hashes.Count;
    }

    /// <summary>Logs each tenant once.</summary>
    public void LogLimited(FieldFilter batch)
    {
        foreach (var tenant in batch.LimitedTenants)
            if (_tenants.ContainsKey(tenant) && _reported.TryAdd(tenant, true))
                log.FieldsLeftOut(tenant, options.FieldsMax, FieldFilter.NewPerEventMax);
    }

    /// <returns>
    /// The fields that the bucket has, unless it can't be queried or was flooded. Null after a temporary failure.
    /// </returns>
    async Task<long[]?> ReadBucketAsync(string tenant, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(options.Timeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var fields = await reader.ReadFieldsAsync(tenant, linked.Token);
            return fields.Count > EventPointReader.FieldsMax
                ? []
                : [.. fields.Select(field => FieldFilter.Hash(Encoding.UTF8.GetBytes(field.Name))).Distinct()];
        }
        catch (Exception e) when (e is InfluxUnavailableException or OperationCanceledException)
        {
            // During an outage, this throws, and the batch is retried.
            await influx.CheckWritableAsync(cancellationToken);
            return e is InfluxUnavailableException { IsRejection: true } ? [] : null;
        }
    }

    async Task<AdmittedFields> StoreAsync(
        string tenant,
        long[] inherited,
        long[] wanted,
        CancellationToken cancellationToken
    )
    {
        await using (var batch = database.CreateBatch())
        {
            // Without the lock, concurrent inserts could exceed the limit.
            batch.BatchCommands.Add(new("SELECT pg_advisory_xact_lock(hashtextextended('pipeline.point_fields', 0))"));
            batch.BatchCommands.Add(
                SqlCommands.BatchCommand(Insert, tenant, inherited, true, EventPointReader.FieldsMax)
            );
            batch.BatchCommands.Add(SqlCommands.BatchCommand(Insert, tenant, wanted, false, options.FieldsMax));
            await batch.ExecuteNonQueryAsync(cancellationToken);
        }
        var rows = await database
            .Command("SELECT name_hash, is_inherited FROM control.point_fields WHERE tenant = $1", tenant)
            .ToListAsync<(long Hash, bool IsInherited)>(cancellationToken);
        var room = options.FieldsMax - rows.Count(row => !row.IsInherited);
        return new([.. rows.Select(row => row.Hash)], room, clock.GetTimestamp());
    }
}
