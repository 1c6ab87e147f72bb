namespace Pipeline.Operations.Replays.Points;

enum PointState
{
    /// <summary>No processor has been configured with InfluxDB for a day.</summary>
    NotConfigured,

    Waiting,

    /// <summary>Newer points match the live revision, and older ones are still unchanged.</summary>
    Writing,

    Written,

    /// <summary>InfluxDB can't delete points, so they stay unchanged.</summary>
    Kept,
}

/// <summary>The progress of the rewrite after the latest promotion.</summary>
/// <param name="From">The points from this time on match the rows.</param>
sealed record PointRewriteStatus(PointState State, DateTime? From, string? Problem);

/// <summary>A pending rewrite.</summary>
/// <param name="Until">The points from this time on are done.</param>
/// <param name="IsOverdue">It was requested more than a day ago, and nothing is written yet.</param>
/// <param name="IsNew">No processor has started it yet.</param>
sealed record PointRewrite(long Number, string Revision, DateTime Until, bool IsOverdue, bool IsNew);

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

    /// <returns>Null if no rewrite was requested for the revision.</returns>
    public static async Task<PointRewriteStatus?> ReadAsync(
        NpgsqlDataSource database,
        string revision,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT finished_at IS NOT NULL AS is_finished, written_from, problem, {HasInflux} AS is_configured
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

    sealed record Row(bool IsFinished, DateTime? WrittenFrom, string? Problem, bool IsConfigured);
}
