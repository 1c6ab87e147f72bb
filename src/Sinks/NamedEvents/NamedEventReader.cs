using System.Text.Json;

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
    double? P95,
    double? P99,
    long? DistinctCount,
    double? Share
);

/// <summary>The number in one event's field.</summary>
/// <param name="Keys">The event's values of the query's keys.</param>
sealed record NamedEventValue(DateTime OccurredAt, string?[] Keys, double Value);

/// <param name="Kind">
/// Null for the count of all events with the name, <c>hidden</c> for unreadable texts, or <c>outdated</c> for objects
/// that an earlier release stored without their fields.
/// </param>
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
sealed record NamedEventGaps(DateTime? ExpiredBefore, DateTime? ReplayNeededBefore, bool HasHiddenTexts)
{
    /// <summary>The query's keys that no event of its name, window, user and project has.</summary>
    public IReadOnlyList<string> MissingKeys { get; init; } = [];

    /// <summary>Whether an event has so many nested fields that one of the query's may not be stored.</summary>
    public bool HasCutFields { get; init; }
}

/// <summary>Calls the functions in <c>EventQueries.sql</c> and <c>EventFields.sql</c>. Queries must be valid.</summary>
sealed class NamedEventReader(NpgsqlDataSource database)
{
    /// <returns>Only the groups that have events, ordered by bucket and keys.</returns>
    public Task<List<NamedEventGroup>> ReadSeriesAsync(NamedEventQuery query, CancellationToken cancellationToken) =>
        database
            .Command(
                "SELECT * FROM pipeline.internal_event_groups($1, $2, $3, $4, $5, $6::jsonb, $7, $8, $9)",
                query.Scope.Tenant,
                query.Scope.Edges.ToArray(),
                query.Name,
                query.Value,
                query.GroupBy.ToArray(),
                query.SerializeScope(),
                NamedEventQuery.ToConditions(query.Filters),
                query.Distinct,
                NamedEventQuery.ToConditions(query.Share)
            )
            .ToListAsync<NamedEventGroup>(cancellationToken);

    /// <returns>The numbers in the query's field, oldest first.</returns>
    public IAsyncEnumerable<NamedEventValue> ReadValuesAsync(
        NamedEventQuery query,
        int limit,
        CancellationToken cancellationToken
    ) =>
        Call(
                "internal_event_values",
                query,
                new
                {
                    query.Value,
                    GroupBy = query.GroupBy.ToArray(),
                    Conditions = NamedEventQuery.ToConditions(query.Filters),
                    limit,
                }
            )
            .StreamAsync<NamedEventValue>(cancellationToken);

    /// <returns>The time of each group's newest event, in no order.</returns>
    public Task<List<(string?[] Keys, DateTime OccurredAt)>> ReadLastTimesAsync(
        NamedEventQuery query,
        int limit,
        CancellationToken cancellationToken
    ) =>
        Call(
                "internal_event_last_times",
                query,
                new
                {
                    GroupBy = query.GroupBy.ToArray(),
                    Conditions = NamedEventQuery.ToConditions(query.Filters),
                    limit,
                }
            )
            .ToListAsync<(string?[], DateTime)>(cancellationToken);

    /// <returns>The time of the oldest event of the query's name, window, user and project, if there is one.</returns>
    public Task<DateTime?> ReadFirstTimeAsync(NamedEventQuery query, CancellationToken cancellationToken) =>
        Call("internal_event_first_time", query, new { }).SingleAsync<DateTime?>(cancellationToken);

    /// <returns>
    /// Each group's times without events that are longer than <paramref name="minimum"/>, newest first. The time after
    /// a group's newest event has no end, and is always returned.
    /// </returns>
    public IAsyncEnumerable<(string?[] Keys, DateTime From, DateTime? To)> ReadPausesAsync(
        NamedEventQuery query,
        TimeSpan minimum,
        CancellationToken cancellationToken
    ) =>
        Call(
                "internal_event_pauses",
                query,
                new
                {
                    GroupBy = query.GroupBy.ToArray(),
                    Conditions = NamedEventQuery.ToConditions(query.Filters),
                    minimum,
                }
            )
            .StreamAsync<(string?[], DateTime, DateTime?)>(cancellationToken);

    /// <returns>
    /// When a field was last an array or an object, and when it last had another value. Its own filters are ignored.
    /// </returns>
    public Task<(DateTime? Array, DateTime? Plain)> ReadLastArrayAsync(
        NamedEventQuery query,
        string field,
        CancellationToken cancellationToken
    ) =>
        Call(
                "internal_event_last_array",
                query,
                new
                {
                    field,
                    Conditions = NamedEventQuery.ToConditions(query.Filters.Where(filter => filter.Key != field)),
                    Keys = query.Filters.Select(filter => filter.Key).Where(key => key != field).ToArray(),
                }
            )
            .SingleAsync<(DateTime?, DateTime?)>(cancellationToken);

    /// <summary>Whether any stored custom event has the query's name.</summary>
    public Task<bool> IsCustomAsync(NamedEventQuery query, CancellationToken cancellationToken) =>
        database
            .Command("SELECT pipeline.internal_event_is_custom($1, $2)", query.Scope.Tenant, query.Name)
            .SingleAsync<bool>(cancellationToken);

    /// <returns>Events, newest first. A page of large events has fewer than <paramref name="limit"/>.</returns>
    public async Task<NamedEventPage> ReadRowsAsync(
        NamedEventQuery query,
        int limit,
        NamedEventPosition? after,
        CancellationToken cancellationToken
    )
    {
        var rows = await Call(
                "internal_event_rows",
                query,
                new
                {
                    Conditions = NamedEventQuery.ToConditions(query.Filters),
                    limit,
                    after?.OccurredAt,
                    after?.LoggedAt,
                    after?.LogId,
                    after?.Offset,
                }
            )
            .ToListAsync<NamedEventRow>(cancellationToken);
        return rows is [.., var last, { IsExtra: true }]
            ? new(rows[..^1], new(last.OccurredAt, last.LoggedAt, last.LogId, last.Offset))
            : new(rows, Next: null);
    }

    /// <returns>The most frequent names with their most frequent fields, in that order.</returns>
    public Task<List<NamedEventField>> ReadFieldsAsync(
        NamedEventQuery query,
        int maxNames,
        int maxFields,
        CancellationToken cancellationToken
    ) =>
        Call(
                "internal_event_fields",
                query,
                new
                {
                    NamesMax = maxNames,
                    FieldsMax = maxFields,
                    Conditions = NamedEventQuery.ToConditions(query.Filters),
                }
            )
            .ToListAsync<NamedEventField>(cancellationToken);

    public async Task<NamedEventGaps> ReadGapsAsync(NamedEventQuery query, CancellationToken cancellationToken)
    {
        string[] all = query.ReadsAllKeys ? ["*"] : [];
        string[] GetKeys(Func<KeyUse, bool> include) =>
            [.. query.KeyUses.Where(include).Select(use => use.Key).Distinct()];

        string[] texts = [.. all, .. GetKeys(use => !use.NeedsNumber && NamedEventQuery.IsField(use.Key))];
        var gaps = await Call(
                "internal_event_gaps",
                query,
                new
                {
                    Keys = texts,
                    Conditions = NamedEventQuery.ToConditions(
                        query.Filters.Where(filter => !NamedEventQuery.IsField(filter.Key))
                    ),
                }
            )
            .SingleAsync<NamedEventGaps>(cancellationToken);
        // Every event has a user, a project and a type.
        string[] keys = [.. all, .. GetKeys(use => use.Key is not ("user_id" or "project_id" or "event_type"))];
        if (query.Name is null || keys.Length == 0)
            return gaps;
        var (missingKeys, outdatedBefore, hasCutFields) = await Call(
                "internal_event_key_gaps",
                query,
                new
                {
                    keys,
                    Compared = GetKeys(use => use.IsCompared),
                    ComparedWithNull = keys.Except(GetKeys(use => !use.IsNullTest)).ToArray(),
                }
            )
            .SingleAsync<KeyGaps>(cancellationToken);
        return gaps with
        {
            ReplayNeededBefore = new[] { gaps.ReplayNeededBefore, outdatedBefore }.Max(),
            MissingKeys = missingKeys,
            HasCutFields = hasCutFields ?? false,
        };
    }

    /// <summary>
    /// Passes the query's tenant, window, name and scope, and each property of <paramref name="arguments"/> by its
    /// name: <c>GroupBy</c> is <c>p_group_by</c>.
    /// </summary>
    NpgsqlCommand Call(string function, NamedEventQuery query, object arguments)
    {
        var properties = arguments.GetType().GetProperties();
        var named = properties.Select(
            (p, i) => $", p_{JsonNamingPolicy.SnakeCaseLower.ConvertName(p.Name)} => ${i + 6}"
        );
        return database.Command(
            $"SELECT * FROM pipeline.{function}(p_tenant => $1, p_from => $2, p_to => $3, p_name => $4, "
                + $"p_filters => $5::jsonb{string.Concat(named)})",
            [
                query.Scope.Tenant,
                query.Scope.Edges[0],
                query.Scope.Edges[^1],
                query.Name,
                query.SerializeScope(),
                .. properties.Select(p => p.GetValue(arguments)),
            ]
        );
    }

    sealed record KeyGaps(string[] MissingKeys, DateTime? OutdatedBefore, bool? HasCutFields);
}
