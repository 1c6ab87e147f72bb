namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// The earliest event of one kind for an object or task. It determines the user and bucket under which the object or
/// task is counted. Events are ordered by time, user id (as UTF-8) and event id, so their arrival order doesn't matter.
/// </summary>
sealed record FirstEvent(
    long OccurredAtUs,
    string UserId,
    Guid EventId,
    string Tool,
    string AnnotationType,
    ObjectSource Source = ObjectSource.None
)
{
    public static FirstEvent FromRow(EventRow row) =>
        new(row.OccurredAtUs, row.UserId, row.EventId, row.Tool ?? "", row.AnnotationType ?? "", row.Source);

    public static FirstEvent Earliest(FirstEvent? current, EventRow row) =>
        current is null || IsBefore(row, current) ? FromRow(row) : current;

    static bool IsBefore(EventRow row, FirstEvent current)
    {
        if (row.OccurredAtUs != current.OccurredAtUs)
            return row.OccurredAtUs < current.OccurredAtUs;
        var userOrder = Utf8Order.Compare(row.UserId, current.UserId);
        return userOrder != 0 ? userOrder < 0 : row.EventId.CompareTo(current.EventId) < 0;
    }
}

/// <summary>
/// Compares strings by their UTF-8 bytes, like PostgreSQL's <c>COLLATE "C"</c>. Ordinal UTF-16 order differs from that
/// for characters above the surrogate range.
/// </summary>
static class Utf8Order
{
    public static int Compare(string a, string b)
    {
        // Within a batch, equal user and project ids are usually the same instance.
        if (ReferenceEquals(a, b))
            return 0;
        var prefixLength = a.AsSpan().CommonPrefixLength(b);
        return prefixLength < a.Length && prefixLength < b.Length
            ? Rank(a[prefixLength]) - Rank(b[prefixLength])
            : a.Length - b.Length;
    }

    /// <summary>Surrogates, which stand for the code points beyond U+FFFF, come last.</summary>
    static int Rank(char c) =>
        c < 0xD800 ? c
        : c < 0xE000 ? c + 0x2000
        : c - 0x800;
}
