namespace Pipeline.Sinks.Redaction;

/// <summary>
/// Selects the user's events to erase: those received up to <see cref="ReceivedUntil"/> and, if there is a range, with
/// an event time in [From, To).
/// </summary>
sealed record ErasureRequest(
    Guid Id,
    string Tenant,
    string UserId,
    DateTime ReceivedUntil,
    DateTime? From,
    DateTime? To
)
{
    /// <summary>Other spellings of the user's id under which data is stored.</summary>
    public string[] OtherSpellings { get; init; } = [];

    /// <summary>
    /// True for the erasures of 0.5.0 and earlier, which take any nested text or filter value that equals the id for
    /// the user. What they removed can't be brought back, so they keep that meaning.
    /// </summary>
    public bool CoversOtherTexts { get; init; }

    /// <summary>One request per spelling, because ids may be stored as they were sent.</summary>
    public IEnumerable<ErasureRequest> PerSpelling =>
        OtherSpellings.Prepend(UserId).Select(user => this with { UserId = user, OtherSpellings = [] });

    /// <summary>
    /// The id as a JSON string, for searching raw bytes. The variants have non-ASCII characters unescaped, escaped in
    /// lowercase hex, and escaped in uppercase hex.
    /// </summary>
    internal byte[][] QuotedUserIds =>
        [
            .. new[] { QuoteUserId(null), QuoteUserId("x4"), QuoteUserId("X4") }
                .Distinct()
                .Select(Encoding.UTF8.GetBytes),
        ];

    string QuoteUserId(string? hexFormat) => $"\"{string.Concat(UserId.Select(c => Escape(c, hexFormat)))}\"";

    static string Escape(char c, string? hexFormat) =>
        c is '"' or '\\' ? $"\\{c}"
        : char.IsAscii(c) || hexFormat is null ? $"{c}"
        : $"\\u{((int)c).ToString(hexFormat, CultureInfo.InvariantCulture)}";

    internal bool IsUnbounded => From is null && To is null;

    internal DateTime OccurredFrom => From ?? TimeLimits.Beginning;

    internal DateTime OccurredTo => To ?? TimeLimits.End;

    /// <summary>The parameters $1 to $5 of an erasure's SQL statements.</summary>
    internal object[] Parameters => [Tenant, UserId, ReceivedUntil, OccurredFrom, OccurredTo];
}

/// <summary>Retention has deleted events in the erasure's range, so the aggregates can't be recomputed.</summary>
/// <param name="from">A range that starts at this time or later can be erased.</param>
sealed class RowsExpiredException(DateTime from)
    : Exception(
        $"Retention may have dropped the events from before {from:u}, and their metrics can't be recomputed without them."
    )
{
    public DateTime From => from;
}
