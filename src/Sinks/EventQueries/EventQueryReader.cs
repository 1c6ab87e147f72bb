namespace Pipeline.Sinks.EventQueries;

/// <summary>Answers valid queries of events. Each answer comes from one snapshot. See the README.</summary>
sealed class EventQueryReader(NpgsqlDataSource database, BlockCache cache)
{
    /// <returns>
    /// Only the groups that have events, ordered by bucket and keys. More than <see cref="EventQuery.RowsMax"/> rows
    /// are no result.
    /// </returns>
    public async Task<List<EventGroup>> ReadSeriesAsync(EventQuery query, CancellationToken cancellationToken) =>
        await ScanAsync(
            query,
            scan => SeriesScan.ReadAsync(scan, cache.SeriesBytesMax, cancellationToken),
            cancellationToken
        )
        ?? await database
            .Command(
                "SELECT * FROM pipeline.internal_event_groups($1, $2, $3, $4, $5, $6, $7::jsonb, $8, $9, $10, $11, $12) LIMIT $13",
                query.Scope.Tenant,
                query.Scope.Edges.ToArray(),
                query.TypeNumbers,
                query.Name,
                query.Value,
                query.GroupBy.ToArray(),
                JsonSerializer.Serialize(query.GetScope()),
                EventQuery.ToConditions(query.Filters),
                query.Distinct,
                EventQuery.ToConditions(query.Share),
                query.Groups,
                query.TopBy,
                query.RowsMax + 1L
            )
            .ToListAsync<EventGroup>(cancellationToken);

    /// <inheritdoc cref="TimeScans.ReadValuesAsync"/>
    public Task<(List<EventValues> Events, long Partial)> ReadValuesAsync(
        EventQuery query,
        int limit,
        CancellationToken cancellationToken
    ) =>
        ScanAsync(
            query,
            scan => TimeScans.ReadValuesAsync(scan, query.Values, limit, cancellationToken),
            cancellationToken
        );

    /// <inheritdoc cref="TimeScans.ReadLastTimesAsync"/>
    public Task<List<(string?[] Keys, DateTime OccurredAt)>> ReadLastTimesAsync(
        EventQuery query,
        int limit,
        CancellationToken cancellationToken
    ) => ScanAsync(query, scan => TimeScans.ReadLastTimesAsync(scan, limit, cancellationToken), cancellationToken);

    /// <inheritdoc cref="TimeScans.ReadFirstTimeAsync"/>
    public Task<DateTime?> ReadFirstTimeAsync(EventQuery query, CancellationToken cancellationToken) =>
        ScanAsync(query, scan => TimeScans.ReadFirstTimeAsync(scan, cancellationToken), cancellationToken);

    /// <inheritdoc cref="TimeScans.ReadPausesAsync"/>
    public Task<List<(string?[] Keys, DateTime From, DateTime? To)>> ReadPausesAsync(
        EventQuery query,
        TimeSpan minimum,
        CancellationToken cancellationToken
    ) => ScanAsync(query, scan => TimeScans.ReadPausesAsync(scan, minimum, cancellationToken), cancellationToken);

    /// <inheritdoc cref="TimeScans.ReadLastArrayAsync"/>
    public Task<(DateTime? Array, DateTime? Plain)> ReadLastArrayAsync(
        EventQuery query,
        string field,
        CancellationToken cancellationToken
    ) => ScanAsync(query, scan => TimeScans.ReadLastArrayAsync(scan, field, cancellationToken), cancellationToken);

    /// <summary>Whether any stored custom event has the query's name.</summary>
    public Task<bool> IsCustomAsync(EventQuery query, CancellationToken cancellationToken) =>
        database
            .Command(
                "SELECT EXISTS (SELECT FROM pipeline.internal_event_blocks($1, '-infinity', 'infinity', '{9}', $2))",
                query.Scope.Tenant,
                query.Name
            )
            .SingleAsync<bool>(cancellationToken);

    /// <summary>Whether any events from before an upgrade, of any tenant and time, are in no block yet.</summary>
    public Task<bool> HasUnbuiltAsync(CancellationToken cancellationToken) =>
        database
            .Command("SELECT unbuilt_before IS NOT NULL FROM pipeline.internal_event_gaps('-infinity')")
            .SingleAsync<bool>(cancellationToken);

    /// <returns>Events, by default newest first. A page of large events has fewer than <paramref name="limit"/>.</returns>
    public Task<EventPage> ReadRowsAsync(
        EventQuery query,
        EventOrder? order,
        EventPosition? after,
        int limit,
        CancellationToken cancellationToken
    ) =>
        ScanAsync(
            query,
            async scan =>
            {
                using var rows = new RowReader(scan);
                return await rows.ReadAsync(order, after, limit, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc cref="FieldScan.ReadAsync"/>
    public Task<(List<ListedName> Names, bool HasMore)> ReadFieldsAsync(
        EventQuery query,
        Func<ListedBlock, string> getName,
        int namesMax,
        int fieldsMax,
        CancellationToken cancellationToken
    ) =>
        ScanAsync(
            query,
            scan => FieldScan.ReadAsync(scan, getName, namesMax, fieldsMax, cancellationToken),
            cancellationToken
        );

    /// <returns>The fields of all of the query's events together, or null if there are no events.</returns>
    public async Task<ListedName?> ReadFieldsAsync(
        EventQuery query,
        int fieldsMax,
        CancellationToken cancellationToken
    ) => (await ReadFieldsAsync(query, _ => "", 1, fieldsMax, cancellationToken)).Names.SingleOrDefault();

    /// <summary>Call it before reading the query's result, because blocks can be built in between.</summary>
    public async Task<EventGaps> ReadGapsAsync(EventQuery query, CancellationToken cancellationToken)
    {
        var gaps = await database
            .Command("SELECT * FROM pipeline.internal_event_gaps($1)", query.Scope.Edges[0])
            .SingleAsync<EventGaps>(cancellationToken);
        return !query.ReadsAllKeys && !query.KeyUses.Any()
            ? gaps
            : await ScanAsync(query, scan => new GapScan(scan, cancellationToken).ReadAsync(gaps), cancellationToken);
    }

    async Task<T> ScanAsync<T>(EventQuery query, Func<BlockScan, Task<T>> read, CancellationToken cancellationToken)
    {
        await using var scan = await BlockScan.OpenAsync(database, cache, query, cancellationToken);
        return await read(scan);
    }
}
