using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Redaction;

/// <summary>
/// The counting rules that were in effect when each event was stored. An erasure recomputes aggregates with the same
/// rules, so that the remaining events count as before.
/// </summary>
/// <param name="changes">The rule changes of all partitions, newest first. The list is short.</param>
sealed class StoredCountingRules(List<(int LogId, long FromOffset, int MaxDurationMs)> changes)
{
    /// <summary>
    /// Reads the rules of the revision in the session's search_path. Lock the offsets first, so that no batch records a
    /// change meanwhile.
    /// </summary>
    public static async Task<StoredCountingRules> ReadAsync(
        NpgsqlConnection session,
        CancellationToken cancellationToken
    ) =>
        new(
            await session
                .Command("SELECT log_id, since, duration_max_ms FROM counting_rules ORDER BY since DESC")
                .ToListAsync<(int, long, int)>(cancellationToken)
        );

    public CountingRules GetRules(StoredEvent stored)
    {
        foreach (var (logId, fromOffset, maxDurationMs) in changes)
            if (logId == stored.LogId && fromOffset <= stored.Row.Offset)
                return new CountingRules(maxDurationMs);
        return CountingRules.Legacy;
    }
}
