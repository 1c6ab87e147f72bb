using Npgsql;
using NpgsqlTypes;
using Pipeline.Contracts.Ids;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Some tools tell how long an object has taken since it was begun, and not how long this change took. What that grew by
/// is the event's duration. In whichever order the events come, what counts adds up to the greatest total.
/// A system user's total is the time that an imported object brought along. It counts for nobody and replaces the stored
/// total, even a higher one, because an import can reuse the id of a deleted object.
/// </summary>
static class RunningTotals
{
    const string Enter =
        "INSERT INTO running_totals (key, total_us) SELECT k, 0 FROM unnest($1::uuid[]) AS k ORDER BY k ON CONFLICT DO NOTHING";

    /// <summary>A statement later: only now is the row visible that the insert waited for.</summary>
    const string Lock = "SELECT key, total_us FROM running_totals WHERE key = ANY ($1) ORDER BY key FOR UPDATE";

    const string Update =
        "UPDATE running_totals t SET total_us = n.total_us FROM unnest($1::uuid[], $2::bigint[]) AS n (key, total_us) WHERE t.key = n.key AND t.total_us <> n.total_us";

    /// <summary>
    /// Gives each new event with a total its duration. What a tombstone covers counts for nobody, and later events begin
    /// behind it. Totals are locked in key order, after the ids and before objects and tasks, by every writer.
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
