using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Publishing;

/// <summary>Describes the row that holds the same work if a flat export of it was imported as a table.</summary>
/// <param name="Id">The row's id.</param>
/// <param name="UserId">The tool's id of the user, without the source's prefix.</param>
sealed record TableCopy(string Id, string UserId, DateTimeOffset Created, DateTimeOffset Updated, double DurationMs)
{
    /// <summary>
    /// Whether a stored event's time fits this work. The id alone isn't enough, because any table can have a row with
    /// that id. The time may be rounded.
    /// </summary>
    public bool Includes(DateTimeOffset time) =>
        Math.Max((Created - time).TotalMilliseconds, (time - Updated).TotalMilliseconds) < DurationMs + 1000;
}

/// <summary>
/// Finds work that was imported from a flat Label Studio export as a table. The event ids of such rows depend on a
/// project that the user chose. They can't be converted, because they are hashes and the files aren't stored.
/// </summary>
sealed class EarlierTableImports(NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    const string MembersSql =
        "SELECT user_id, project_id FROM pipeline.members WHERE tenant = $1 AND user_id = ANY ($2)";

    const string StoredSql = """
        SELECT l.event_id, e.occurred_at
        FROM pipeline.event_ledger l JOIN pipeline.events e USING (log_id, "offset", logged_at)
        WHERE l.tenant = $1 AND l.event_id = ANY ($2)
        """;

    /// <summary>
    /// The suffixes of the key of a row's first event. Depending on the import's parameters, a row was stored as an
    /// object, as working time or as a submission.
    /// </summary>
    static readonly string[] KeySuffixes = ["", "\ntime 1", "\nsubmit"];

    /// <param name="source">The source name that the table had.</param>
    /// <returns>The copies that are stored, each with the ids that its events may have.</returns>
    public async Task<Dictionary<TableCopy, Guid[]>> FindAsync(
        string tenant,
        string source,
        IEnumerable<TableCopy> copies,
        CancellationToken cancellationToken
    )
    {
        var byUser = copies
            .Distinct()
            .GroupBy(c => c.UserId)
            .SelectMany(user => pseudonyms.StoredIds(tenant, user.Key), (user, storedId) => (user, storedId))
            .ToLookup(u => u.storedId, u => u.user);
        if (byUser.Count == 0)
            return [];
        var members = await database
            .Command(MembersSql, tenant, byUser.Select(u => u.Key).ToArray())
            .ToListAsync<Member>(cancellationToken);
        Dictionary<TableCopy, Guid[]> found = [];
        foreach (var project in members.GroupBy(m => m.ProjectId))
        {
            var byEventId = (
                from copy in project.SelectMany(m => byUser[m.UserId]).SelectMany(user => user)
                from suffix in KeySuffixes
                select (Id: EventIdentity.OfSource(source, RowKeys.OfId(project.Key, copy.Id) + suffix), Copy: copy)
            ).ToLookup(c => c.Id, c => c.Copy);
            var stored = await database
                .Command(StoredSql, tenant, byEventId.Select(c => c.Key).ToArray())
                .ToListAsync<StoredEvent>(cancellationToken);
            foreach (var copy in stored.SelectMany(e => byEventId[e.EventId].Where(c => c.Includes(e.OccurredAt))))
                found[copy] = EventIds(source, project.Key, copy);
        }
        return found;
    }

    static Guid[] EventIds(string source, string project, TableCopy copy)
    {
        var heartbeats =
            Math.Clamp(copy.DurationMs, 0, WorkTimeline.DurationMax.TotalMilliseconds)
            / RowEvents.HeartbeatInterval.TotalMilliseconds;
        var suffixes = KeySuffixes.Concat(Enumerable.Range(2, (int)heartbeats).Select(i => $"\ntime {i}"));
        return [.. suffixes.Select(suffix => EventIdentity.OfSource(source, RowKeys.OfId(project, copy.Id) + suffix))];
    }

    sealed record Member(string UserId, string ProjectId);

    sealed record StoredEvent(Guid EventId, DateTime OccurredAt);
}
