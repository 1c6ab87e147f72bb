using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Points;
using Pipeline.Sinks.Influx;

namespace Pipeline.Features.Imports.Undo;

/// <summary>
/// Applies to InfluxDB the undos that are finished in PostgreSQL. InfluxDB deletes only by tag and time, so Pipeline's
/// points of the source on the affected days are deleted, and those of the remaining rows are written again.
/// </summary>
sealed partial class PointUndo(
    InfluxErasure influx,
    OwnPointDeleter deleter,
    PointRewriter rewriter,
    IRowPointWriter points,
    ILogger<PointUndo> log
) : IPointCorrection
{
    /// <summary>
    /// Selects the next undo that is due. It waits until InfluxDB requests that may still be in flight have completed:
    /// a consumer's write, or the deletion of a failed attempt.
    /// </summary>
    const string Due = """
        SELECT undo_id FROM control.undos
        WHERE days <> '{}' AND coalesce(points_tried_at, finished_at) < clock_timestamp() - $1
        ORDER BY coalesce(points_tried_at, finished_at) LIMIT 1
        """;

    const string Take = $"""
        UPDATE control.undos SET points_tried_at = clock_timestamp() WHERE undo_id = ({Due})
        RETURNING undo_id, tenant, source, finished_at < clock_timestamp() - interval '1 day' AS is_overdue,
            ARRAY(SELECT day::timestamp AT TIME ZONE 'UTC' FROM unnest(days) AS day ORDER BY 1) AS days
        """;

    public Task<bool> AnyDueAsync(NpgsqlDataSource database, CancellationToken cancellationToken) =>
        database.Command($"SELECT EXISTS ({Due})", rewriter.InFlightTime).SingleAsync<bool>(cancellationToken);

    public async Task RunAsync(PointRewriteSession session, CancellationToken cancellationToken)
    {
        var connection = session.Connection;
        while (
            await connection.Command(Take, rewriter.InFlightTime).FirstOrDefaultAsync<Row>(cancellationToken)
                is { } undo
        )
        {
            if (await CanDeleteAsync(undo, cancellationToken))
                await RewriteAsync(session, undo, cancellationToken);
            else
                PointsStay(log, undo.Source, undo.Tenant);
            await connection
                .Command("UPDATE control.undos SET days = '{}' WHERE undo_id = $1", undo.UndoId)
                .RunAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Whether to attempt the deletion. If the token lacks permission to delete, the attempt is repeated for a day, so
    /// that an operator can grant it.
    /// </summary>
    async Task<bool> CanDeleteAsync(Row undo, CancellationToken cancellationToken) =>
        await influx.CanDeletePointsAsync(cancellationToken)
        && await influx.HasBucketAsync(undo.Tenant, cancellationToken)
        && (!undo.IsOverdue || await rewriter.MayDeleteAsync(undo.Tenant, cancellationToken));

    async Task RewriteAsync(PointRewriteSession session, Row undo, CancellationToken cancellationToken)
    {
        var (connection, tenant, source) = (session.Connection, undo.Tenant, undo.Source);
        var rows = new TimedRows(connection, await RevisionSql.LiveAsync(connection, cancellationToken));
        await rewriter.ProbeDeleteAsync(tenant, cancellationToken);
        await rewriter.WaitForPostgresAsync(rows, cancellationToken);
        // If a step fails, closing the session releases this lock.
        await session.LockErasuresAsync(cancellationToken);
        // 1. Delete each run of consecutive days. Skip days for which retention has dropped rows, because their points
        // couldn't all be written again.
        var expired = await ExpiredDays.FindAsync(connection, tenant, source, undo.Days, cancellationToken);
        var days = undo.Days.Except(expired.Select(e => e.Day));
        string? whyKept = null;
        foreach (var run in days.Index().GroupBy(d => d.Item.AddDays(-d.Index), d => d.Item))
        {
            var range = InfluxErasure.Select(tenant, run.First(), run.Last().AddDays(1), ("tool", source));
            whyKept = await deleter.DeleteAsync(range, rows, undo.IsOverdue, cancellationToken) ?? whyKept;
        }
        // 2. Wait for PostgreSQL again. If events-influx was ahead of events-postgres, step 1 deleted points whose rows
        // aren't stored yet.
        await rewriter.WaitForPostgresAsync(rows, cancellationToken);
        // 3. Write the points of the stored rows. After a crash up to here, all steps are repeated.
        await points.WriteAsync(rows.ReadToolAsync(tenant, source, undo.Days, cancellationToken), cancellationToken);
        if (whyKept is not null)
            await session.RecordKeptAsync(whyKept, cancellationToken);
        await session.UnlockErasuresAsync(cancellationToken);
    }

    [LoggerMessage(
        490,
        LogLevel.Warning,
        "An undo of source {Source} in tenant {Tenant} wasn't applied to InfluxDB, so its charts may still show that "
            + "work. The token may not delete, the bucket is missing, or the server is InfluxDB 3. PostgreSQL is correct."
    )]
    static partial void PointsStay(ILogger log, string source, string tenant);

    sealed record Row(Guid UndoId, string Tenant, string Source, bool IsOverdue, DateTime[] Days);
}
