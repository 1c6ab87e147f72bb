namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>Defines when rows expire. In the SQL, <c>$1</c> is the retention cutoff for events.</summary>
sealed record RetentionRule(string Description, string? Sql = null) : TableRule(Description, Sql)
{
    /// <summary>A statement that deletes exactly this many rows is repeated, so it can work in steps.</summary>
    public int? StepRows { get; init; }

    /// <summary>Rows are kept as long as raw events.</summary>
    public static RetentionRule WithEvents(string timeColumn) =>
        new("`Retention:Rows`", $"DELETE FROM {{table}} WHERE {timeColumn} < $1");

    /// <summary>Declares that a worker or store deletes the expired rows in its own code.</summary>
    public static RetentionRule InCode(string description) => new(description);
}
