using NpgsqlTypes;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Converts running totals to durations. Some tools report the total time spent on an object instead of the time for
/// one change. An event's duration is the increase of that total, so the durations add up to the highest total
/// regardless of the events' order.
/// </summary>
/// <remarks>
/// A system user's total is the time that an object already had when it was imported. It isn't credited to anyone. It
/// replaces the stored total, even a higher one, because an import can reuse the id of a deleted object.
/// <para>
/// The increase is stored with the event, in <c>events.grown_us</c>, because erasures and the task follower read the
/// rows again. Such events have one Kafka key per source, so a replay sees them in the same order.
/// </para>
/// </remarks>
static class RunningTotals
{
    const string InsertMissingSql =
        "INSERT INTO running_totals (key, total_us) SELECT k, 0 FROM unnest($1::uuid[]) AS k ORDER BY k ON CONFLICT DO NOTHING";

    /// <summary>A separate statement, because the insert can't see rows that committed while it waited.</summary>
    const string LockSql = "SELECT key, total_us FROM running_totals WHERE key = ANY ($1) ORDER BY key FOR UPDATE";

    const string UpdateSql =
        "UPDATE running_totals t SET total_us = n.total_us FROM unnest($1::uuid[], $2::bigint[]) AS n (key, total_us) WHERE t.key = n.key AND t.total_us <> n.total_us";

    /// <summary>
    /// Sets the duration of each new event that has a running total. Erased events also raise the total, so that their
    /// time isn't credited to later events. Every writer locks totals in key order, after event ids and before objects
    /// and tasks.
    /// </summary>
    public static async Task ApplyAsync(
        NpgsqlConnection session,
        ResolvedEvents resolved,
        CancellationToken cancellationToken
    )
    {
        var events = resolved
            .New.Concat(resolved.Dropped)
            .Where(r => r.TotalUs is not null && !r.IsUndone)
            .OrderBy(r => r.Offset)
            .Select(r => (Row: r, Key: GetKey(r).Hash))
            .ToList();
        if (events.Count == 0)
            return;
        var totals = await LockAsync(session, [.. events.Select(e => e.Key).Distinct()], cancellationToken);
        foreach (var (row, key) in events)
        {
            var totalUs = row.TotalUs!.Value;
            var previousUs = SourceIds.IsNobody(row.UserId) ? totalUs : totals[key];
            var increaseUs = row.HasStoredIncrease ? row.IncreaseUs!.Value : Math.Max(0, totalUs - previousUs);
            totals[key] = Math.Max(previousUs, totalUs);
            row.SetIncrease(increaseUs);
        }
        await using var update = session.Command(
            UpdateSql,
            (totals.Keys.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Uuid),
            (totals.Values.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Bigint)
        );
        await update.ExecuteNonQueryAsync(cancellationToken);
    }

    public static SubjectKey GetKey(EventRow row) => new(row.Tenant, row.ProjectId, row.ObjectId!);

    static async Task<Dictionary<Guid, long>> LockAsync(
        NpgsqlConnection session,
        Guid[] keys,
        CancellationToken cancellationToken
    )
    {
        await using (var insert = session.Command(InsertMissingSql, (keys, NpgsqlDbType.Array | NpgsqlDbType.Uuid)))
            await insert.ExecuteNonQueryAsync(cancellationToken);
        var totals = new Dictionary<Guid, long>(keys.Length);
        await using var command = session.Command(LockSql, (keys, NpgsqlDbType.Array | NpgsqlDbType.Uuid));
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            totals.Add(reader.GetGuid(0), reader.GetInt64(1));
        return totals;
    }
}
