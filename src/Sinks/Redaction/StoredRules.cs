using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Redaction;

/// <summary>
/// The counting rules that were in effect when each event was stored. An erasure recomputes aggregates with the same
/// rules, so that the remaining events count as before.
/// </summary>
/// <param name="changes">The rule changes of all partitions, newest first. The list is short.</param>
sealed class StoredRules(List<(int LogId, long Since, int DurationMaxMs)> changes)
{
    /// <summary>
    /// The session's search_path must be the revision. Call this after locking the offsets, or it can miss a change
    /// that a batch records meanwhile.
    /// </summary>
    public static async Task<StoredRules> ReadAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        new(
            await session
                .Command("SELECT log_id, since, duration_max_ms FROM counting_rules ORDER BY since DESC")
                .ToListAsync<(int, long, int)>(cancellationToken)
        );

    public CountingRules Of(StoredEvent stored)
    {
        foreach (var (logId, since, durationMaxMs) in changes)
            if (logId == stored.LogId && since <= stored.Row.Offset)
                return new CountingRules(durationMaxMs);
        return CountingRules.Before;
    }
}
