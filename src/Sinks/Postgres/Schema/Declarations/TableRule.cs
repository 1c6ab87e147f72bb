namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>What one operation does with a table. Without a statement or a handler, it does nothing.</summary>
/// <param name="Description">A few words for docs/tables.md.</param>
/// <param name="Sql">The statement to run. <c>{table}</c> stands for the table's qualified name.</param>
record TableRule(string Description, string? Sql = null)
{
    /// <summary>The class that does what a statement can't. Naming it here doesn't call it.</summary>
    public string? Handler { get; init; }

    public string? SqlFor(string table) => Sql?.Replace("{table}", table, StringComparison.Ordinal);
}
