using System.Text.Json.Serialization;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters;

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page. Null on the last page.</param>
sealed record DeadLetterPage(IReadOnlyList<StoredDeadLetter> DeadLetters, string? NextCursor);

/// <param name="More">Whether there are more groups than the limit.</param>
sealed record DeadLetterGroups(IReadOnlyList<DeadLetterGroup> Groups, bool More)
{
    /// <summary>The number of dead letters in all groups, including the groups beyond the limit.</summary>
    public long Total { get; init; }
}

/// <summary>Dead letters with the same cause.</summary>
/// <param name="Tenants">The number of affected tenants.</param>
/// <param name="First">The earliest failure.</param>
/// <param name="Last">The latest failure.</param>
/// <param name="Example">The position of the newest dead letter.</param>
sealed record DeadLetterGroup(
    string Fingerprint,
    string Consumer,
    string Reason,
    string Kind,
    string Stage,
    long Count,
    long Tenants,
    DateTime First,
    DateTime Last,
    DeadLetterExample Example
)
{
    /// <summary>Omitted unless the request has <c>by_tenant=true</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tenant { get; init; }
}

sealed record DeadLetterExample(string Consumer, string Topic, string TopicId, int Partition, long Offset);

sealed record OpenDeadLetters(string Consumer, string Reason, long Count);

/// <summary>Reads the dead letters of all consumers.</summary>
sealed class DeadLetterReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    /// <summary>
    /// A list truncates the value, key, headers and message to this size each, to bound the response.
    /// </summary>
    public const int ListedBytesMax = 2048;

    const string NewestFirst =
        """ORDER BY failed_first DESC, consumer DESC, topic_id DESC, partition DESC, "offset" DESC""";

    /// <summary>
    /// The array starts with the time as fixed-length text, so its maximum is the newest dead letter.
    /// </summary>
    const string SelectGroups = """
        SELECT fingerprint, consumer, reason, kind, stage, count(*), count(DISTINCT tenant) AS tenants,
            min(tenant) AS tenant, (sum(count(*)) OVER ())::bigint AS total,
            min(failed_first) AS first, max(failed_last) AS last,
            max(ARRAY[to_char(failed_first AT TIME ZONE 'UTC', 'YYYYMMDDHH24MISSUS') COLLATE "C",
                topic, topic_id, partition::text, "offset"::text]) AS newest
        FROM pipeline.dead_letters
        """;

    /// <summary>Counts the open dead letters of all tenants, the most frequent first.</summary>
    public Task<List<OpenDeadLetters>> CountOpenAsync(CancellationToken cancellationToken) =>
        database
            .Command(
                """
                SELECT consumer, reason, count(*) FROM pipeline.dead_letters WHERE closed_at IS NULL
                GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2
                """
            )
            .ToListAsync<OpenDeadLetters>(cancellationToken);

    /// <summary>Lists dead letters, newest first.</summary>
    public async Task<DeadLetterPage> ListAsync(
        DeadLetterFilter filter,
        int limit,
        DeadLetterCursor? after,
        CancellationToken cancellationToken
    )
    {
        await using var command = database.CreateCommand();
        var where = await UserDeadLetters.BuildConditionsAsync(database, cipher, filter, command, cancellationToken);
        after?.AddTo(where, "<");
        command.CommandText = SelectTruncated(
            $"SELECT * FROM pipeline.dead_letters{where} {NewestFirst} LIMIT {where.Bind(limit + 1)}"
        );
        var rows = await DeadLetterRow.StreamAsync(command, cipher, cancellationToken).ToListAsync(cancellationToken);
        var (page, next) = Pager.Page(rows, limit, DeadLetterCursor.Of);
        return new DeadLetterPage([.. page.Select(DeadLetterExplainer.Explain)], next);
    }

    /// <param name="tenant">If not null, the dead letter must be known to belong to this tenant.</param>
    /// <returns>The dead letter with its complete record, or null.</returns>
    public async Task<StoredDeadLetter?> FindAsync(
        DeadLetterPosition position,
        CancellationToken cancellationToken,
        string? tenant = null
    )
    {
        await using var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        where.Compare("consumer =", position.Consumer);
        where.Compare("topic_id =", position.TopicId);
        where.Compare("partition =", position.Partition);
        where.Compare("\"offset\" =", position.Offset);
        where.Compare("tenant =", tenant);
        if (tenant is not null)
            where.And(DeadLetterFilter.HasKnownTenant);
        command.CommandText = $"SELECT {DeadLetterRow.Columns} FROM pipeline.dead_letters{where}";
        return await DeadLetterRow
            .StreamAsync(command, cipher, cancellationToken)
            .Select(DeadLetterExplainer.Explain)
            .SingleOrDefaultAsync(cancellationToken);
    }

    /// <summary>Lists groups, largest first.</summary>
    public async Task<DeadLetterGroups> GroupAsync(
        DeadLetterFilter filter,
        int limit,
        CancellationToken cancellationToken,
        bool byTenant = false
    )
    {
        await using var command = database.CreateCommand();
        var where = await UserDeadLetters.BuildConditionsAsync(database, cipher, filter, command, cancellationToken);
        command.CommandText = $"""
            {SelectGroups}{where} GROUP BY fingerprint, consumer, reason, kind, stage{(
                byTenant ? ", dead_letters.tenant" : ""
            )}
            ORDER BY count(*) DESC, max(failed_last) DESC, 1, 2, 3, 4, 5, min(tenant) LIMIT {where.Bind(limit + 1)}
            """;
        var rows = await command.ToListAsync<GroupRow>(cancellationToken);
        return new DeadLetterGroups([.. rows.Take(limit).Select(row => row.ToGroup(byTenant))], rows.Count > limit)
        {
            Total = rows.FirstOrDefault()?.Total ?? 0,
        };
    }

    /// <summary>
    /// PostgreSQL truncates, because a page of the largest records would transfer half a gigabyte. It does so after it
    /// selects the page, which may require sorting a whole batch that failed at the same time. Encrypted bytes can't be
    /// truncated, so they are returned whole or not at all.
    /// </summary>
    static string SelectTruncated(string page)
    {
        const int max = ListedBytesMax;
        static string Truncated(string column) =>
            $"CASE WHEN sealed_by IS NULL THEN substr({column}, 1, {max}) "
            + $"WHEN octet_length({column}) <= {max} + extra THEN {column} END AS {column}";
        return $$"""
            SELECT {{DeadLetterRow.MetadataColumns}}, left(message, {{max}}) AS message,
                {{Truncated("key")}}, {{Truncated("value")}},
                CASE WHEN h.bytes <= {{max}} THEN header_names ELSE '{}' END AS header_names,
                CASE WHEN h.bytes <= {{max}} THEN header_values ELSE '{}' END AS header_values,
                octet_length(value) > {{max}} + extra OR octet_length(key) > {{max}} + extra
                    OR h.bytes > {{max}} OR length(message) > {{max}} AS truncated
            FROM (SELECT *, {{DeadLetterCipher.OverheadBytesSql}} AS extra FROM ({{page}}) page) d, LATERAL (
                SELECT octet_length(array_to_string(header_names, '')) + coalesce(sum(octet_length(v)), 0) AS bytes
                FROM unnest(header_values) v) h
            {{NewestFirst}}
            """;
    }

    sealed record GroupRow(
        string Fingerprint,
        string Consumer,
        string Reason,
        string Kind,
        string Stage,
        long Count,
        long Tenants,
        DateTime First,
        DateTime Last,
        string Tenant,
        long Total,
        string[] Newest
    )
    {
        public DeadLetterGroup ToGroup(bool byTenant) =>
            new(Fingerprint, Consumer, Reason, Kind, Stage, Count, Tenants, First, Last, Example())
            {
                Tenant = byTenant ? Tenant : null,
            };

        DeadLetterExample Example() =>
            new(
                Consumer,
                Newest[1],
                Newest[2],
                int.Parse(Newest[3], CultureInfo.InvariantCulture),
                long.Parse(Newest[4], CultureInfo.InvariantCulture)
            );
    }
}
