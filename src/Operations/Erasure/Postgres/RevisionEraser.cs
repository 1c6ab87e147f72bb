using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// Deletes a user's events from one revision and recomputes what they contributed to. The transaction locks the offsets
/// of every partition, so no batch is written meanwhile and nothing has to be merged. A user with very many events is
/// erased in time slices.
/// </summary>
/// <param name="others">
/// The revisions that may not have reached the erased events yet. They get the ids, so that a later copy doesn't count.
/// </param>
sealed class RevisionEraser(
    NpgsqlConnection session,
    string revision,
    IReadOnlyList<string> others,
    DataCatalog catalog,
    DeadLetterCipher cipher,
    Action<ErasurePoint>? failpoint
)
{
    /// <summary>
    /// The approximate number of events per transaction. It is limited because writers wait for the transaction.
    /// </summary>
    const int SliceEvents = 20_000;

    const string SetUp = """
        SELECT set_config('search_path', $1, false), set_config('idle_in_transaction_session_timeout', '60s', false)
        """;

    const string Ids = "(event_id, tenant) IN (SELECT * FROM unnest($1::uuid[], $2::text[]))";

    readonly Recount _recount = new(session);
    readonly AnnotationTaskErasure _tasks = new(session, Guid.NewGuid());

    /// <summary>
    /// Whether the receipt counts this revision. Events count once, however many revisions hold them.
    /// </summary>
    public bool IsCounted { get; init; } = true;

    /// <summary>After the erasure: how many dead letters of other people still contain the user's id.</summary>
    public long KeptDeadLetters { get; private set; }

    /// <returns>The counts of deleted data, by kind.</returns>
    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        await session.Command(EventStatements.SetUpSession).RunAsync(cancellationToken);
        await session.Command(SetUp, $"{revision}, pg_catalog").RunAsync(cancellationToken);
        var deleted = new Dictionary<string, long>();
        while (await SliceEndAsync(request, cancellationToken) is { } end)
            await EraseSliceAsync(request with { To = end }, deleted, cancellationToken);
        await EraseSliceAsync(request, deleted, cancellationToken);
        // Batches that were in progress when the tombstone came are committed now, and later ones apply it themselves.
        // The user is in nearly every block, so rewriting them under the lock would stop the batches for too long.
        await new BlockEditor(session).EraseAsync(request, isDryRun: false, cancellationToken);
        var redactions = await RedactedEvents.FindAsync(session, request, cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await using var updates = new NpgsqlBatch(session);
        redactions.ForEach(updates.BatchCommands.Add);
        if (redactions.Count > 0)
            await updates.ExecuteNonQueryAsync(cancellationToken);
        var deadLetters = await DeadLetterErasure.RunAsync(session, "dead_letters", request, cipher, cancellationToken);
        var counts = new Dictionary<string, long> { ["dead_letters"] = deadLetters.Deleted };
        if (redactions.Count + deadLetters.Redacted is > 0 and var assignees)
            counts["assignees"] = assignees;
        if (IsCounted)
            await ErasureCounts.AddAsync(session, request.Id, counts, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        KeptDeadLetters = deadLetters.Kept;
        return deleted.Concat(counts).ToDictionary();
    }

    /// <summary>
    /// The end of the first slice, if there is more than one. Like a range, it ends with a 15-minute bucket.
    /// </summary>
    async Task<DateTime?> SliceEndAsync(ErasureRequest request, CancellationToken cancellationToken)
    {
        var select = $"""
            SELECT date_bin('15 min', occurred_at, timestamptz '2000-01-01 00:00Z') + interval '15 min' FROM events
            WHERE tenant = $1 AND user_id = $2 AND received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5
            ORDER BY occurred_at OFFSET {SliceEvents} LIMIT 1
            """;
        var end = await session.Command(select, request.Parameters).FirstOrDefaultAsync<DateTime?>(cancellationToken);
        return end < request.OccurredTo ? end : null;
    }

    async Task EraseSliceAsync(
        ErasureRequest request,
        Dictionary<string, long> deleted,
        CancellationToken cancellationToken
    )
    {
        while (!await TryEraseSliceAsync(request, deleted, cancellationToken))
        {
            // An event from before the tombstone was committed between the scan and the lock. That can happen once for
            // each batch that was in progress.
        }
    }

    async Task<bool> TryEraseSliceAsync(
        ErasureRequest request,
        Dictionary<string, long> deleted,
        CancellationToken cancellationToken
    )
    {
        // 1. Scan without a lock. A crash from here to the commit changes nothing.
        var scan = await UserScan.ReadAsync(session, request, cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        // 2. Lock the offsets of all partitions, including new ones. Every batch starts by locking its partition's.
        await session.Command(Recount.LockOffsets).RunAsync(cancellationToken);
        var logIds = await session
            .Command("SELECT log_id FROM offsets ORDER BY log_id")
            .ToListAsync<int>(cancellationToken);
        if (logIds.Count == 0)
            return true;
        // 3. Add what was stored since the scan.
        if (!await scan.AddSinceAsync(session, logIds, cancellationToken))
            return false;
        // 4. Delete the rows. Their ids stay in the ledger, with nothing that reveals their content.
        var counts = new Dictionary<string, long>
        {
            ["events"] = await DeleteRowsAsync(scan.Erased, cancellationToken),
        };
        if (counts["events"] != scan.Erased.Count)
            // Another erasure deleted some of them since the scan, so the scan no longer matches the aggregates.
            return false;
        // 5. Rebuild objects and tasks as if the events had never existed, and adjust every user's counts for that.
        var buckets = new ActivityBuckets();
        var removal = new Removal(scan.Erased, scan.Subjects, scan.Related, scan.IsErased);
        (counts["objects"], counts["tasks"]) = await _recount.RebuildSubjectsAsync(removal, buckets, cancellationToken);
        // 6. Rebuild the user's own counts from the remaining rows, by the rules that they were first counted by, and
        // the active time that they occupy outside the range.
        var rules = await StoredCountingRules.ReadAsync(session, cancellationToken);
        var activity = new ActivityErasure(session, request, scan, buckets, _recount);
        counts["aggregates"] =
            await activity.ReplaceOwnAsync(rules, cancellationToken)
            + await activity.DeleteMembersAsync(cancellationToken);
        var begin = SlotErasure.Begin(request, scan, rules);
        await SlotErasure.RebuildAsync(session, request, begin, scan, rules, buckets, cancellationToken);
        await _recount.AppendActivityAsync(logIds[0], buckets, cancellationToken);
        // 7. Delete the user's daily rollups. Mark the days that still have rows, and all recomputed ones, for a new
        // rollup.
        await RollupErasure.DeleteAsync(session, request, begin, buckets, cancellationToken);
        // 8. Erase from the tables of annotation tasks.
        await _tasks.EraseAsync(request, begin, scan, rules, cancellationToken);
        // 9. Run the features' steps, and the statements that tables declare.
        foreach (var step in catalog.Steps<IErasureStep>())
            await step.WithEventsAsync(session, revision, request, counts, cancellationToken);
        await new DeclaredErasure(session, revision, catalog.Tables).EraseAsync(request, counts, cancellationToken);
        if (IsCounted)
            await ErasureCounts.AddAsync(session, request.Id, counts, cancellationToken);
        failpoint?.Invoke(ErasurePoint.InsidePostgres);
        await transaction.CommitAsync(cancellationToken);
        failpoint?.Invoke(ErasurePoint.AfterPostgresCommit);
        foreach (var (kind, n) in counts)
            deleted[kind] = deleted.GetValueOrDefault(kind) + n;
        return true;
    }

    async Task<long> DeleteRowsAsync(List<StoredEvent> erased, CancellationToken cancellationToken)
    {
        var loggedAt = erased.Select(e => UnixTime.FromUs(e.Row.LoggedAtUs)).ToArray();
        var ids = erased.Select(e => e.Row.EventId).ToArray();
        var tenants = erased.Select(e => e.Row.Tenant).ToArray();
        var rows = await _recount.DeleteRowsAsync(erased, cancellationToken);
        await session
            .Command($"UPDATE event_ledger SET digest = '' WHERE {Ids}", ids, tenants)
            .RunAsync(cancellationToken);
        foreach (var other in others)
        {
            var insert = $"""
                INSERT INTO {other}.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
                SELECT event_id, -1, logged_at, 0, tenant, '' FROM unnest($1::uuid[], $2::timestamptz[],
                    $3::text[]) AS e (event_id, logged_at, tenant) ORDER BY event_id
                ON CONFLICT DO NOTHING
                """;
            await session.Command(insert, ids, loggedAt, tenants).RunAsync(cancellationToken);
        }
        // This comes after the ledgers, because batches take their locks in that order.
        await session
            .Command($"DELETE FROM control.redacted_events WHERE {Ids}", ids, tenants)
            .RunAsync(cancellationToken);
        return rows;
    }
}
