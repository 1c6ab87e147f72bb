namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>
/// Defines how a user is erased from a table. In the SQL, <c>{rows}</c> selects the rows to erase, <c>$1</c> is the
/// tenant, <c>$2</c> the user, <c>$3</c> the time of the request, and <c>$4</c> and <c>$5</c> bound the event times.
/// </summary>
sealed record ErasureRule(string Description, string? Sql = null) : TableRule(Description, Sql)
{
    /// <summary>A <see cref="Range"/> that covers all of the user's rows, even for a time-range erasure.</summary>
    public const string AnyTime = "true";

    /// <summary>
    /// An SQL condition that selects which of the user's rows to erase. A NULL result, such as from a missing time,
    /// counts as true. Without a condition, erasing a whole user covers all of the user's rows, and erasing a time
    /// range covers none.
    /// </summary>
    public string? Range { get; init; }

    /// <summary>The field of the erasure receipt that reports the number of erased rows, if any.</summary>
    public string? CountedAs { get; init; }

    /// <summary>Whether the receipt includes <see cref="CountedAs"/> even if no row was erased.</summary>
    public bool ReportsZero { get; init; }

    /// <summary>The order in which tables are locked and erased. Ties are broken by table name.</summary>
    public int Order { get; init; } = int.MaxValue;

    public bool KeepsRows { get; private init; }

    public static ErasureRule Delete { get; } = new("Deleted", "DELETE FROM {table} WHERE {rows}");

    /// <param name="assignments">SET clauses. They must remove the user's id, or verification fails.</param>
    public static ErasureRule Update(string description, string assignments) =>
        new(description, $"UPDATE {{table}} SET {assignments} WHERE {{rows}}");

    /// <summary>Declares that the erasure's own code or an <c>IErasureStep</c> handles the table.</summary>
    public static ErasureRule InCode(string description) => new(description);

    public static ErasureRule Keep(string reason) => new($"Kept: {reason}") { KeepsRows = true };
}
