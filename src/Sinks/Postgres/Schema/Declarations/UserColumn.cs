namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>A column with user ids. The name of a plain text column converts to this type implicitly.</summary>
/// <param name="IdsSql">An SQL expression that returns the id, or the set of ids, in a row.</param>
/// <param name="MatchSql">
/// An SQL condition for rows with user <c>$2</c>. <c>{0}</c> is the table's schema followed by a dot.
/// </param>
sealed record UserColumn(string Name, string IdsSql, string MatchSql)
{
    /// <summary>
    /// Whether the values aren't meant as user ids, although they may equal one. An erasure leaves such a row, and
    /// counts it as kept, unless it <see cref="Redaction.ErasureRequest.CoversOtherTexts"/>.
    /// </summary>
    public bool IsOtherText { get; init; }

    public static implicit operator UserColumn(string name) => new(name, name, $"{name} = $2");

    public static UserColumn InArray(string name) => new(name, $"unnest({name})", $"$2 = ANY ({name})");

    /// <summary>A column of a composite type with the field <c>user_id</c>.</summary>
    public static UserColumn InComposite(string name) => new(name, $"({name}).user_id", $"({name}).user_id = $2");
}
