namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>Saves and restores the views' privileges, which are lost when a view is recreated.</summary>
sealed class ViewPrivileges(HashSet<string> views, List<ViewPrivileges.Grant> grants)
{
    const string FromViews = "FROM pg_class c WHERE c.relnamespace = to_regnamespace('pipeline') AND c.relkind = 'v'";

    /// <summary>The privileges of roles other than the owner, on views and on single columns.</summary>
    const string SelectGrants = $"""
        WITH given AS (
            SELECT v.relname, v.relowner, NULL::name AS attname, a.*
            FROM (SELECT c.* {FromViews}) AS v, aclexplode(v.relacl) AS a
            UNION ALL
            SELECT v.relname, v.relowner, t.attname, a.*
            FROM (SELECT c.* {FromViews}) AS v JOIN pg_attribute t ON t.attrelid = v.oid, aclexplode(t.attacl) AS a
        )
        SELECT relname::text AS view, privilege_type || coalesce(' (' || quote_ident(attname) || ')', '') AS privilege,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END AS role, is_grantable
        FROM given WHERE grantee <> relowner
        """;

    internal sealed record Grant(string View, string Privilege, string Role, bool IsGrantable);

    HashSet<string> Views => views;

    List<Grant> Grants => grants;

    public static async Task<ViewPrivileges> ReadAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    ) =>
        new(
            [.. await connection.Command($"SELECT c.relname::text {FromViews}").ToListAsync<string>(cancellationToken)],
            await connection.Command(SelectGrants).ToListAsync<Grant>(cancellationToken)
        );

    /// <summary>Restores the saved privileges. New views keep the schema's default privileges.</summary>
    public async Task RestoreAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var current = await ReadAsync(connection, cancellationToken);
        foreach (var (view, role) in current.Grants.Select(g => (g.View, g.Role)).Distinct())
            if (views.Contains(view))
                await connection.Command($"REVOKE ALL ON pipeline.{view} FROM {role}").RunAsync(cancellationToken);
        foreach (var (view, privilege, role, isGrantable) in grants.Where(g => current.Views.Contains(g.View)))
        {
            var option = isGrantable ? "WITH GRANT OPTION" : "";
            // The privilege may be on a column that no longer exists.
            var sql = $"""
                DO $do$ BEGIN
                    GRANT {privilege} ON pipeline.{view} TO {role} {option};
                EXCEPTION WHEN undefined_column THEN NULL;
                END $do$
                """;
            await connection.Command(sql).RunAsync(cancellationToken);
        }
    }
}
