using Pipeline.Sinks.Postgres.Events.Rows;

namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>Inserts a batch's ids into the ledger (the table of event ids), and finds the known ids.</summary>
/// <remarks>
/// Most batches have only new ids, so a large one tries a plain COPY first. It looks up each id once, whereas
/// <c>ON CONFLICT</c> looks it up twice. A known id makes the COPY fail and roll back to a savepoint. Batches then use
/// <c>ON CONFLICT</c> until a batch has only new ids again.
/// <para>
/// The ledger's key is <c>(event_id, tenant)</c>, in that order, because the id alone decides nearly every comparison.
/// It is one table with one B-tree: with 10 million random ids, an 8-byte hash as the key is no faster, and a second
/// table for recent ids is slower. Time-ordered ids (UUID version 7), which the tracker and the .NET client send, stay
/// cheap as the ledger grows.
/// </para>
/// </remarks>
sealed class EventLedger
{
    static readonly RowLayout Layout = new(
        "event_ledger",
        "event_id uuid, \"offset\" bigint, logged_at timestamptz, log_id integer, tenant text, digest bytea"
    );

    static readonly string SelectKnownSql = $"""
        SELECT b.log_id, b."offset", l.digest, l.log_id, l."offset", l.logged_at FROM ({Layout.SelectSql}) AS b,
            LATERAL (SELECT * FROM event_ledger WHERE event_id = b.event_id AND tenant = b.tenant OFFSET 0) AS l
        WHERE NOT (l.log_id = b.log_id AND l."offset" = b."offset")
        """;

    const string SelectStoredValuesSql = """
        SELECT e.log_id, e."offset", e.value FROM unnest($1::int[], $2::bigint[], $3::timestamptz[]) AS k (log_id, "offset", logged_at)
        JOIN unpacked_events e ON e.log_id = k.log_id AND e."offset" = k."offset" AND e.logged_at = k.logged_at
        """;

    bool _expectOnlyNewIds = true;

    /// <summary>Inserts the batch's new ids, and reports the known ids to <paramref name="duplicates"/>.</summary>
    public async Task InsertAsync(
        BatchStatements statements,
        DuplicateDetector duplicates,
        CancellationToken cancellationToken
    )
    {
        // Insert in key order, so that writers with the same ids can't deadlock.
        var rows = SortByKey(duplicates.FirstOccurrences);
        var triesCopy = _expectOnlyNewIds && rows.Length >= BatchStatements.MinRowsToCopy;
        if (rows.Length == 0 || (triesCopy && await TryCopyNewIdsAsync(statements, rows, cancellationToken)))
            return;
        var insert = statements.Buffer.ToCommand(Layout.InsertNewSql, Layout, rows, Write);
        statements.Add(insert);
        await statements.SendAsync(cancellationToken);
        _expectOnlyNewIds = insert.RecordsAffected == rows.Length;
        if (!_expectOnlyNewIds)
            // This needs a separate statement, because the insert can't see rows that committed while it waited.
            await LoadKnownEventsAsync(statements, duplicates, cancellationToken);
        if (insert.RecordsAffected + duplicates.KnownCount != rows.Length)
            throw new FencedException(
                "an event id was removed from the ledger during the transaction; the batch will be retried"
            );
    }

    static async Task<bool> TryCopyNewIdsAsync(
        BatchStatements statements,
        EventRow[] rows,
        CancellationToken cancellationToken
    )
    {
        const string savepoint = "ledger";
        await statements.Transaction.SaveAsync(savepoint, cancellationToken);
        try
        {
            await statements.Buffer.CopyAsync(statements.Session, Layout, rows, Write, cancellationToken);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            await statements.Transaction.RollbackAsync(savepoint, cancellationToken);
            return false;
        }
    }

    static EventRow[] SortByKey(List<EventRow> rows)
    {
        // Sort by a separate array of ids, so that comparisons don't have to dereference the rows.
        var (ids, ordered) = (new Guid[rows.Count], rows.ToArray());
        for (var i = 0; i < ids.Length; i++)
            ids[i] = ordered[i].EventId;
        Array.Sort(ids, ordered);
        for (int first = 0, next; first < ids.Length; first = next)
        {
            for (next = first + 1; next < ids.Length && ids[next] == ids[first]; )
                next++;
            if (next - first > 1)
                ordered.AsSpan(first, next - first).Sort((a, b) => string.CompareOrdinal(a.Tenant, b.Tenant));
        }
        return ordered;
    }

    static void Write(RowBuffer buffer, EventRow row)
    {
        buffer.WriteUuid(row.EventId);
        buffer.WriteBigInt(row.Offset);
        buffer.WriteTimestamp(row.LoggedAtUs);
        buffer.WriteInt(row.LogId);
        buffer.WriteText(row.Tenant);
        buffer.WriteBytes(
            row.IsErased ? []
            : row.IsRepaired ? RepairMarkers.Changed
            : row.IsRedacted ? []
            : row.Digest
        );
    }

    static async Task LoadKnownEventsAsync(
        BatchStatements statements,
        DuplicateDetector duplicates,
        CancellationToken cancellationToken
    )
    {
        var byPosition = duplicates.FirstOccurrences.ToDictionary(r => (r.LogId, r.Offset));
        statements.Add(statements.Buffer.ToCommand(SelectKnownSql, Layout, duplicates.FirstOccurrences, Write), row =>
            duplicates.MarkKnown(
                byPosition[(row.GetInt32(0), row.GetInt64(1))],
                new KnownEvent(row.GetFieldValue<byte[]>(2), row.GetInt32(3), row.GetInt64(4), row.GetDateTime(5))
            )
        );
        await statements.SendAsync(cancellationToken);

        var mismatches = duplicates.GetDigestMismatches().ToDictionary(k => (k.LogId, k.Offset));
        if (mismatches.Count == 0)
            return;
        await using var selectValues = new NpgsqlCommand(SelectStoredValuesSql, statements.Session)
        {
            Parameters =
            {
                new() { Value = mismatches.Values.Select(k => k.LogId).ToArray() },
                new() { Value = mismatches.Values.Select(k => k.Offset).ToArray() },
                new() { Value = mismatches.Values.Select(k => k.LoggedAt).ToArray() },
            },
        };
        await using var valueReader = await selectValues.ExecuteReaderAsync(cancellationToken);
        while (await valueReader.ReadAsync(cancellationToken))
            mismatches[(valueReader.GetInt32(0), valueReader.GetInt64(1))].Value = valueReader.GetFieldValue<byte[]>(2);
    }
}
