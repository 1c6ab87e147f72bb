using System.Data;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Tail;

/// <param name="IsTenantBound">Whether to hide the dead letters whose tenant could not be read.</param>
/// <param name="UserIds">All ids of one person. Like the other filters, null matches everything.</param>
sealed record TailFilter(
    string Tenant,
    bool IsTenantBound = false,
    string[]? UserIds = null,
    string? ProjectId = null,
    EventType? Type = null,
    string? Name = null
)
{
    public bool Matches(TailEntry entry) =>
        (UserIds is null || (entry.UserId is { } user && UserIds.Contains(user)))
        && (ProjectId is null || ProjectId == entry.ProjectId)
        && (Type is not { } type || type.Name() == entry.EventType)
        && (Name is null || Name == entry.Name);

    /// <summary>The types whose events may spell the name differently, such as added for create.</summary>
    public int[] TypesWithAliases =>
        [
            .. EventWords.Annotation.Names.Contains(Name) ? [(int)EventType.Annotation] : (int[])[],
            .. EventWords.Task.Names.Contains(Name) ? [(int)EventType.TaskStatus] : (int[])[],
        ];
}

/// <summary>
/// Reads the events and dead letters after a cursor. A batch commits its rows together with the partition's next
/// offset, so no row can appear later below an offset that was read.
/// </summary>
sealed class TailReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    public const int EntriesMax = 500;

    const int BytesMax = 16 * 1024 * 1024;

    /// <summary>A new week's table has no statistics yet, and must not be scanned because it seems small.</summary>
    const string UseLiveRevision = """
        SELECT set_config('search_path', quote_ident(revision), true), set_config('enable_seqscan', 'off', true)
        FROM control.live
        """;

    const string SelectPartitions = """
        SELECT log_id, left(encode(sha256(convert_to(topic_id, 'UTF8')), 'hex'), 8) AS topic, partition,
            first_offset AS "from", next_offset AS "to"
        FROM offsets WHERE consumer = 'events-postgres' AND next_offset > first_offset
        """;

    const string AtPositions = """unnest($1::int[], $2::bigint[]) p (log_id, "offset") JOIN offsets o USING (log_id)""";

    /// <summary>LIMIT keeps these from becoming joins that read a whole index.</summary>
    const string SelectEvents = $"""
        SELECT {TailEntries.EventColumns} FROM {AtPositions},
            LATERAL (SELECT * FROM unpacked_events WHERE log_id = p.log_id AND "offset" = p."offset" LIMIT 1) e
        """;

    /// <inheritdoc cref="SelectEvents"/>
    const string SelectDeadLetters = $"""
        SELECT o.log_id, d.* FROM {AtPositions}, LATERAL (SELECT {DeadLetterRow.Columns} FROM dead_letters
            WHERE (consumer, topic_id, partition, "offset") = (o.consumer, o.topic_id, o.partition, p."offset") LIMIT 1) d
        """;

    /// <summary>
    /// Rules out most events of other names than $9 without parsing them. A backslash may start an escape in the name,
    /// and packing doubles percent signs.
    /// </summary>
    const string MayHaveName = """
        ($9 = '' OR event_type = ANY ($10) OR coalesce(
            strpos(packed, replace($9, '%', '%%')) + strpos(packed, chr(92)),
            position(convert_to($9, 'UTF8') IN value) + position(decode('5c', 'hex') IN value)) > 0)
        """;

    /// <summary>How many of the newest offsets a request searches, in all partitions together.</summary>
    internal long OffsetsMax { get; init; } = 50_000;

    /// <param name="last">The number of recent entries to return if there is no cursor.</param>
    public async Task<TailPage> ReadAsync(
        TailFilter filter,
        TailCursor? cursor,
        int last,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        await session.Command(UseLiveRevision).RunAsync(cancellationToken);

        var offsets = cursor?.Offsets.ToDictionary() ?? [];
        var unread = (await session.Command(SelectPartitions).ToListAsync<OffsetRange>(cancellationToken))
            .Select(p => p with { From = offsets.GetValueOrDefault((p.Topic, p.Partition), p.From) })
            .Where(p => p.Length > 0)
            .ToList();
        var ranges = KeepNewest(unread).ToList();
        var found =
            ranges.Count == 0 ? [] : await FindAsync(session, filter, ranges, cursor is null, cancellationToken);
        // At the start, dead letters that the filter will reject must not displace the events that it matches.
        List<Position> page = cursor is null
            ? [.. found.Intersect(found.GroupBy(p => p.IsDeadLetter).SelectMany(TakePage))]
            : TakePage(found);
        // Dead letters have no columns for the filters, and no record has one for its name, so filter again.
        var entries = (page.Count == 0 ? [] : await LoadAsync(session, page, cancellationToken)).Where(filter.Matches);

        var remaining = (cursor is null ? [] : found.Skip(page.Count)).ToLookup(p => p.LogId, p => p.Offset);
        foreach (var range in ranges)
            offsets[(range.Topic, range.Partition)] = remaining[range.LogId].FirstOrDefault(range.To);
        return new TailPage(
            [.. cursor is null ? entries.Take(last).Reverse() : entries],
            new Cursor<TailCursor>(new(offsets)).ToString(),
            More: remaining.Count > 0,
            Skipped: cursor is not null && unread.Sum(p => p.Length) > OffsetsMax
        );
    }

    static List<Position> TakePage(IEnumerable<Position> positions)
    {
        long bytes = 0;
        return [.. positions.Take(EntriesMax).TakeWhile((p, i) => (bytes += p.Bytes) <= BytesMax || i == 0)];
    }

    /// <summary>Shares <see cref="OffsetsMax"/> equally. What a short range doesn't need goes to the others.</summary>
    IEnumerable<OffsetRange> KeepNewest(List<OffsetRange> ranges)
    {
        var budget = OffsetsMax;
        foreach (var (index, range) in ranges.OrderBy(r => r.Length).Index())
        {
            var length = Math.Min(range.Length, budget / (ranges.Count - index));
            budget -= length;
            yield return range with
            {
                From = range.To - length,
            };
        }
    }

    /// <summary>
    /// Finds one position more than a page holds in each range, to know where the next page starts. The running maximum
    /// orders them by time, but keeps each partition in offset order even if a clock went back.
    /// </summary>
    static Task<List<Position>> FindAsync(
        NpgsqlConnection session,
        TailFilter filter,
        List<OffsetRange> ranges,
        bool newestFirst,
        CancellationToken cancellationToken
    )
    {
        var order = newestFirst ? "DESC" : "ASC";
        var inRange =
            $"""tenant = $4 AND "offset" >= r.low AND "offset" < r.high ORDER BY 1 {order} LIMIT {EntriesMax + 1}""";
        var sql = $"""
            SELECT log_id, f."offset", f.is_dead_letter, f.bytes
            FROM unnest($1::int[], $2::bigint[], $3::bigint[]) r (log_id, low, high) JOIN offsets o USING (log_id), LATERAL (
                (SELECT "offset", logged_at, false AS is_dead_letter,
                    coalesce(octet_length(value), octet_length(packed)) AS bytes FROM events
                WHERE log_id = r.log_id AND (cardinality($5) = 0 OR user_id = ANY ($5))
                    AND $6 IN ('', project_id) AND $7 IN (0, event_type) AND {MayHaveName} AND {inRange})
                UNION ALL
                (SELECT "offset", logged_at, true, {DeadLetterRow.SizeSql} FROM dead_letters
                WHERE (consumer, topic_id, partition) = (o.consumer, o.topic_id, o.partition)
                    AND (NOT $8 OR {DeadLetterFilter.HasKnownTenant}) AND {inRange})) f
            ORDER BY max(f.logged_at) OVER (PARTITION BY log_id ORDER BY f."offset") {order}, 1 {order}, 2 {order}
            """;
        return session
            .Command(
                sql,
                ranges.ConvertAll(r => r.LogId),
                ranges.ConvertAll(r => r.From),
                ranges.ConvertAll(r => r.To),
                filter.Tenant,
                filter.UserIds ?? [],
                filter.ProjectId ?? "",
                (int)(filter.Type ?? EventType.None),
                filter.IsTenantBound,
                filter.Name ?? "",
                filter.TypesWithAliases
            )
            .ToListAsync<Position>(cancellationToken);
    }

    async Task<List<TailEntry>> LoadAsync(
        NpgsqlConnection session,
        List<Position> page,
        CancellationToken cancellationToken
    )
    {
        var rules = await StoredCountingRules.ReadAsync(session, cancellationToken);
        var entries = new Dictionary<(int LogId, long Offset), TailEntry>();
        await AddAsync(SelectEvents, false, row => TailEntries.FromEvent(row, rules));
        await AddAsync(SelectDeadLetters, true, row => TailEntries.FromDeadLetter(DeadLetterRow.Read(row, cipher)));
        return page.ConvertAll(p => entries[(p.LogId, p.Offset)]);

        async Task AddAsync(string sql, bool isDeadLetter, Func<NpgsqlDataReader, TailEntry> read)
        {
            var wanted = page.FindAll(p => p.IsDeadLetter == isDeadLetter);
            await using var command = session.Command(
                sql,
                wanted.ConvertAll(p => p.LogId),
                wanted.ConvertAll(p => p.Offset)
            );
            await using var rows = await command.ExecuteReaderAsync(cancellationToken);
            while (await rows.ReadAsync(cancellationToken))
            {
                var entry = read(rows);
                entries[(rows.GetInt32(0), entry.Offset)] = entry;
            }
        }
    }

    sealed record OffsetRange(int LogId, string Topic, int Partition, long From, long To)
    {
        public long Length => To - From;
    }

    sealed record Position(int LogId, long Offset, bool IsDeadLetter, int Bytes);
}
