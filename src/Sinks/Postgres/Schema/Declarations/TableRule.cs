namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>Defines how an operation treats a table. A rule without SQL serves only as documentation.</summary>
/// <param name="Description">A few words for docs/reference/database-tables.md.</param>
/// <param name="Sql">The statement to run. <c>{table}</c> stands for the table's qualified name.</param>
record TableRule(string Description, string? Sql = null)
{
    public string? SqlFor(string table) => Sql?.Replace("{table}", table, StringComparison.Ordinal);
}
