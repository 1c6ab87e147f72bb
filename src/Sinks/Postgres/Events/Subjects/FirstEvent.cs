using Pipeline.Contracts.Events;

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
    public static FirstEvent Of(EventRow row) =>
        new(row.OccurredAtUs, row.UserId, row.EventId, row.Tool ?? "", row.AnnotationType ?? "", row.Source);

    public static FirstEvent Least(FirstEvent? known, EventRow row) =>
        known is null || IsBefore(row, known) ? Of(row) : known;

    static bool IsBefore(EventRow row, FirstEvent known)
    {
        if (row.OccurredAtUs != known.OccurredAtUs)
            return row.OccurredAtUs < known.OccurredAtUs;
        var users = Utf8Order.Compare(row.UserId, known.UserId);
        return users != 0 ? users < 0 : row.EventId.CompareTo(known.EventId) < 0;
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
        var same = a.AsSpan().CommonPrefixLength(b);
        return same < a.Length && same < b.Length ? Rank(a[same]) - Rank(b[same]) : a.Length - b.Length;
    }

    /// <summary>Surrogates, which stand for the code points beyond U+FFFF, come last.</summary>
    static int Rank(char c) =>
        c < 0xD800 ? c
        : c < 0xE000 ? c + 0x2000
        : c - 0x800;
}
