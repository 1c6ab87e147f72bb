using Pipeline.Features.People.Team;

namespace Pipeline.Features.Statistics.Outliers;

/// <summary>Looks up open outliers for a team lead, and records the decisions.</summary>
sealed class OutlierStore(NpgsqlDataSource database, OutlierReader reader)
{
    /// <param name="query">Merges are applied here.</param>
    public async Task<OpenOutliers> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var merges = await database
            .Command(MergeReader.Sql, query.Tenant)
            .ToListAsync<(string, string)>(cancellationToken);
        return await reader.ReadAsync(query.WithMerges(new(merges.ToDictionary())), cancellationToken);
    }

    /// <returns>Null if the id names no open outlier.</returns>
    public async Task<Outlier?> FindAsync(string tenant, Guid id, CancellationToken cancellationToken)
    {
        if (await FindStartAsync(tenant, id, cancellationToken) is not { } from)
            return null;
        var open = await ReadAsync(new(tenant, null, null) { Edges = [from, from.AddHours(1)] }, cancellationToken);
        return open.Unpaid.Concat(open.PaidTwice).FirstOrDefault(o => o.Id == id);
    }

    /// <returns>Null if the id isn't that of an outlier.</returns>
    public async Task<bool?> IsOpenAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        await FindStartAsync(tenant, id, cancellationToken) is null
            ? null
            : await FindAsync(tenant, id, cancellationToken) is not null;

    /// <param name="id">The id of one outlier, or that of an upload for all its outliers.</param>
    /// <returns>The number of outliers that were still open.</returns>
    public async Task<int> DismissAsync(string tenant, Guid id, CancellationToken cancellationToken)
    {
        var open = await FindAsync(tenant, id, cancellationToken) is { } one
            ? [one]
            : await OfImportAsync(tenant, id, cancellationToken);
        return await SettleAsync(tenant, open, isDismissed: true, cancellationToken);
    }

    /// <summary>Dismisses the unpaid outliers, but not the entries that pay twice.</summary>
    public async Task<int> DismissAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var open = await ReadAsync(query, cancellationToken);
        return await SettleAsync(query.Tenant, open.Unpaid, isDismissed: true, cancellationToken);
    }

    /// <summary>Records the outlier that a manual entry names. It is settled while that entry remains.</summary>
    public async Task ResolveAsync(string tenant, Guid? id, CancellationToken cancellationToken)
    {
        if (id is not null && await FindAsync(tenant, id.Value, cancellationToken) is { } outlier)
            await SettleAsync(tenant, [outlier], isDismissed: false, cancellationToken);
    }

    /// <returns>The unpaid outliers among an upload's events.</returns>
    public async Task<List<Outlier>> OfImportAsync(string tenant, Guid importId, CancellationToken cancellationToken)
    {
        var spanSql = $"""
            SELECT first_at, last_at FROM control.imports i
            WHERE tenant = $1 AND import_id = $2 AND first_at IS NOT NULL AND {UploadSql.Remains("i.import_id")}
            """;
        const string eventsSql = """
            SELECT id FROM control.import_events, unnest(event_ids) AS id WHERE import_id = $1 AND id = ANY ($2)
            """;
        var span = database.Command(spanSql, tenant, importId);
        if (await span.ToListAsync<(DateTime, DateTime)>(cancellationToken) is not [var (first, last)])
            return [];
        var query = new MetricsQuery(tenant, null, null) { Edges = [first.AddSeconds(-1), last.AddSeconds(1)] };
        var unpaid = (await ReadAsync(query, cancellationToken)).Unpaid;
        if (unpaid.Count == 0)
            return unpaid;
        var events = database.Command(eventsSql, importId, unpaid.Select(o => o.EventId).OfType<Guid>().ToArray());
        var own = (await events.ToListAsync<Guid>(cancellationToken)).ToHashSet();
        return unpaid.FindAll(o => o.EventId is { } id && own.Contains(id));
    }

    /// <returns>A time at most an hour before the outlier, or null if the id isn't that of an outlier.</returns>
    async Task<DateTime?> FindStartAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        Outlier.HourOf(tenant, id)
        ?? await database
            .Command(
                "SELECT occurred_at FROM control.settled_outliers WHERE tenant = $1 AND outlier_id = $2",
                tenant,
                id
            )
            .FirstOrDefaultAsync<DateTime?>(cancellationToken);

    Task<int> SettleAsync(
        string tenant,
        IEnumerable<Outlier> outliers,
        bool isDismissed,
        CancellationToken cancellationToken
    )
    {
        const string sql = """
            INSERT INTO control.settled_outliers AS s
                (tenant, is_dismissed, outlier_id, user_id, project_id, occurred_at, duration_ms)
            SELECT $1, $2, * FROM unnest($3, $4, $5, $6, $7)
            ON CONFLICT (outlier_id) DO UPDATE SET is_dismissed = $2 WHERE NOT s.is_dismissed
            """;
        // A fixed order avoids deadlocks.
        Outlier[] sorted = [.. outliers.DistinctBy(o => o.Id).OrderBy(o => o.Id)];
        return database
            .Command(
                sql,
                tenant,
                isDismissed,
                Array.ConvertAll(sorted, o => o.Id),
                Array.ConvertAll(sorted, o => o.UserId),
                Array.ConvertAll(sorted, o => o.ProjectId),
                Array.ConvertAll(sorted, o => o.At),
                Array.ConvertAll(sorted, o => o.DurationMs)
            )
            .RunAsync(cancellationToken);
    }
}
