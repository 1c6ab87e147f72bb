using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Updates the states of a batch's objects or tasks, and adds the resulting changes in counts to the batch's activity.
/// Existing rows are locked, changed in memory and written back.
/// </summary>
/// <remarks>
/// A large batch first tries a plain COPY, as the ledger does. An existing key makes the COPY fail and roll back to a
/// savepoint. Batches then look up their keys first, until a large batch has only new keys again. To avoid deadlocks, a
/// writer holds no row locks in this table when it starts, and it locks and inserts rows in key order. Writing the
/// states back needs no further locks.
/// </remarks>
sealed class SubjectWriter<TState>(SubjectTable<TState> table)
    where TState : class
{
    /// <summary>
    /// Smaller batches always look up their keys first. The lookup is cheap, and it avoids a failed COPY, which
    /// PostgreSQL would log as an error.
    /// </summary>
    const int LargeBatchSize = 500;

    bool _expectOnlyNewKeys = true;

    /// <returns>The update that the caller must run, or null if no stored state is affected.</returns>
    /// <exception cref="FencedException">
    /// The batch is small, and another partition inserted one of its objects or tasks concurrently. The retry will find
    /// that row.
    /// </exception>
    public async Task<PendingUpdate?> ApplyAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        List<EventRow> rows,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    )
    {
        var events = SortByKey(rows);
        if (events.Length == 0)
            return null;
        var states = ApplyEvents(events, []);
        var existing = await LockOrInsertAsync(
            transaction,
            buffer,
            states,
            mayRetry: rows.Count >= LargeBatchSize,
            cancellationToken
        );
        foreach (var (key, state) in existing)
            table.AddCounts(state, key, buckets, -1);
        if (existing.Count > 0)
            states = ApplyEvents(events, existing);
        foreach (var (key, state) in states)
            table.AddCounts(state, key, buckets, 1);
        if (existing.Count == 0)
            return null;
        var changed = states.Where(s => existing.ContainsKey(s.Key));
        await SubjectStatements.CopyAsync(
            table,
            transaction.Connection!,
            buffer,
            table.CopyToStaging,
            changed,
            cancellationToken
        );
        return new PendingUpdate(new NpgsqlBatchCommand(table.Update), existing.Count);
    }

    /// <summary>Locks the states that exist, and inserts the others.</summary>
    /// <param name="mayRetry">
    /// Whether to retry only this step after a conflict. That needs a savepoint, which uses up a transaction id, so a
    /// small batch retries its whole transaction instead.
    /// </param>
    /// <returns>The existing states, as they are stored.</returns>
    async Task<Dictionary<SubjectKey, TState>> LockOrInsertAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        List<(SubjectKey Key, TState State)> states,
        bool mayRetry,
        CancellationToken cancellationToken
    )
    {
        const string savepoint = "subjects";
        var session = transaction.Connection!;
        if (mayRetry)
            await transaction.SaveAsync(savepoint, cancellationToken);
        for (var lookUpFirst = !_expectOnlyNewKeys || states.Count < LargeBatchSize; ; lookUpFirst = true)
        {
            var existing = lookUpFirst
                ? await SubjectStatements.ReadForUpdateAsync(
                    table,
                    session,
                    [.. states.Select(s => s.Key)],
                    cancellationToken
                )
                : [];
            if (states.Count >= LargeBatchSize)
                _expectOnlyNewKeys = existing.Count == 0;
            try
            {
                var newStates = states.Where(s => !existing.ContainsKey(s.Key));
                if (existing.Count < states.Count)
                    await SubjectStatements.CopyAsync(
                        table,
                        session,
                        buffer,
                        table.CopyNew,
                        newStates,
                        cancellationToken
                    );
                return existing;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
            {
                if (!mayRetry)
                    throw new FencedException(
                        "another partition inserted the same object or task concurrently; the batch will be retried",
                        e
                    );
                // This also releases the row locks, so the next attempt takes them in key order again.
                await transaction.RollbackAsync(savepoint, cancellationToken);
            }
        }
    }

    (SubjectKey Key, EventRow Row)[] SortByKey(List<EventRow> rows)
    {
        var events = new List<(SubjectKey Key, EventRow Row)>();
        foreach (var row in rows)
            if (table.IsAffectedBy(row))
                events.Add((table.GetKey(row), row));
        // Sort only the 16-byte hashes and their indexes, which moves less memory than sorting whole entries.
        var (hashes, indexes) = (new Guid[events.Count], new int[events.Count]);
        for (var i = 0; i < indexes.Length; i++)
            (hashes[i], indexes[i]) = (events[i].Key.Hash, i);
        Array.Sort(hashes, indexes);
        return Array.ConvertAll(indexes, i => events[i]);
    }

    /// <summary>Applies the events to existing or new states. Returns one state per key, in key order.</summary>
    List<(SubjectKey Key, TState State)> ApplyEvents(
        (SubjectKey Key, EventRow Row)[] events,
        Dictionary<SubjectKey, TState> existing
    )
    {
        var states = new List<(SubjectKey Key, TState State)>(events.Length);
        foreach (var (key, row) in events)
        {
            if (states.Count == 0 || states[^1].Key != key)
                states.Add((key, existing.GetValueOrDefault(key) ?? table.CreateState()));
            table.Add(states[^1].State, row);
        }
        return states;
    }
}

/// <summary>An UPDATE from a temporary table, and the number of rows that it must affect.</summary>
sealed record PendingUpdate(NpgsqlBatchCommand Command, int ExpectedRows);
