using Pipeline.Operations.Keys;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Names;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>The failpoints of an erasure, at which a test can kill or pause the process.</summary>
enum ErasurePoint
{
    TakenUp,
    InsidePostgres,
    AfterPostgresCommit,
    BeforePostgresScan,
    BeforeInfluxDelete,
    AfterInfluxDelete,
    BeforeInfluxScan,
    BeforeReceipt,
}

/// <summary>
/// Deletes a user's events from every revision, and from schema control, which has the other consumers' dead letters.
/// Running it again deletes whatever is left.
/// </summary>
/// <param name="sessions">Unpooled, because their settings are changed.</param>
/// <param name="failpoint">For tests; null in production.</param>
sealed class PostgresErasure(
    NpgsqlDataSource sessions,
    Action<ErasurePoint>? failpoint = null,
    DeadLetterCipher? cipher = null
)
{
    readonly DeadLetterCipher _cipher = cipher ?? DeadLetterCipher.None;

    /// <summary>
    /// The rows that must be gone if no event of the user remains. This lists every column that holds a user id.
    /// </summary>
    static readonly string[] Traces =
    [
        "events WHERE tenant = $1 AND user_id = $2",
        "activity WHERE tenant = $1 AND user_id = $2",
        "members WHERE tenant = $1 AND user_id = $2",
        "activity_days WHERE tenant = $1 AND user_id = $2",
        "changed_days WHERE tenant = $1 AND user_id = $2",
        "objects WHERE tenant = $1 AND $2 IN ((created).user_id, (completed).user_id, (deleted).user_id, (saved).user_id)",
        "tasks WHERE tenant = $1 AND $2 IN (submitted_by, item_by)",
        "task_steps WHERE tenant = $1 AND user_id = $2",
        $"task_steps s WHERE {AnnotationTaskErasure.Assigned.In("{0}.")}",
        "task_marks WHERE tenant = $1 AND user_id = $2",
        "task_times WHERE tenant = $1 AND user_id = $2",
        "changed_task_days WHERE tenant = $1 AND user_id = $2",
        "task_states WHERE tenant = $1 AND $2 IN (user_id, submitted_by)",
        "task_moves WHERE tenant = $1 AND user_id = $2",
        "task_outcomes WHERE tenant = $1 AND $2 IN (user_id, judged_by)",
    ];

    /// <summary>
    /// Results of analyses of stored events list the users that they cover. They are deleted whole and whatever their
    /// time, because jobs submitted after the request can read the events until those are deleted.
    /// </summary>
    const string Analyses = """
        control.tasks WHERE tenant = $1 AND metadata IS NOT NULL AND ((metadata::jsonb -> 'users') ? $2
            OR metadata ->> 'user_id' = $2)
        """;

    const string ImportedRows = """
        control.imported_rows WHERE tenant = $1 AND user_id = $2 AND received_at <= $3 AND ends_at >= $4
            AND begins_at < $5
        """;

    /// <summary>The old and new results that job replays keep about the user.</summary>
    const string Replayed = "control.replayed_requests WHERE tenant = $1 AND $2 = ANY(users)";

    const string Scheduled = "control.scheduled_runs WHERE tenant = $1 AND user_id = $2";

    /// <summary>An importer's notes about what the user did.</summary>
    const string NotedUser = """
        tenant = $1 AND user_id = $2 AND received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5
        """;

    const string ImportNotes = $"control.import_notes WHERE {NotedUser}";

    const string DeleteScheduled = $"""
        WITH run AS (DELETE FROM {Scheduled} RETURNING tenant, request_id),
            task AS (DELETE FROM control.tasks t USING run WHERE t.tenant = run.tenant
            AND t.request_id = run.request_id)
        SELECT count(*) FROM run
        """;

    /// <returns>The counts of deleted data by kind, which are already in the receipt.</returns>
    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var (deleted, kept) = (new Dictionary<string, long>(), new Dictionary<string, long>());
        await using var session = await sessions.OpenConnectionAsync(cancellationToken);
        var revisions = await RevisionSql.AllAsync(session, cancellationToken);

        // A database that is being restored has one revision, which isn't live yet.
        var live = await session
            .Command("SELECT revision FROM control.live")
            .FirstOrDefaultAsync<string>(cancellationToken)
            ?? revisions.Single();
        foreach (var spelling in request.PerSpelling)
        {
            foreach (var revision in revisions)
            {
                await using var own = await sessions.OpenConnectionAsync(cancellationToken);
                var others = revisions.FindAll(r => r != revision);
                var eraser = new RevisionEraser(own, revision, others, _cipher, failpoint)
                {
                    IsCounted = revision == live,
                };
                var counts = await eraser.EraseAsync(spelling, cancellationToken);
                if (!eraser.IsCounted)
                    continue;
                Add(deleted, counts);
                Add(
                    kept,
                    [
                        new("dead_letters", eraser.KeptDeadLetters),
                        new("events", await CountKeptEventsAsync(own, spelling, cancellationToken)),
                    ]
                );
            }
            Add(deleted, await EraseControlAsync(spelling, kept, cancellationToken));
        }
        // A replay that hasn't read the user's events yet never will.
        foreach (var revision in revisions.Where(r => r != live))
        {
            await using var transaction = await session.BeginTransactionAsync(cancellationToken);
            await AnonymousSteps.CopyAsync(session, revision, live, cancellationToken);
            await transaction.CommitAsync(cancellationToken);
        }
        await ErasureCounts.SetKeptAsync(session, request.Id, kept, cancellationToken);
        return deleted;
    }

    static void Add(Dictionary<string, long> sums, IEnumerable<KeyValuePair<string, long>> counts)
    {
        foreach (var (kind, n) in counts)
            sums[kind] = sums.GetValueOrDefault(kind) + n;
    }

    /// <summary>
    /// Other people's events with the id in a field that has no meaning for Pipeline, such as metadata.
    /// </summary>
    static Task<long> CountKeptEventsAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                """
                SELECT count(*) FROM (SELECT value FROM unpacked_events
                    WHERE tenant = $1 AND received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5 OFFSET 0) AS e
                WHERE EXISTS (SELECT FROM unnest($2::bytea[]) AS id WHERE position(id IN value) > 0)
                """,
                request.Tenant,
                request.QuotedUserIds,
                request.ReceivedUntil,
                request.OccurredFrom,
                request.OccurredTo
            )
            .SingleAsync<long>(cancellationToken);

    /// <summary>Erases from schema control, in one transaction.</summary>
    async Task<IReadOnlyDictionary<string, long>> EraseControlAsync(
        ErasureRequest request,
        Dictionary<string, long> kept,
        CancellationToken cancellationToken
    )
    {
        await using var control = await sessions.OpenConnectionAsync(cancellationToken);
        await using var transaction = await control.BeginTransactionAsync(cancellationToken);
        var deadLetters = await DeadLetterErasure.RunAsync(
            control,
            "control.dead_letters",
            request,
            _cipher,
            cancellationToken
        );
        var deleted = new Dictionary<string, long> { ["dead_letters"] = deadLetters.Deleted };
        if (deadLetters.Redacted > 0)
            deleted["assignees"] = deadLetters.Redacted;
        Add(kept, [new("dead_letters", deadLetters.Kept)]);
        object[] user = [request.Tenant, request.UserId];
        await control.Command($"DELETE FROM {ImportedRows}", request.Parameters).RunAsync(cancellationToken);
        deleted["analyses"] = await control.Command($"DELETE FROM {Analyses}", user).RunAsync(cancellationToken);
        // The list of scheduled runs says whom they are about. The result itself, a series of days, has no user id.
        deleted["scheduled_runs"] = await control.Command(DeleteScheduled, user).SingleAsync<long>(cancellationToken);
        if (await control.Command($"DELETE FROM {Replayed}", user).RunAsync(cancellationToken) is > 0 and var replayed)
            deleted["replayed_requests"] = replayed;
        if (await PendingBatchErasure.EraseAsync(control, request, cancellationToken) is > 0 and var waiting)
            deleted["waiting_batches"] = waiting;
        await control
            .Command($"UPDATE control.import_notes SET user_id = NULL WHERE {NotedUser}", request.Parameters)
            .RunAsync(cancellationToken);
        if (request is { From: null, To: null })
        {
            await NameStore.EraseAsync(control, request.Tenant, request.UserId, cancellationToken);
            await TrafficRuleStore.EraseAsync(control, request.Tenant, request.UserId, cancellationToken);
            await KeyStore.EraseAsync(control, request.Tenant, request.UserId, cancellationToken);
        }
        await ErasureCounts.AddAsync(control, request.Id, deleted, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return deleted;
    }

    /// <summary>
    /// Scans every table of every revision. An erased user without newer events must not appear in any.
    /// </summary>
    /// <returns>The counts of rows that should be gone, by table. Empty if the erasure is complete.</returns>
    public async Task<IReadOnlyDictionary<string, long>> FindAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        failpoint?.Invoke(ErasurePoint.BeforePostgresScan);
        var found = new Dictionary<string, long>();
        await using var session = await sessions.OpenConnectionAsync(cancellationToken);
        foreach (var spelling in request.PerSpelling)
            await FindAsync(session, spelling, found, cancellationToken);
        return found;
    }

    static async Task FindAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        Dictionary<string, long> found,
        CancellationToken cancellationToken
    )
    {
        foreach (var revision in await RevisionSql.AllAsync(session, cancellationToken))
        {
            var erased = await CountAsync(
                session,
                $"{revision}.events WHERE tenant = $1 AND user_id = $2 AND received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
                request,
                cancellationToken
            );
            if (erased > 0)
                found[$"{revision}.events"] = erased;
            else if (
                request is { From: null, To: null }
                && await CountAsync(
                    session,
                    $"{revision}.events WHERE tenant = $1 AND user_id = $2",
                    request,
                    cancellationToken
                ) == 0
            )
                foreach (var trace in Traces)
                    if (
                        await CountAsync(session, $"{revision}.{trace.In(revision)}", request, cancellationToken)
                        is > 0
                            and var n
                    )
                        found[$"{revision}.{trace.Split(' ')[0]}"] = n;
        }
        foreach (
            var control in (string[])
                [Analyses, Replayed, Scheduled, ImportNotes, ImportedRows, PendingBatchErasure.Erased]
        )
            if (await CountAsync(session, control, request, cancellationToken) is > 0 and var n)
                found[control.Split(' ')[0]] = n;
    }

    /// <param name="from">Uses either the first two of <see cref="ErasureRequest.Parameters"/> or all five.</param>
    static Task<long> CountAsync(
        NpgsqlConnection session,
        string from,
        ErasureRequest request,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                $"SELECT count(*) FROM {from}",
                from.Contains("$5", StringComparison.Ordinal) ? request.Parameters : request.Parameters[..2]
            )
            .SingleAsync<long>(cancellationToken);
}
