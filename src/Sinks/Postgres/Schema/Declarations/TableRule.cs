namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>What one operation does with a table. A rule without a statement is only a description.</summary>
/// <param name="Description">A few words for docs/tables.md.</param>
/// <param name="Sql">The statement to run. <c>{table}</c> stands for the table's qualified name.</param>
record TableRule(string Description, string? Sql = null)
{
    public string? SqlFor(string table) => Sql?.Replace("{table}", table, StringComparison.Ordinal);
}
