using System.Text.RegularExpressions;

namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>Schema <c>pipeline</c>: the views and functions through which readers see the live revision.</summary>
static partial class RevisionViews
{
    /// <summary>A file may use the functions of those before it.</summary>
    static readonly string[] FunctionFiles =
    [
        "Panels",
        "SchedulePanels",
        "EventAccess",
        "EventColumns",
        "EventFilters",
        "EventSeries",
        "EventFields",
        "EventPanels",
    ];

    /// <summary>Recreates the views if the revision or their SQL has changed. Only their grants are lost.</summary>
    /// <returns>Whether the views were recreated.</returns>
    public static async Task<bool> RecreateAsync(
        NpgsqlConnection connection,
        string live,
        bool isChanged,
        CancellationToken cancellationToken
    )
    {
        var sql = BuildSql(live);
        var checksums = await Migrations.ReadAppliedAsync(connection, "pipeline", cancellationToken);
        if (!isChanged && checksums.TryGetValue(0, out var sha256) && sha256 == Migrations.Sha256(sql))
            return false;
        await DropAsync(connection, live, cancellationToken);
        await Migrations.RunAsync(connection, sql, cancellationToken);
        await RecordAsync(connection, sql, cancellationToken);
        return true;
    }

    /// <summary>Drops the views. Queries that use them are blocked until the transaction ends.</summary>
    public static async Task DropAsync(NpgsqlConnection connection, string live, CancellationToken cancellationToken)
    {
        // Drop only our own views, without CASCADE. This keeps the schema's privileges, and a user's view that depends
        // on ours causes an error instead of being dropped.
        var names = ViewName().Matches(BuildSql(live)).Select(m => m.Groups[1].Value).Reverse();
        await Migrations.RunAsync(
            connection,
            $"CREATE SCHEMA IF NOT EXISTS pipeline; SET LOCAL search_path = pipeline, pg_catalog; DROP VIEW IF EXISTS {string.Join(", ", names)}",
            cancellationToken
        );
    }

    /// <summary>
    /// Points the views at another revision with the same schema. Their privileges and any dependent objects stay. The
    /// caller must grant access to the new revision.
    /// </summary>
    public static async Task SwitchToRevisionAsync(
        NpgsqlConnection connection,
        string revision,
        CancellationToken cancellationToken
    )
    {
        var panels = RenderPanels(revision);
        // Skip the start of the file, which drops the old functions. Other objects may depend on them.
        var sql =
            RenderTemplate("Views.sql", revision)
            + panels[panels.IndexOf("CREATE FUNCTION", StringComparison.Ordinal)..];
        // Skip validating the functions, because live writes are waiting. They were valid for the previous revision.
        await Migrations.RunAsync(
            connection,
            $"SET LOCAL search_path = pipeline, pg_catalog; SET LOCAL check_function_bodies = off; {CreateStatement().Replace(sql, "CREATE OR REPLACE $1 ")}",
            cancellationToken
        );
        await RecordAsync(connection, BuildSql(revision), cancellationToken);
    }

    /// <summary>Grants the dashboards their access.</summary>
    public static Task GrantAsync(NpgsqlConnection connection, string live, CancellationToken cancellationToken) =>
        Migrations.RunAsync(connection, RenderTemplate("PanelRights.sql", live), cancellationToken);

    static async Task RecordAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
        await Migrations.RunAsync(
            connection,
            "DELETE FROM control.migrations WHERE schema = 'pipeline'",
            cancellationToken
        );
        await Migrations.RecordAsync(connection, "pipeline", 0, "Views.sql", Migrations.Sha256(sql), cancellationToken);
    }

    static string RenderPanels(string revision) =>
        string.Concat(FunctionFiles.Select(name => RenderTemplate($"{name}.sql", revision)));

    static string BuildSql(string revision) =>
        RenderTemplate("Views.sql", revision) + RenderPanels(revision) + RenderTemplate("Comments.sql", revision);

    /// <summary>
    /// An SQL condition that limits a tenant's role to that tenant's rows. Other roles see all rows. PostgreSQL
    /// evaluates the subquery once per statement.
    /// </summary>
    const string IsOwnTenant =
        "(tenant = (SELECT tenant FROM control.panel_roles WHERE role = session_user)) IS NOT FALSE";

    static string RenderTemplate(string name, string revision) =>
        Migrations
            .ReadResource($"Pipeline.Sinks.Postgres.Schema.{name}")
            .Replace("{revision}", revision, StringComparison.Ordinal)
            .Replace("{own}", IsOwnTenant, StringComparison.Ordinal)
            .Replace("{completed}", $"{Contracts.Analysis.TaskState.Completed:D}", StringComparison.Ordinal)
            .Replace("{zones}", ZoneNames.ReadText(), StringComparison.Ordinal);

    [GeneratedRegex(@"^CREATE VIEW (\w+)", RegexOptions.Multiline)]
    private static partial Regex ViewName();

    [GeneratedRegex(@"^CREATE (VIEW|FUNCTION) ", RegexOptions.Multiline)]
    private static partial Regex CreateStatement();
}
