using Npgsql;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Sinks.Labels;

/// <summary>Tracks the users who have labels. The table <c>members</c> covers only other event types.</summary>
static class LabelMembers
{
    /// <summary>A subquery for the users who have labels or other events. It can return duplicates.</summary>
    public const string AllUsers =
        "(SELECT tenant, user_id FROM pipeline.members UNION ALL SELECT tenant, user_id FROM pipeline.label_members)";

    /// <summary>Returns the SQL that recounts labels. The caller must have locked the revision's offsets.</summary>
    public static string[] RecountSql(string revision, string filter = "true") =>
        [
            $"DELETE FROM {revision}.label_members WHERE {filter}",
            $"""
                INSERT INTO {revision}.label_members (added, log_id, tenant, project_id, user_id)
                SELECT count(*), 0, tenant, project_id, user_id FROM {revision}.labels WHERE {filter}
                GROUP BY tenant, user_id, project_id
                """,
        ];

    public static async Task RecountAsync(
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
