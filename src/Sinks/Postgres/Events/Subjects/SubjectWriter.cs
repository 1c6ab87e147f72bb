using Npgsql;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Brings the states of a batch's objects, or of its tasks, up to date, and adds what that changes in the counts to the
/// batch's activity. Rows that are known are locked in key order, changed here, and written back. A large batch of a
/// consumer that carries only new ones tries a plain COPY first, as the ledger does: the first known one fails it, the
/// savepoint takes it back, and batches go the careful way until a large one was all new again.
/// </summary>
/// <remarks>
/// Writers enter and lock in key order and hold nothing of the table before, so that none waits for another in a
/// circle: whoever has come as far as writing known states back waits for nobody's objects or tasks any more.
/// </remarks>
sealed class SubjectWriter<TState>(SubjectTable<TState> table)
    where TState : class
{
    /// <summary>Below, looking first costs little, and a failed COPY is an error in PostgreSQL's log.</summary>
    const int AllNewMin = 500;

    bool _expectNew = true;

    /// <returns>The statement that is left to run; null for none.</returns>
    /// <exception cref="FencedException">
    /// Another partition inserted one of a small batch's objects or tasks at this moment. The next attempt finds it.
    /// </exception>
    public async Task<Merge?> ApplyAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        List<EventRow> rows,
        ActivityBuckets buckets,
        CancellationToken stop
    )
    {
        var events = InKeyOrder(rows);
        if (events.Length == 0)
            return null;
        var states = Fold(events, []);
        var known = await EnterAsync(transaction, buffer, states, mayRetry: rows.Count >= AllNewMin, stop);
        foreach (var (key, state) in known)
            table.Credit(state, key, buckets, -1);
        if (known.Count > 0)
            states = Fold(events, known);
        foreach (var (key, state) in states)
            table.Credit(state, key, buckets, 1);
        if (known.Count == 0)
            return null;
        var changed = states.Where(s => known.ContainsKey(s.Key));
        await SubjectStatements.CopyAsync(table, transaction.Connection!, buffer, table.CopyKnown, changed, stop);
        return new Merge(new NpgsqlBatchCommand(table.Update), known.Count);
    }

    /// <summary>Locks the states that are known, and inserts the others.</summary>
    /// <param name="mayRetry">
    /// Whether a conflict repeats only this step. That takes a savepoint, which costs a transaction id, so a small batch
    /// is repeated whole instead.
    /// </param>
    /// <returns>The known states, as they are stored.</returns>
    async Task<Dictionary<SubjectKey, TState>> EnterAsync(
        NpgsqlTransaction transaction,
        CopyBuffer buffer,
        List<(SubjectKey Key, TState State)> states,
        bool mayRetry,
        CancellationToken stop
    )
    {
        const string savepoint = "subjects";
        var session = transaction.Connection!;
        if (mayRetry)
            await transaction.SaveAsync(savepoint, stop);
        for (var looksFirst = !_expectNew || states.Count < AllNewMin; ; looksFirst = true)
        {
            var known = looksFirst
                ? await SubjectStatements.ReadAsync(table, session, [.. states.Select(s => s.Key)], stop)
                : [];
            if (states.Count >= AllNewMin)
                _expectNew = known.Count == 0;
            try
            {
                var fresh = states.Where(s => !known.ContainsKey(s.Key));
                if (known.Count < states.Count)
                    await SubjectStatements.CopyAsync(table, session, buffer, table.CopyNew, fresh, stop);
                return known;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
            {
                if (!mayRetry)
                    throw new FencedException(
                        "another partition inserted the same object or task concurrently; the batch will be retried",
                        e
                    );
                // This also releases the row locks, so the next attempt takes them in key order again.
                await transaction.RollbackAsync(savepoint, stop);
            }
        }
    }

    (SubjectKey Key, EventRow Row)[] InKeyOrder(List<EventRow> rows)
    {
        var events = new List<(SubjectKey Key, EventRow Row)>();
        foreach (var row in rows)
            if (table.Concerns(row))
                events.Add((table.KeyOf(row), row));
        // The hashes apart: sixteen bytes are moved instead of all that belongs to them.
        var (hashes, places) = (new Guid[events.Count], new int[events.Count]);
        for (var i = 0; i < places.Length; i++)
            (hashes[i], places[i]) = (events[i].Key.Hash, i);
        Array.Sort(hashes, places);
        return Array.ConvertAll(places, i => events[i]);
    }

    /// <summary>One state a key, in key order: the known one, or a new one, with what the batch says of it.</summary>
    List<(SubjectKey Key, TState State)> Fold(
        (SubjectKey Key, EventRow Row)[] events,
        Dictionary<SubjectKey, TState> known
    )
    {
        var states = new List<(SubjectKey Key, TState State)>(events.Length);
        foreach (var (key, row) in events)
        {
            if (states.Count == 0 || states[^1].Key != key)
                states.Add((key, known.GetValueOrDefault(key) ?? table.New()));
            table.Add(states[^1].State, row);
        }
        return states;
    }
}

/// <summary>A statement that brings a temporary table into its table, and how many rows it must find there.</summary>
sealed record Merge(NpgsqlBatchCommand Command, int Rows);
