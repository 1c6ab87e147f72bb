using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.Undo;

namespace Pipeline.Processors.Events;

/// <summary>Reads poison records, erasures and stored event times from PostgreSQL for events-influx.</summary>
sealed class EventsPostgresState(
    PoisonRecords poisonRecords,
    TombstoneReader erasures,
    StoredTimes times,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ProcessorsOptions options
)
{
    /// <summary>How long to wait after a crash if events-postgres makes no progress.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the offsets of the poison records to skip. After a crash, it first waits until this process's
    /// events-postgres has passed the range, because only that consumer can find a poison record. Otherwise
    /// events-influx could crash on the record forever. The wait has a timeout, so PostgreSQL can't block InfluxDB
    /// writes.
    /// </summary>
    public async Task<IReadOnlySet<long>> ReadPoisonOffsetsAsync(
        ConsumerPartition partition,
        (long From, long End) range,
        bool isSuspected,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        if (
            options.RoleSet.Contains(Roles.EventsPostgres)
            && (isSuspected || await poisonRecords.IsSuspectedAsync(partition, cancellationToken))
        )
            await poisonRecords.WaitUntilPassedAsync(partition, range.End, StallTimeout, clock, cancellationToken);
        return await poisonRecords.ReadAsync(partition, range.From, cancellationToken);
    }

    /// <summary>
    /// Waits until events-postgres has passed every offset before <paramref name="end"/>, or has made no progress for
    /// <paramref name="stallTimeout"/>.
    /// </summary>
    public Task WaitUntilPassedAsync(
        ConsumerPartition partition,
        long end,
        TimeSpan stallTimeout,
        TimeProvider clock,
        CancellationToken cancellationToken
    ) => poisonRecords.WaitUntilPassedAsync(partition, end, stallTimeout, clock, cancellationToken);

    public Task<long> ReadTombstoneVersionAsync(CancellationToken cancellationToken) =>
        postgres.RunAsync(erasures.ReadVersionAsync, cancellationToken);

    /// <inheritdoc cref="TombstoneReader.RefreshAsync"/>
    public Task<bool> RefreshTombstonesAsync(Tombstones tombstones, CancellationToken cancellationToken) =>
        postgres.RunAsync(token => erasures.RefreshAsync(tombstones, token), cancellationToken);

    /// <inheritdoc cref="TombstoneReader.FindErasedAsync"/>
    public Task<IReadOnlySet<Guid>> FindErasedAsync(
        string tenant,
        IReadOnlyCollection<(Guid EventId, DateTime LoggedAt)> events,
        CancellationToken cancellationToken
    ) => postgres.RunAsync(token => erasures.FindErasedAsync(tenant, events, token), cancellationToken);

    /// <inheritdoc cref="TombstoneReader.FindUndoneAsync"/>
    public Task<List<int>> FindUndoneAsync(
        IReadOnlyCollection<EventCopy> copies,
        CancellationToken cancellationToken
    ) => postgres.RunAsync(token => erasures.FindUndoneAsync(copies, token), cancellationToken);

    /// <inheritdoc cref="TombstoneReader.FindSupersededAsync"/>
    public Task<List<int>> FindSupersededAsync(
        IReadOnlyCollection<(string Tenant, Guid EventId, long? Offset)> copies,
        CancellationToken cancellationToken
    ) => postgres.RunAsync(token => erasures.FindSupersededAsync(copies, token), cancellationToken);

    /// <inheritdoc cref="StoredTimes.ReadAsync"/>
    public async Task<Dictionary<(string Tenant, Guid EventId), long>> ReadTimesAsync(
        IReadOnlyCollection<(string Tenant, Guid EventId)> events,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await postgres.RunAsync(token => times.ReadAsync(events, token), cancellationToken);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e))
        {
            // Query each tenant separately. A tenant whose name PostgreSQL rejects has no stored events.
            Dictionary<(string Tenant, Guid EventId), long> found = [];
            foreach (var tenant in events.GroupBy(id => id.Tenant).Where(ids => ids.Count() < events.Count))
            foreach (var (id, time) in await ReadTimesAsync([.. tenant], cancellationToken))
                found[id] = time;
            return found;
        }
    }
}
