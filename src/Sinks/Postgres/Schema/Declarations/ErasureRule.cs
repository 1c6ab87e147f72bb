namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>
/// How a user is erased from a table. In the SQL, <c>{rows}</c> selects the rows to erase, <c>$1</c> is the tenant,
/// <c>$2</c> the user, <c>$3</c> the time of the request, and <c>$4</c> to <c>$5</c> the range of event times.
/// </summary>
sealed record ErasureRule(string Description, string? Sql = null) : TableRule(Description, Sql)
{
    /// <summary>For <see cref="Range"/>: even the erasure of a time range covers all of the user's rows.</summary>
    public const string AnyTime = "true";

    /// <summary>
    /// Selects the user's rows that a request covers. If null, the erasure of a whole user covers all of them, and
    /// that of a time range covers none. A row for which it is unknown, because a time is null, is covered.
    /// </summary>
    public string? Range { get; init; }

    /// <summary>The field of the receipt that counts the rows, or null for none.</summary>
    public string? CountedAs { get; init; }

    /// <summary>Whether the receipt has that field even if no row was erased.</summary>
    public bool ReportsZero { get; init; }

    /// <summary>Tables are erased, and so locked, in this order, and then by name.</summary>
    public int Order { get; init; } = int.MaxValue;

    public bool KeepsRows { get; private init; }

    public static ErasureRule Delete { get; } = new("Deleted", "DELETE FROM {table} WHERE {rows}");

    /// <param name="assignments">Must remove the user's id, or the erasure is never verified.</param>
    public static ErasureRule Update(string description, string assignments) =>
        new(description, $"UPDATE {{table}} SET {assignments} WHERE {{rows}}");

    /// <summary>The erasure has its own code for this table, or a feature registers an <c>IErasureStep</c>.</summary>
    public static ErasureRule InCode(string description) => new(description);

    public static ErasureRule Keep(string reason) => new($"Kept: {reason}") { KeepsRows = true };
}
