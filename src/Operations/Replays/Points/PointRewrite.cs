namespace Pipeline.Operations.Replays.Points;

enum PointState
{
    /// <summary>No processor has been configured with InfluxDB for a day.</summary>
    NotConfigured,

    Waiting,

    /// <summary>Newer points match the live revision, and older ones are still unchanged.</summary>
    Writing,

    Written,

    /// <summary>Outdated points remain, because they couldn't be deleted.</summary>
    Kept,
}

/// <summary>The progress of the rewrite after the latest promotion.</summary>
/// <param name="From">The points from this time on match the rows.</param>
sealed record PointRewriteStatus(PointState State, DateTime? From, string? Problem);

/// <summary>A pending rewrite.</summary>
/// <param name="Until">The points from this time on are done.</param>
/// <param name="IsOverdue">It was requested more than a day ago.</param>
/// <param name="HasProgress">A range is done.</param>
/// <param name="IsNew">No processor has started it yet.</param>
sealed record PointRewrite(long Number, string Revision, DateTime Until, bool IsOverdue, bool HasProgress, bool IsNew);

/// <summary>Requests rewrites and reads their status: table <c>control.point_rewrites</c>.</summary>
static class PointRewrites
{
    /// <summary>
    /// Whether any processor is configured with InfluxDB. Each one registers it every ten minutes, for erasures. If
    /// none does, nothing waits for the rewrite.
    /// </summary>
    const string HasInflux = """
        EXISTS (SELECT FROM control.erasing_stores WHERE store = 'influxdb'
            AND seen_at > clock_timestamp() - interval '1 day')
        """;

    public const string Remedy =
        "move the points of other programs to another bucket, or give Pipeline a new bucket and a token that can read "
        + "and write it, and then run pipeline tenants rewrite";

    /// <summary>Points from before this event time aren't rewritten, because they may be the only copy.</summary>
    internal const string RowsFrom = $"SELECT max(rows_from) + {EventSql.MaxSkew} FROM control.retention";

    internal const string IsPending = "EXISTS (SELECT FROM control.point_rewrites WHERE finished_at IS NULL)";

    /// <summary>Retention must not drop rows while points are rewritten from them.</summary>
    internal const string NeedsRows = $"SELECT {IsPending} AND {HasInflux}";

    /// <summary>For the promotion's transaction. <c>{0}</c> is the new live revision.</summary>
    internal const string Request =
        "DELETE FROM control.point_rewrites; INSERT INTO control.point_rewrites (revision) VALUES ('{0}')";

    /// <summary>Requests a rewrite of all points from the live revision's rows, as a promotion does.</summary>
    public static async Task RequestAsync(NpgsqlDataSource database, CancellationToken cancellationToken)
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(new("DELETE FROM control.point_rewrites"));
        batch.BatchCommands.Add(new("INSERT INTO control.point_rewrites (revision) SELECT revision FROM control.live"));
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    public static Task<bool> AnyPendingAsync(NpgsqlDataSource database, CancellationToken cancellationToken) =>
        database.Command($"SELECT {IsPending}").SingleAsync<bool>(cancellationToken);

    /// <returns>Why the latest rewrite or a later undo left outdated points, or null.</returns>
    public static Task<string?> WhyKeptAsync(NpgsqlDataSource database, CancellationToken cancellationToken) =>
        database.Command("SELECT max(why_kept) FROM control.point_rewrites").SingleAsync<string?>(cancellationToken);

    /// <returns>Null if no rewrite was requested for the revision.</returns>
    public static async Task<PointRewriteStatus?> ReadAsync(
        NpgsqlDataSource database,
        string revision,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT finished_at IS NOT NULL AS is_finished, written_from, {HasInflux} AS is_configured,
                coalesce(problem, why_kept || '. To remove them, {Remedy}.') AS problem
            FROM control.point_rewrites WHERE revision = $1
            """;
        if (await database.Command(Select, revision).FirstOrDefaultAsync<Row>(cancellationToken) is not { } row)
            return null;
        var state =
            row.IsFinished ? (row.Problem is null ? PointState.Written : PointState.Kept)
            : !row.IsConfigured ? PointState.NotConfigured
            : row.WrittenFrom is null ? PointState.Waiting
            : PointState.Writing;
        return new PointRewriteStatus(state, row.WrittenFrom, row.Problem);
    }

    sealed record Row(bool IsFinished, DateTime? WrittenFrom, bool IsConfigured, string? Problem);
}
