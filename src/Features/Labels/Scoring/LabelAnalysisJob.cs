using System.Data;
using Pipeline.Features.Labels.Agreement;

namespace Pipeline.Features.Labels.Scoring;

sealed record AnalyzedLabels(
    LabelGroup Group,
    long TombstoneVersion,
    ProjectAgreement Result,
    string[] UserIds,
    byte[] Consensus
);

/// <summary>Analyzes one project, or linked ones, and stores the result.</summary>
static class LabelAnalysisJob
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Each erasure raises the version before it deletes anything. No row while one is in progress.</summary>
    const string VersionSql = """
        SELECT version FROM control.tombstone_state
        WHERE NOT EXISTS (SELECT FROM control.erasure_steps WHERE store = 'postgres' AND verified_at IS NULL)
        """;

    /// <summary>The lock makes a new erasure wait, so that it finds this row.</summary>
    const string StoreSql = """
        INSERT INTO control.label_results
            (tenant, project_id, project_ids, user_ids, fingerprint, computed_at, result, consensus)
        SELECT $1, ($2)[1], $2, $3, $4, now(), $5::jsonb, $6 FROM control.tombstone_state WHERE version = $7 FOR SHARE
        ON CONFLICT (tenant, project_id) DO UPDATE SET (project_ids, user_ids, fingerprint, computed_at, result, consensus)
            = ($2, $3, $4, now(), excluded.result, $6)
        """;

    public static async Task RunAsync(
        NpgsqlConnection session,
        string tenant,
        string projectId,
        CancellationToken cancellationToken
    )
    {
        if (await AnalyzeAsync(session, tenant, projectId, cancellationToken) is { } analyzed)
            await StoreAsync(session, analyzed, cancellationToken);
    }

    /// <returns>Null if there are no labels, or an erasure is in progress.</returns>
    public static async Task<AnalyzedLabels?> AnalyzeAsync(
        NpgsqlConnection session,
        string tenant,
        string projectId,
        CancellationToken cancellationToken
    )
    {
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        var version = await session.Command(VersionSql).FirstOrDefaultAsync<long?>(cancellationToken);
        var group = await LabelGroup.ReadAsync(session, tenant, projectId, cancellationToken);
        if (version is null || group.Fingerprint is null)
            return null;
        // With a stored error, the project is tried again only when it changes, or after an hour.
        AnalyzedLabels Failed(string error) => new(group, version.Value, new() { Error = error }, [], []);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            var labels = await ProjectLabelReader.ReadAsync(session, group, deadline.Token);
            await snapshot.CommitAsync(cancellationToken);
            var (result, consensus) = await Task.Factory.StartNew(
                () => ProjectAnalysis.Run(labels, deadline.Token),
                deadline.Token,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            return new(group, version.Value, result, [.. labels.Authors.Select(author => author.UserId)], consensus);
        }
        catch (TooManyLabelsException e)
        {
            return Failed(e.Message);
        }
        catch (OutOfMemoryException)
        {
            return Failed("The processor ran out of memory. Give the role analysis more, or split the project.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Failed($"The analysis took more than {Timeout.TotalMinutes} minutes. Split the project.");
        }
    }

    /// <summary>Does nothing if an erasure or an undo has begun since the labels were read.</summary>
    public static Task StoreAsync(
        NpgsqlConnection session,
        AnalyzedLabels analyzed,
        CancellationToken cancellationToken
    )
    {
        var (group, version, result, userIds, consensus) = analyzed;
        var json = JsonSerializer.Serialize(result, ApiJson.Options);
        return session
            .Command(StoreSql, group.Tenant, group.ProjectIds, userIds, group.Fingerprint!, json, consensus, version)
            .RunAsync(cancellationToken);
    }
}
