using Npgsql;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>
/// Inserts a batch's ids into the ledger, the table of event ids, and finds the ids that were already there.
/// </summary>
/// <remarks>
/// Most batches have only new ids, so a plain COPY is tried first. It looks up each id once, whereas <c>ON CONFLICT</c>
/// looks it up twice and needs a temporary table. A known id makes the COPY fail and roll back to a savepoint. Batches
/// then use <c>ON CONFLICT</c> until a batch has only new ids again.
/// </remarks>
sealed class EventLedger
{
    const string CopyNew =
        "COPY event_ledger (event_id, \"offset\", logged_at, log_id, tenant, digest) FROM STDIN (FORMAT binary)";

    const string CopyAny =
        "COPY pg_temp.batch_ids (event_id, \"offset\", logged_at, log_id, tenant, digest) FROM STDIN (FORMAT binary)";

    const string InsertAny = """
        INSERT INTO event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
        SELECT event_id, "offset", logged_at, log_id, tenant, digest FROM pg_temp.batch_ids ORDER BY event_id, tenant
        ON CONFLICT DO NOTHING
        """;

    static readonly string Known = $"""
        WITH b AS ({BatchTables.Take("ids")})
        SELECT b."offset", l.digest, l.log_id, l."offset", l.logged_at FROM b JOIN event_ledger l USING (event_id, tenant)
        WHERE NOT (l.log_id = b.log_id AND l."offset" = b."offset")
        """;

    const string StoredValues = """
        SELECT e.log_id, e."offset", e.value FROM unnest($1::int[], $2::bigint[], $3::timestamptz[]) AS k (log_id, "offset", logged_at)
        JOIN unpacked_events e ON e.log_id = k.log_id AND e."offset" = k."offset" AND e.logged_at = k.logged_at
        """;

    bool _expectNew = true;

    /// <summary>Inserts the batch's new ids, and reports the known ids to <paramref name="duplicates"/>.</summary>
    public async Task EnterAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        BatchTables tables,
        Fence fence,
        Duplicates duplicates,
        CancellationToken stop
    )
    {
        if (
            duplicates.Firsts.Count == 0
            || (_expectNew && await TryEnterNewAsync(transaction, buffer, fence, duplicates.Firsts, stop))
        )
            return;
        var session = transaction.Connection!;
        tables.Note(duplicates.Firsts.Count);
        await CopyAsync(session, buffer, CopyAny, fence, duplicates.Firsts, stop);
        await using var insert = session.Command(InsertAny);
        var fresh = await insert.ExecuteNonQueryAsync(stop);
        _expectNew = fresh == duplicates.Firsts.Count;
        if (_expectNew)
        {
            await using var empty = session.Command("DELETE FROM pg_temp.batch_ids");
            await empty.ExecuteNonQueryAsync(stop);
        }
        else
            // This needs a separate statement, because the insert can't see rows that committed while it waited.
            await CompareKnownAsync(session, duplicates, stop);
        if (fresh + duplicates.KnownCount != duplicates.Firsts.Count)
            throw new FencedException(
                "an event id was removed from the ledger during the transaction; the batch will be retried"
            );
    }

    static async Task<bool> TryEnterNewAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        Fence fence,
        List<EventRow> rows,
        CancellationToken stop
    )
    {
        const string savepoint = "ledger";
        await transaction.SaveAsync(savepoint, stop);
        try
        {
            // Insert in key order, as the ON CONFLICT path does, so that writers with the same ids can't deadlock.
            await CopyAsync(transaction.Connection!, buffer, CopyNew, fence, InKeyOrder(rows), stop);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            await transaction.RollbackAsync(savepoint, stop);
            return false;
        }
    }

    static EventRow[] InKeyOrder(List<EventRow> rows)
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
        string copy,
        Fence fence,
        IReadOnlyList<EventRow> rows,
        CancellationToken stop
    )
    {
        await buffer.StartAsync(session, copy, stop);
        foreach (var row in rows)
        {
            buffer.Row(6);
            buffer.Uuid(row.EventId);
            buffer.BigInt(row.Offset);
            buffer.Time(row.LoggedAtUs);
            buffer.Int(fence.LogId);
            buffer.Text(row.Tenant);
            buffer.Bytes(row.IsErased || row.IsRedacted ? [] : row.Digest);
            await buffer.EndRowAsync(stop);
        }
        await buffer.CompleteAsync(stop);
    }

    static async Task CompareKnownAsync(NpgsqlConnection session, Duplicates duplicates, CancellationToken stop)
    {
        var byOffset = duplicates.Firsts.ToDictionary(r => r.Offset);
        await using (var known = new NpgsqlCommand(Known, session))
        await using (var reader = await known.ExecuteReaderAsync(stop))
            while (await reader.ReadAsync(stop))
                duplicates.MarkKnown(
                    byOffset[reader.GetInt64(0)],
                    new KnownEvent(
                        reader.GetFieldValue<byte[]>(1),
                        reader.GetInt32(2),
                        reader.GetInt64(3),
                        reader.GetDateTime(4)
                    )
                );

        var undecided = duplicates.Undecided().ToDictionary(k => (k.LogId, k.Offset));
        if (undecided.Count == 0)
            return;
        await using var values = new NpgsqlCommand(StoredValues, session)
        {
            Parameters =
            {
                new() { Value = undecided.Values.Select(k => k.LogId).ToArray() },
                new() { Value = undecided.Values.Select(k => k.Offset).ToArray() },
                new() { Value = undecided.Values.Select(k => k.LoggedAt).ToArray() },
            },
        };
        await using var found = await values.ExecuteReaderAsync(stop);
        while (await found.ReadAsync(stop))
            undecided[(found.GetInt32(0), found.GetInt64(1))].Value = found.GetFieldValue<byte[]>(2);
    }
}
