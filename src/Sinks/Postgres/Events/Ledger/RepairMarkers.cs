namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>
/// What the ledger has instead of a digest if a repair has changed or dropped the event. Every later event with that id
/// is a duplicate, because the original can't be compared any more.
/// </summary>
static class RepairMarkers
{
    public const string ChangedSql = @"'\x01'::bytea",
        DroppedSql = @"'\x02'::bytea",
        AllSql = $"({ChangedSql}, {DroppedSql})";

    public static ReadOnlySpan<byte> Changed => [1];

    public static bool Contains(ReadOnlySpan<byte> digest) => digest is [1 or 2];
}
