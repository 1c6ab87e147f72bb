using Npgsql;
using NpgsqlTypes;
using Pipeline.Contracts.Ids;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Converts running totals to durations. Some tools report the total time spent on an object instead of the time for
/// one change. An event's duration is the increase of that total, so in any order the durations add up to the highest
/// total.
/// </summary>
/// <remarks>
/// A system user's total is the time that an object already had when it was imported. It isn't credited to anyone. It
/// replaces the stored total, even a higher one, because an import can reuse the id of a deleted object.
/// </remarks>
static class RunningTotals
{
    const string Enter =
        "INSERT INTO running_totals (key, total_us) SELECT k, 0 FROM unnest($1::uuid[]) AS k ORDER BY k ON CONFLICT DO NOTHING";

    /// <summary>A separate statement, because the insert can't see rows that committed while it waited.</summary>
    const string Lock = "SELECT key, total_us FROM running_totals WHERE key = ANY ($1) ORDER BY key FOR UPDATE";

    const string Update =
        "UPDATE running_totals t SET total_us = n.total_us FROM unnest($1::uuid[], $2::bigint[]) AS n (key, total_us) WHERE t.key = n.key AND t.total_us <> n.total_us";

    /// <summary>
    /// Sets the duration of each new event that has a running total. Erased events also raise the total, so that their
    /// time isn't credited to later events. Every writer locks totals in key order, after event ids and before objects
    /// and tasks.
    /// </summary>
    public static async Task GrowAsync(NpgsqlConnection session, ResolvedEvents resolved, CancellationToken stop)
    {
        var events = resolved
            .New.Concat(resolved.Dropped)
            .Where(r => r.TotalUs is not null && !r.IsUndone)
            .OrderBy(r => r.Offset)
            .Select(r => (Row: r, Key: KeyOf(r).Hash))
            .ToList();
        if (events.Count == 0)
            return;
        var totals = await LockAsync(session, [.. events.Select(e => e.Key).Distinct()], stop);
        foreach (var (row, key) in events)
        {
            var totalUs = row.TotalUs!.Value;
            var beforeUs = SourceIds.IsNobody(row.UserId) ? totalUs : totals[key];
            var grownUs = row.IsGrown ? row.GrownUs!.Value : Math.Max(0, totalUs - beforeUs);
            totals[key] = Math.Max(beforeUs, totalUs);
            row.Grow(grownUs);
        }
        await using var update = session.Command(
            Update,
            (totals.Keys.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Uuid),
            (totals.Values.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Bigint)
        );
        await update.ExecuteNonQueryAsync(stop);
    }

    public static SubjectKey KeyOf(EventRow row) => new(row.Tenant, row.ProjectId, row.ObjectId!);

    static async Task<Dictionary<Guid, long>> LockAsync(NpgsqlConnection session, Guid[] keys, CancellationToken stop)
    {
        await using (var enter = session.Command(Enter, (keys, NpgsqlDbType.Array | NpgsqlDbType.Uuid)))
            await enter.ExecuteNonQueryAsync(stop);
        var totals = new Dictionary<Guid, long>(keys.Length);
        await using var command = session.Command(Lock, (keys, NpgsqlDbType.Array | NpgsqlDbType.Uuid));
        await using var reader = await command.ExecuteReaderAsync(stop);
        while (await reader.ReadAsync(stop))
            totals.Add(reader.GetGuid(0), reader.GetInt64(1));
        return totals;
    }
}
