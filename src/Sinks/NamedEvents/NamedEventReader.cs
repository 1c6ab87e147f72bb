namespace Pipeline.Sinks.NamedEvents;

/// <summary>The events of one bucket and group. The statistics are null unless an event has a number.</summary>
/// <param name="Bucket">The index of the bucket's start in the query's edges.</param>
/// <param name="Keys">The group's values, in the order of the query's keys. Null if <paramref name="IsOther"/>.</param>
sealed record NamedEventGroup(
    int Bucket,
    string?[]? Keys,
    bool IsOther,
    long Count,
    long? Missing,
    long? NonNumeric,
    double? Sum,
    double? Min,
    double? Max,
    double? Mean,
    double? P50,
    double? P95
);

/// <param name="Kind">Null for the count of all events with the name, or <c>hidden</c> for unreadable texts.</param>
/// <param name="HasMoreNames">Whether the result lacks some names.</param>
/// <param name="HasMoreFields">Whether the result may lack fields of this name, or count them too low.</param>
sealed record NamedEventField(
    string Name,
    string? Field,
    string? Kind,
    long Count,
    bool HasMoreNames,
    bool HasMoreFields
);

/// <summary>What a query may lack. A time is null unless the window starts before it.</summary>
sealed record NamedEventGaps(DateTime? ExpiredBefore, DateTime? ReplayNeededBefore, bool HasHiddenTexts);

/// <summary>Calls the functions in <c>EventPanels.sql</c>. Queries must be valid.</summary>
sealed class NamedEventReader(NpgsqlDataSource database)
{
    /// <returns>Only the groups that have events, ordered by bucket and keys.</returns>
    public Task<List<NamedEventGroup>> ReadSeriesAsync(NamedEventQuery query, CancellationToken cancellationToken) =>
        database
            .Command(
                "SELECT * FROM pipeline.internal_event_series($1, $2, $3, $4, $5, $6::jsonb)",
                query.Scope.Tenant,
                query.Scope.Edges.ToArray(),
                query.Name,
                query.Value,
                query.GroupBy.ToArray(),
                query.SerializeFilters()
            )
            .ToListAsync<NamedEventGroup>(cancellationToken);

    /// <returns>The most frequent names with their most frequent fields, in that order.</returns>
    public Task<List<NamedEventField>> ReadFieldsAsync(
        NamedEventQuery query,
        int maxNames,
        int maxFields,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                "SELECT * FROM pipeline.internal_event_fields($1, $2, $3, $4::jsonb, $5, $6, $7)",
                query.Scope.Tenant,
                query.Scope.Edges[0],
                query.Scope.Edges[^1],
                query.SerializeFilters(),
                query.Name,
                maxNames,
                maxFields
            )
            .ToListAsync<NamedEventField>(cancellationToken);

    public Task<NamedEventGaps> ReadGapsAsync(NamedEventQuery query, CancellationToken cancellationToken) =>
        database
            .Command(
                "SELECT * FROM pipeline.internal_event_gaps($1, $2, $3, $4, $5, $6::jsonb)",
                query.Scope.Tenant,
                query.Scope.Edges[0],
                query.Scope.Edges[^1],
                query.Name,
                query.GroupBy.Union(query.Filters.Keys).Where(NamedEventQuery.IsField).ToArray(),
                query.SerializeFilters()
            )
            .SingleAsync<NamedEventGaps>(cancellationToken);
}
