using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// Rebuilds the rows of the table <c>activity</c> that include removed or changed events. Slots and histograms can't be
/// subtracted, so the rows are deleted and the remaining events are added again.
/// </summary>
sealed class ActivityUndo(NpgsqlConnection session, Recount recount, StoredCountingRules rules)
{
    /// <summary>
    /// Selects the rows to rebuild. The subquery forces one index lookup per cell, even if the table's statistics don't
    /// include the tenant yet.
    /// </summary>
    const string Touched = """
        WHERE a.ctid = ANY (ARRAY(SELECT found.ctid
            FROM unnest($2::text[], $3::text[], $4::timestamptz[], $5::text[]) AS k (user_id, project_id, bucket, tool),
                LATERAL (SELECT ctid FROM activity WHERE tenant = $1 AND user_id = k.user_id
                    AND project_id = k.project_id AND bucket = k.bucket AND tool = k.tool OFFSET 0) AS found))
        """;

    const string DeleteMembers = """
        DELETE FROM members m USING unnest($2::text[], $3::text[]) AS k (user_id, project_id)
        WHERE (m.tenant, m.user_id, m.project_id) = ($1, k.user_id, k.project_id) AND NOT EXISTS (
            SELECT FROM activity a WHERE (a.tenant, a.user_id, a.project_id) = ($1, k.user_id, k.project_id))
        """;

    readonly HashSet<Cell> _cells = [];

    /// <summary>Schedules the rows in which these events count to be rebuilt.</summary>
    public void Touch(IEnumerable<StoredEvent> events)
    {
        var buckets = new ActivityBuckets();
        foreach (var stored in events)
            buckets.Add(stored.Row, rules.GetRules(stored));
        _cells.UnionWith(buckets.Keys.Select(Cell.Of));
    }

    /// <exception cref="UndoRejectedException">A row counts events that retention has dropped.</exception>
    public async Task RunAsync(string tenant, UndoScan scan, CancellationToken cancellationToken)
    {
        var (logId, credits, rebuilt) = (scan.Removed[0].LogId, new ActivityBuckets(), new ActivityBuckets());
        await recount.RebuildSubjectsAsync(scan.Removal(), credits, cancellationToken);
        await AppendAsync(logId, credits, cancellationToken);

        List<StoredEvent> counted = [.. scan.Removed, .. scan.Kept.Where(e => _cells.Contains(Cell.Of(e.Row)))];
        // Labels and custom events aren't in the table activity. Counting them would hide rows that retention has
        // dropped from the check below.
        counted.RemoveAll(e => !e.Row.Type.IsAggregated());
        foreach (var stored in counted)
            rebuilt.SubtractWithoutObjectId(stored.Row);
        foreach (var stored in scan.Kept)
            rebuilt.Add(stored.Row, rules.GetRules(stored));
        rebuilt.Remove(key => !_cells.Contains(Cell.Of(key)));
        object[] cells =
        [
            tenant,
            _cells.Select(c => c.UserId).ToArray(),
            _cells.Select(c => c.ProjectId).ToArray(),
            _cells.Select(c => UnixTime.FromUs(c.BucketUs)).ToArray(),
            _cells.Select(c => c.Tool).ToArray(),
        ];
        if ((await recount.DeleteActivityAsync(Touched, cells, rebuilt, cancellationToken)).Events > counted.Count)
            throw new UndoRejectedException();
        await AppendAsync(logId, rebuilt, cancellationToken);

        var members = _cells.Select(c => (c.UserId, c.ProjectId)).Distinct().ToList();
        await session
            .Command(
                DeleteMembers,
                tenant,
                members.Select(m => m.UserId).ToArray(),
                members.Select(m => m.ProjectId).ToArray()
            )
            .RunAsync(cancellationToken);
    }

    async Task AppendAsync(int logId, ActivityBuckets buckets, CancellationToken cancellationToken)
    {
        await recount.AppendActivityAsync(logId, buckets, cancellationToken);
        var notedBefore = await session
            .Command("SELECT noted_before FROM days_state")
            .SingleAsync<DateTime>(cancellationToken);
        if (ChangedDays.Record(buckets, notedBefore) is not { } mark)
            return;
        await using var batch = new NpgsqlBatch(session) { BatchCommands = { mark } };
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Identifies a group of <c>activity</c> rows that are rebuilt together.</summary>
    readonly record struct Cell(string UserId, string ProjectId, long BucketUs, string Tool)
    {
        public static Cell Of(ActivityBuckets.Key key) => new(key.UserId, key.ProjectId, key.BucketUs, key.Tool);

        public static Cell Of(EventRow row) =>
            new(row.UserId, row.ProjectId, ActivityBuckets.GetBucketStart(row.OccurredAtUs), row.Tool ?? "");
    }
}
