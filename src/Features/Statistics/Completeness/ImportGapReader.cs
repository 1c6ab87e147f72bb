namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Imported rows and long durations that don't count, and that haven't been resolved or dismissed.</summary>
/// <param name="Hours">The hours that these rows state, as far as they could be read.</param>
sealed record UncountedTotals(long Rows, double Hours)
{
    /// <summary>Adds the outliers that the reasons count.</summary>
    internal UncountedTotals Plus(IEnumerable<IncompleteReason> reasons)
    {
        var outliers = reasons
            .Where(r => r.Code == IncompleteReason.DurationOutliers.Code || r.Code == IncompleteReason.PaidTwice.Code)
            .ToList();
        return new(Rows + outliers.Sum(r => r.Count ?? 0), Math.Round(Hours + outliers.Sum(r => r.Hours), 10));
    }
}

/// <summary>Finds imports whose work is only partly counted.</summary>
sealed class ImportGapReader(NpgsqlDataSource database)
{
    const string UncountedSql = """
        SELECT coalesce(sum(w.rows), 0) AS rows, coalesce(sum(w.hours::numeric), 0)::float8 AS hours
        FROM control.uncounted_work w
        WHERE w.tenant = $1 AND w.closed_at IS NULL AND w.until_at >= $2 AND w.from_at < $3
            AND (w.user_id IS NULL OR w.reason = 'shared_rows' OR cardinality($4::text[]) = 0 OR w.user_id = ANY ($4))
            AND (w.project_id = $5::text) IS NOT FALSE
            AND NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = w.import_id AND u.state <> 'rejected')
        """;

    /// <summary>An upload that was sent again is incomplete once more if only its own part remains.</summary>
    const string UnfinishedSql = """
        WITH undone AS (SELECT import_id FROM control.undos WHERE import_id IS NOT NULL AND state <> 'rejected')
        SELECT count(*) FROM control.imports i
        WHERE tenant = $1 AND finished_at IS NULL AND last_at >= $2 AND first_at < $3
            AND import_id NOT IN (TABLE undone) AND (replaced_by IS NULL OR replaced_by IN (TABLE undone)
                AND EXISTS (SELECT FROM control.import_events WHERE import_id = i.import_id))
        """;

    const string UndoErrorSql = """
        SELECT coalesce(error, '') FROM control.undos WHERE state = 'pending' AND (tenant = $1::text) IS NOT FALSE
        ORDER BY error IS NULL, requested_at LIMIT 1
        """;

    /// <summary>A row whose person or project is unknown may be anyone's, so every filter includes it.</summary>
    public Task<UncountedTotals> ReadUncountedAsync(MetricsQuery query, CancellationToken cancellationToken) =>
        database
            .Command(UncountedSql, query.Tenant, query.Edges[0], query.Edges[^1], query.UserIds, query.ProjectId)
            .SingleAsync<UncountedTotals>(cancellationToken);

    /// <summary>The part of an upload that is missing may be anyone's.</summary>
    public async Task<IncompleteReason?> FindUnfinishedAsync(MetricsQuery query, CancellationToken cancellationToken) =>
        await database
            .Command(UnfinishedSql, query.Tenant, query.Edges[0], query.Edges[^1])
            .SingleAsync<long>(cancellationToken) > 0
            ? IncompleteReason.ImportUnfinished
            : null;

    /// <summary>An undo can move objects and tasks to other people and days, so it concerns the whole tenant.</summary>
    public async Task<IncompleteReason?> FindUndoAsync(CompletenessScope scope, CancellationToken cancellationToken)
    {
        var error = await database.Command(UndoErrorSql, scope.Tenant).FirstOrDefaultAsync<string>(cancellationToken);
        if (error is null)
            return null;
        var reason = IncompleteReason.UndoInProgress;
        // A server's error can name hosts and other tenants.
        return scope.Http.MayWatch() && error.Length > 0
            ? reason with
            {
                Detail = $"{reason.Detail} The last attempt failed: {error}",
            }
            : reason;
    }
}
