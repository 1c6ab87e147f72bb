namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>
/// Defines how a replay fills a table for the days that it can't rebuild because their events have expired. In the SQL,
/// <c>{live}</c> is the live revision's table, <c>{columns}</c> lists the columns, and <c>{cutoff}</c> is the end of
/// those days.
/// </summary>
sealed record ReplayRule(string Description, string? Sql = null) : TableRule(Description, Sql)
{
    /// <summary>Columns that <c>{columns}</c> leaves out.</summary>
    public string[] ExcludedColumns { get; init; } = [];

    /// <summary>The table needs nothing from the live revision.</summary>
    public static ReplayRule Rebuild { get; } = new("Rebuilt");

    /// <summary>The table is emptied, and a background worker rebuilds it from other tables.</summary>
    public static ReplayRule Clear { get; } = new("Rebuilt from other tables", "DELETE FROM {table}");

    /// <summary>Copies earlier tasks' rows by <c>tenant</c>, <c>project_id</c> and <c>task_id</c>.</summary>
    public static ReplayRule CopyWithTask { get; } =
        Copy(
            "Earlier tasks are copied",
            "(task_id, project_id, tenant) IN (SELECT task_id, project_id, tenant FROM earlier_annotation_tasks)"
        );

    public static ReplayRule CopyBefore(string timeColumn) =>
        Copy("Earlier days are copied", $"{timeColumn} < {{cutoff}}");

    /// <summary>Replaces the replay's rows that match the filter with the live ones.</summary>
    public static ReplayRule Copy(string description, string filter) =>
        new(
            description,
            $$"""
            DELETE FROM {table} WHERE {{filter}};
            INSERT INTO {table} ({columns}) SELECT {columns} FROM {live} WHERE {{filter}}
            """
        );

    /// <param name="onConflict">The SQL after <c>ON CONFLICT</c>. The replay's row has the alias <c>t</c>.</param>
    public static ReplayRule Merge(string onConflict = "DO NOTHING") =>
        new(
            "Live rows are merged in",
            $"INSERT INTO {{table}} AS t ({{columns}}) SELECT {{columns}} FROM {{live}} ON CONFLICT {onConflict}"
        );

    /// <summary>Declares that the replay's own code or an <c>IReplayStep</c> handles the table.</summary>
    public static ReplayRule InCode(string description) => new(description);
}
