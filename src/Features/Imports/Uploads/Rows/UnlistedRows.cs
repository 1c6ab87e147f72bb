using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Earlier;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// Compares rows that have an id with the events that an earlier release stored for them. To check a row's count,
/// length and time, it is enough to read its first and last object and heartbeat, and to check that no further one is
/// stored.
/// </summary>
sealed class UnlistedRows(NpgsqlDataSource database, Pseudonyms pseudonyms, ImportSession session)
{
    const string Select = $"""
        SELECT l.event_id, e.user_id, e.occurred_at, {EarlierWork.DurationMs} AS milliseconds
        FROM pipeline.event_ledger l JOIN pipeline.events e USING (log_id, "offset", logged_at)
        WHERE l.tenant = $1 AND l.event_id = ANY ($2)
        """;

    sealed record StoredEvent(Guid EventId, string UserId, DateTime OccurredAt, double Milliseconds);

    /// <returns>
    /// The keys of the rows that differ. A row whose events were erased or have expired isn't among them.
    /// </returns>
    public async Task<HashSet<string>> FindChangedAsync(IEnumerable<ReadRow> rows, CancellationToken cancellationToken)
    {
        var probes = rows.Where(row => row.Work!.Id is not null)
            .DistinctBy(row => row.Key)
            .Select(row => (Row: row, Expected: Expect(row).ToList()))
            .ToList();
        if (probes.Count == 0)
            return [];
        Guid[] ids = [.. probes.SelectMany(p => p.Expected).Select(e => e.Id)];
        var stored = (
            await database.Command(Select, session.Tenant, ids).ToListAsync<StoredEvent>(cancellationToken)
        ).ToDictionary(e => e.EventId);
        return
        [
            .. from probe in probes
            where probe.Expected.Any(e => stored.ContainsKey(e.Id))
            where !probe.Expected.All(e => Matches(probe.Row, e.Event, stored.GetValueOrDefault(e.Id)))
            select probe.Row.Key,
        ];
    }

    /// <returns>Ids with their events, or with null if no such event should be stored.</returns>
    IEnumerable<(Guid Id, ImportedEvent? Event)> Expect(ReadRow row)
    {
        var events = RowLog.WorkEvents(row, session).ToLookup(e => e.Type);
        foreach (var e in events.SelectMany(kind => new[] { kind.First(), kind.Last() }))
            yield return (IdOf(e.SourceKey), e);
        yield return (IdOf(row.Work!.Objects == 0 ? row.Key : $"{row.Key}\n{row.Work.Objects + 1}"), null);
        yield return (IdOf($"{row.Key}\ntime {events[EventType.UserInteraction].Count() + 1}"), null);
    }

    Guid IdOf(string key) => EventIdentity.OfSource(session.Source, key);

    bool Matches(ReadRow row, ImportedEvent? expected, StoredEvent? stored) =>
        expected is null || stored is null
            ? expected is null && stored is null
            : pseudonyms.StoredIds(session.Tenant, expected.UserId).Contains(stored.UserId)
                && Math.Abs((double)expected.Data["duration"]! - stored.Milliseconds) < 1
                && (expected.At - stored.OccurredAt).Duration()
                    < (row.Work!.HasOnlyDate ? WorkTimeline.DurationMax : TimeSpan.FromSeconds(1));
}
