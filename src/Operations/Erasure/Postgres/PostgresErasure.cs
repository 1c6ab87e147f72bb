using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Schema.Declarations;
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
    DataCatalog catalog,
    Action<ErasurePoint>? failpoint = null,
    DeadLetterCipher? cipher = null
)
{
    readonly DeadLetterCipher _cipher = cipher ?? DeadLetterCipher.None;

    /// <returns>The counts of deleted data by kind, which are already in the receipt.</returns>
    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var (deleted, kept) = (new Dictionary<string, long>(), new Dictionary<string, long>());
        await using var session = await sessions.OpenConnectionAsync(cancellationToken);
        await RequireDeclaredAsync(session, cancellationToken);
        var revisions = await RevisionSql.AllAsync(session, cancellationToken);

        // A database that is being restored has one revision, which isn't live yet.
        var live = await session
            .Command("SELECT revision FROM control.live")
            .FirstOrDefaultAsync<string>(cancellationToken)
            ?? revisions.Single();
        foreach (var step in catalog.Steps<IErasureStep>())
            await step.BeforeEventsAsync(sessions, request, cancellationToken);
        foreach (var spelling in request.PerSpelling)
        {
            foreach (var revision in revisions)
            {
                await using var own = await sessions.OpenConnectionAsync(cancellationToken);
                var others = revisions.FindAll(r => r != revision);
                var eraser = new RevisionEraser(own, revision, others, catalog, _cipher, failpoint)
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
        }
        foreach (var step in catalog.Steps<IErasureStep>())
            await step.AfterEventsAsync(sessions, request, cancellationToken);
        foreach (var spelling in request.PerSpelling)
            Add(deleted, await EraseControlAsync(spelling, kept, cancellationToken));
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

    async Task RequireDeclaredAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        if (await catalog.CheckDeclaredAsync(session, cancellationToken) is { } error)
            throw new InvalidOperationException(error);
    }

    static void Add(Dictionary<string, long> sums, IEnumerable<KeyValuePair<string, long>> counts)
    {
        foreach (var (kind, n) in counts)
            sums[kind] = sums.GetValueOrDefault(kind) + n;
    }

    /// <summary>
    /// Other people's events with the id in a field that has no meaning for Pipeline, such as metadata. An id of three
    /// or more characters that isn't a number also counts as a word inside a text.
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
                WHERE EXISTS (SELECT FROM unnest($2::bytea[]) AS quoted, btrim(quoted, '"') AS id WHERE CASE
                    WHEN position(id IN value) = 0 THEN false
                    WHEN position(quoted IN value) > 0 THEN true
                    -- The escape format writes each byte outside ASCII as a backslash and three digits.
                    ELSE $6 AND encode(value, 'escape') ~ format('([^\w@.-]|\\\d{3})%s(?![\w@-]|\.\w)',
                        regexp_replace(encode(id, 'escape'), '\W', '\\\&', 'g')) END)
                """,
                request.Tenant,
                request.QuotedUserIds,
                request.ReceivedUntil,
                request.OccurredFrom,
                request.OccurredTo,
                request.UserId.Length >= 3 && !request.UserId.All(char.IsAsciiDigit)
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
        var declared = new DeclaredErasure(control, "control", catalog.Tables);
        await declared.EraseAsync(request, deleted, cancellationToken);
        await declared.CountKeptAsync(request, kept, cancellationToken);
        await ErasureCounts.AddAsync(control, request.Id, deleted, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return deleted;
    }

    /// <summary>
    /// Scans every table that declares user ids. An erased user without newer events must not appear in any.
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
        await RequireDeclaredAsync(session, cancellationToken);
        foreach (var spelling in request.PerSpelling)
        {
            foreach (var revision in await RevisionSql.AllAsync(session, cancellationToken))
            {
                var mayHaveEvents =
                    spelling is not { From: null, To: null }
                    || await session
                        .Command(
                            $"SELECT EXISTS (SELECT FROM {revision}.events WHERE tenant = $1 AND user_id = $2)",
                            spelling.Tenant,
                            spelling.UserId
                        )
                        .SingleAsync<bool>(cancellationToken);
                await new DeclaredErasure(session, revision, catalog.Tables).FindAsync(
                    spelling,
                    mayHaveEvents,
                    found,
                    cancellationToken
                );
                await RevisionSql.UseAsync(session, revision, cancellationToken);
                if (
                    await new BlockEditor(session).EraseAsync(spelling, isDryRun: true, cancellationToken)
                    is > 0
                        and var blocks
                )
                    found[$"{revision}.event_blocks"] = blocks;
            }
            await new DeclaredErasure(session, "control", catalog.Tables).FindAsync(
                spelling,
                mayHaveEvents: false,
                found,
                cancellationToken
            );
        }
        return found;
    }
}
