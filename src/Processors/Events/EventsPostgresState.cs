using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.Undo;

namespace Pipeline.Processors.Events;

/// <summary>
/// Reads the data that events-influx needs from PostgreSQL: poison records, erasures and the stored times of events.
/// </summary>
sealed class EventsPostgresState(
    PoisonRecords killed,
    TombstoneReader erasures,
    StoredTimes times,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ProcessorsOptions options
)
{
    /// <summary>How long to wait after a crash if events-postgres makes no progress.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the offsets of the poison records to skip. After a crash, it first waits until events-postgres in this
    /// process has passed the range. Only that consumer can find a poison record, so the process would crash forever if
    /// events-influx always parsed the record first. The wait has a timeout, so that PostgreSQL can't block writes to
    /// InfluxDB.
    /// </summary>
    public async Task<IReadOnlySet<long>> KilledAsync(
        ConsumerPartition log,
        (long From, long End) stretch,
        bool isSuspected,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        if (options.RoleSet.Contains(Roles.EventsPostgres) && (isSuspected || await killed.IsSuspectedAsync(log, stop)))
            await killed.WaitUntilPassedAsync(log, stretch.End, Patience, clock, stop);
        return await killed.ReadAsync(log, stretch.From, stop);
    }

    /// <summary>
    /// Waits until events-postgres has passed every offset before <paramref name="end"/>, or has made no progress for
    /// <paramref name="patience"/>.
    /// </summary>
    public Task PassedAsync(
        ConsumerPartition log,
        long end,
        TimeSpan patience,
        TimeProvider clock,
        CancellationToken stop
    ) => killed.WaitUntilPassedAsync(log, end, patience, clock, stop);

    /// <inheritdoc cref="TombstoneReader.RefreshAsync"/>
    public Task<bool> RefreshAsync(Tombstones tombstones, CancellationToken stop) =>
        postgres.RunAsync(s => erasures.RefreshAsync(tombstones, s), stop);

    /// <inheritdoc cref="TombstoneReader.FindErasedAsync"/>
    public Task<IReadOnlySet<Guid>> ErasedAsync(
        string tenant,
        IReadOnlyCollection<(Guid EventId, DateTime LoggedAt)> events,
        CancellationToken stop
    ) => postgres.RunAsync(s => erasures.FindErasedAsync(tenant, events, s), stop);

    /// <inheritdoc cref="TombstoneReader.FindUndoneAsync"/>
    public Task<List<int>> UndoneAsync(IReadOnlyCollection<EventCopy> copies, CancellationToken cancellationToken) =>
        postgres.RunAsync(s => erasures.FindUndoneAsync(copies, s), cancellationToken);

    /// <inheritdoc cref="StoredTimes.ReadAsync"/>
    public async Task<Dictionary<(string Tenant, Guid EventId), long>> TimesAsync(
        IReadOnlyCollection<(string Tenant, Guid EventId)> events,
        CancellationToken stop
    )
    {
        try
        {
            return await postgres.RunAsync(s => times.ReadAsync(events, s), stop);
        }
        catch (Exception e) when (PostgresFaults.IsRejection(e))
        {
            // A tenant whose name PostgreSQL rejects has no stored events.
            Dictionary<(string Tenant, Guid EventId), long> found = [];
            foreach (var tenant in events.GroupBy(id => id.Tenant).Where(ids => ids.Count() < events.Count))
            foreach (var (id, time) in await TimesAsync([.. tenant], stop))
                found[id] = time;
            return found;
        }
    }
}
