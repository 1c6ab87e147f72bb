using Pipeline.Operations.Replays.History;

namespace Pipeline.Features.Labels;

/// <summary>Counts each user's labels again after labels were copied or removed.</summary>
sealed class LabelRecount : IReplayStep
{
    public IEnumerable<string> AfterCopy(string revision) => RecountSql(revision);

    /// <summary>Returns the SQL that recounts labels. The caller must have locked the revision's offsets.</summary>
    static string[] RecountSql(string revision, string filter = "true") =>
        [
            $"DELETE FROM {revision}.label_members WHERE {filter}",
            $"""
                INSERT INTO {revision}.label_members (added, log_id, tenant, project_id, user_id)
                SELECT count(*), 0, tenant, project_id, user_id FROM {revision}.labels WHERE {filter}
                GROUP BY tenant, user_id, project_id
                """,
        ];

    public static async Task RunAsync(
        NpgsqlConnection session,
        string revision,
        string tenant,
        string[] userIds,
        CancellationToken cancellationToken
    )
    {
        foreach (var sql in RecountSql(revision, "tenant = $1 AND user_id = ANY ($2)"))
            await session.Command(sql, tenant, userIds).RunAsync(cancellationToken);
    }
}
