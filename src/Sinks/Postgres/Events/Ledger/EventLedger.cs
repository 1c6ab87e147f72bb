using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>Inserts a batch's ids into the ledger (the table of event ids), and finds the known ids.</summary>
/// <remarks>
/// Most batches have only new ids, so a plain COPY is tried first. It looks up each id once, whereas <c>ON CONFLICT</c>
/// looks it up twice and needs a temporary table. A known id makes the COPY fail and roll back to a savepoint. Batches
/// then use <c>ON CONFLICT</c> until a batch has only new ids again.
/// <para>
/// The ledger's key is <c>(event_id, tenant)</c>, in that order, because the id alone decides nearly every comparison.
/// It is one table with one B-tree: with 10 million random ids, an 8-byte hash as the key is no faster, and a second
/// table for recent ids is slower. Time-ordered ids (UUID version 7), which the tracker and the .NET client send, stay
/// cheap as the ledger grows.
/// </para>
/// </remarks>
sealed class EventLedger
{
    const string CopyNewSql =
        "COPY event_ledger (event_id, \"offset\", logged_at, log_id, tenant, digest) FROM STDIN (FORMAT binary)";

    const string CopyToStagingSql =
        "COPY pg_temp.batch_ids (event_id, \"offset\", logged_at, log_id, tenant, digest) FROM STDIN (FORMAT binary)";

    const string InsertStagedSql = """
        INSERT INTO event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
        SELECT event_id, "offset", logged_at, log_id, tenant, digest FROM pg_temp.batch_ids ORDER BY event_id, tenant
        ON CONFLICT DO NOTHING
        """;

    static readonly string SelectKnownSql = $"""
        WITH b AS ({BatchTables.DrainSql("ids")})
        SELECT b."offset", l.digest, l.log_id, l."offset", l.logged_at
        FROM b, LATERAL (SELECT * FROM event_ledger WHERE event_id = b.event_id AND tenant = b.tenant OFFSET 0) AS l
        WHERE NOT (l.log_id = b.log_id AND l."offset" = b."offset")
        """;

    const string SelectStoredValuesSql = """
        SELECT e.log_id, e."offset", e.value FROM unnest($1::int[], $2::bigint[], $3::timestamptz[]) AS k (log_id, "offset", logged_at)
        JOIN unpacked_events e ON e.log_id = k.log_id AND e."offset" = k."offset" AND e.logged_at = k.logged_at
        """;

    bool _expectOnlyNewIds = true;

    /// <summary>Inserts the batch's new ids, and reports the known ids to <paramref name="duplicates"/>.</summary>
    public async Task InsertAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        BatchTables tables,
        Fence fence,
        DuplicateDetector duplicates,
        CancellationToken cancellationToken
    )
    {
        if (
            duplicates.FirstOccurrences.Count == 0
            || (
                _expectOnlyNewIds
                && await TryCopyNewIdsAsync(transaction, buffer, fence, duplicates.FirstOccurrences, cancellationToken)
            )
        )
            return;
        var session = transaction.Connection!;
        tables.CountStagedRows(duplicates.FirstOccurrences.Count);
        await CopyAsync(session, buffer, CopyToStagingSql, fence, duplicates.FirstOccurrences, cancellationToken);
        await using var insert = session.Command(InsertStagedSql);
        var insertedCount = await insert.ExecuteNonQueryAsync(cancellationToken);
        _expectOnlyNewIds = insertedCount == duplicates.FirstOccurrences.Count;
        if (_expectOnlyNewIds)
        {
            await using var clearStaging = session.Command("DELETE FROM pg_temp.batch_ids");
            await clearStaging.ExecuteNonQueryAsync(cancellationToken);
        }
        else
            // This needs a separate statement, because the insert can't see rows that committed while it waited.
            await LoadKnownEventsAsync(session, duplicates, cancellationToken);
        if (insertedCount + duplicates.KnownCount != duplicates.FirstOccurrences.Count)
            throw new FencedException(
                "an event id was removed from the ledger during the transaction; the batch will be retried"
            );
    }

    static async Task<bool> TryCopyNewIdsAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        Fence fence,
        List<EventRow> rows,
        CancellationToken cancellationToken
    )
    {
        const string savepoint = "ledger";
        await transaction.SaveAsync(savepoint, cancellationToken);
        try
        {
            // Insert in key order, as the ON CONFLICT path does, so that writers with the same ids can't deadlock.
            await CopyAsync(transaction.Connection!, buffer, CopyNewSql, fence, SortByKey(rows), cancellationToken);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            await transaction.RollbackAsync(savepoint, cancellationToken);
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

    static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        string copySql,
        Fence fence,
        IReadOnlyList<EventRow> rows,
        CancellationToken cancellationToken
    )
    {
        await buffer.StartAsync(session, copySql, cancellationToken);
        foreach (var row in rows)
        {
            buffer.BeginRow(6);
            buffer.WriteUuid(row.EventId);
            buffer.WriteBigInt(row.Offset);
            buffer.WriteTimestamp(row.LoggedAtUs);
            buffer.WriteInt(fence.LogId);
            buffer.WriteText(row.Tenant);
            buffer.WriteBytes(row.IsErased || row.IsRedacted ? [] : row.Digest);
            await buffer.EndRowAsync(cancellationToken);
        }
        await buffer.CompleteAsync(cancellationToken);
    }

    static async Task LoadKnownEventsAsync(
        NpgsqlConnection session,
        DuplicateDetector duplicates,
        CancellationToken cancellationToken
    )
    {
        var byOffset = duplicates.FirstOccurrences.ToDictionary(r => r.Offset);
        await using (var selectKnown = new NpgsqlCommand(SelectKnownSql, session))
        await using (var reader = await selectKnown.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
                duplicates.MarkKnown(
                    byOffset[reader.GetInt64(0)],
                    new KnownEvent(
                        reader.GetFieldValue<byte[]>(1),
                        reader.GetInt32(2),
                        reader.GetInt64(3),
                        reader.GetDateTime(4)
                    )
                );

        var mismatches = duplicates.GetDigestMismatches().ToDictionary(k => (k.LogId, k.Offset));
        if (mismatches.Count == 0)
            return;
        await using var selectValues = new NpgsqlCommand(SelectStoredValuesSql, session)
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
