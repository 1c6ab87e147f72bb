using System.Data;
using System.Text.Json;
using Npgsql;
using Pipeline.Hosting.Http;
using Pipeline.Reporting.Labels;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Analysis.Labels.Projects;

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
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        await using var snapshot = await session.BeginTransactionAsync(IsolationLevel.RepeatableRead, deadline.Token);
        if (await session.Command(VersionSql).FirstOrDefaultAsync<long?>(deadline.Token) is not { } version)
            return;
        var group = await LabelGroup.ReadAsync(session, tenant, projectId, deadline.Token);
        if (group.Fingerprint is null)
            return;
        Task StoreAsync(ProjectAgreement result, string[] users, byte[] consensus) =>
            session
                .Command(
                    StoreSql,
                    tenant,
                    group.ProjectIds,
                    users,
                    group.Fingerprint,
                    JsonSerializer.Serialize(result, ApiJson.Options),
                    consensus,
                    version
                )
                .RunAsync(cancellationToken);
        try
        {
            var labels = await ProjectLabelReader.ReadAsync(session, group, deadline.Token);
            await snapshot.CommitAsync(deadline.Token);
            var (result, consensus) = await Task.Factory.StartNew(
                () => ProjectAnalysis.Run(labels, deadline.Token),
                deadline.Token,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            await StoreAsync(result, [.. labels.Authors.Select(author => author.UserId)], consensus);
        }
        catch (Exception e)
            when (e is TooManyLabelsException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            // With a stored error, the project isn't tried again until it changes.
            await snapshot.DisposeAsync();
            var error =
                e is TooManyLabelsException
                    ? e.Message
                    : $"The analysis took more than {Timeout.TotalMinutes} minutes. Split the project.";
            await StoreAsync(new ProjectAgreement { Error = error }, [], []);
        }
    }
}
