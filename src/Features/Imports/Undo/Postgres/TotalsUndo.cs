using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// Recomputes <see cref="RunningTotals"/> without the removed events. If an object's totals were 60 and 90 seconds and
/// the first is taken back, the second now counts 90 seconds instead of 30.
/// </summary>
static class TotalsUndo
{
    /// <summary>
    /// Stores the new totals. A replay may have copied the live revision's old total, so other revisions are capped at
    /// the live revision's new total.
    /// </summary>
    const string UpdateTotals = """
        UPDATE running_totals t SET total_us = least(n.total_us,
            (SELECT total_us FROM {0}.running_totals WHERE key = n.key AND current_schema() <> '{0}'))
        FROM unnest($1::uuid[], $2::bigint[]) AS n (key, total_us) WHERE t.key = n.key
        """;

    const string UpdateEvents = """
        UPDATE events e SET grown_us = k.grown_us, begun_at = CASE WHEN e.begun_at IS NOT NULL THEN k.begun_at END
        FROM unnest($1::int[], $2::bigint[], $3::timestamptz[], $4::bigint[], $5::timestamptz[])
            AS k (log_id, "offset", logged_at, grown_us, begun_at)
        WHERE e.log_id = k.log_id AND e."offset" = k."offset" AND e.logged_at = k.logged_at
        """;

    /// <returns>The remaining events whose duration changes. Pass them to <see cref="RegrowAsync"/>.</returns>
    public static async Task<Dictionary<StoredEvent, long>> ResetAsync(
        NpgsqlConnection session,
        UndoScan scan,
        string live,
        CancellationToken cancellationToken
    )
    {
        var removed = scan.Removed.Where(e => e.Row.TotalUs is not null).ToHashSet();
        Guid[] keys = [.. removed.Select(KeyOf).Distinct()];
        // All events with running totals from one source have the same Kafka key, so this is the order in which they
        // were stored.
        var histories = removed
            .Concat(scan.Kept.Where(e => e.Row.TotalUs is not null))
            .OrderBy(e => (e.Row.LoggedAtUs, e.LogId, e.Row.Offset))
            .ToLookup(KeyOf);
        var stored = await session
            .Command("SELECT key, total_us FROM running_totals WHERE key = ANY ($1)", keys)
            .ToListAsync<(Guid Key, long Us)>(cancellationToken);
        Dictionary<StoredEvent, long> regrown = [];
        long[] totals = [.. stored.Select(total => Recompute(histories[total.Key], total.Us, removed, regrown))];
        await session
            .Command(
                Operations.Replays.RevisionSql.In(UpdateTotals, live),
                stored.Select(total => total.Key).ToArray(),
                totals
            )
            .RunAsync(cancellationToken);
        return regrown;
    }

    /// <summary>Gives the events their new durations, in memory and in their rows.</summary>
    public static Task RegrowAsync(
        NpgsqlConnection session,
        Dictionary<StoredEvent, long> regrown,
        StoredCountingRules rules,
        CancellationToken cancellationToken
    )
    {
        foreach (var (stored, us) in regrown)
            stored.Row.SetIncrease(us);
        return session
            .Command(
                UpdateEvents,
                regrown.Keys.Select(e => e.LogId).ToArray(),
                regrown.Keys.Select(e => e.Row.Offset).ToArray(),
                regrown.Keys.Select(e => UnixTime.FromUs(e.Row.LoggedAtUs)).ToArray(),
                regrown.Values.ToArray(),
                regrown.Keys.Select(e => UnixTime.FromUs(rules.GetRules(e).GetStartUs(e.Row))).ToArray()
            )
            .RunAsync(cancellationToken);
    }

    /// <summary>
    /// Goes through one object's events, and tracks its total both with and without the removed ones. If the total was
    /// higher than the stored events account for, an erased or expired event raised it. That time isn't credited to a
    /// remaining event.
    /// </summary>
    /// <returns>The new total.</returns>
    static long Recompute(
        IEnumerable<StoredEvent> history,
        long storedUs,
        HashSet<StoredEvent> removed,
        Dictionary<StoredEvent, long> regrown
    )
    {
        var (withUs, withoutUs) = (0L, 0L);
        foreach (var stored in history)
        {
            var (totalUs, grownUs) = (stored.Row.TotalUs!.Value, stored.Row.IncreaseUs ?? 0);
            if (SourceIds.IsNobody(stored.Row.UserId))
            {
                (withUs, withoutUs) = (totalUs, removed.Contains(stored) ? withoutUs : totalUs);
                continue;
            }
            if (totalUs - grownUs > withUs)
                withoutUs = Math.Max(withoutUs, totalUs - grownUs);
            withUs = Math.Max(withUs, totalUs);
            if (removed.Contains(stored))
                continue;
            if (Math.Max(0, totalUs - withoutUs) is var us && us != grownUs)
                regrown[stored] = us;
            withoutUs = Math.Max(withoutUs, totalUs);
        }
        return storedUs > withUs ? Math.Max(withoutUs, storedUs) : withoutUs;
    }

    static Guid KeyOf(StoredEvent stored) => RunningTotals.GetKey(stored.Row).Hash;
}
