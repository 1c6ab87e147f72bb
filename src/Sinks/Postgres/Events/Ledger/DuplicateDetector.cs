namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>The ledger entry of an id from an earlier batch: the event's digest and the position of its row.</summary>
sealed record KnownEvent(byte[] Digest, int LogId, long Offset, DateTime LoggedAt)
{
    /// <summary>The stored event, read only if the digests differ. Null if its row expired or was erased.</summary>
    public byte[]? Value { get; set; }
}

/// <summary>
/// Classifies the events of one transaction as new, duplicate or conflicting. Among events with the same id, the
/// original is the first to be committed or, within a transaction, the first by partition and offset.
/// </summary>
sealed class DuplicateDetector
{
    readonly Dictionary<LedgerKey, EventRow> _firstByKey;
    readonly List<EventRow> _repeats = [];
    readonly List<EventRow> _laterCopies = [];
    readonly List<EventRow> _undone = [];
    readonly Dictionary<LedgerKey, KnownEvent> _known = [];

    public DuplicateDetector(IReadOnlyCollection<EventRow> rows)
    {
        _firstByKey = new Dictionary<LedgerKey, EventRow>(rows.Count);
        foreach (var row in rows)
            if (row.IsUndone)
                _undone.Add(row);
            else if (row.IsLaterCopy)
                _laterCopies.Add(row);
            else if (!_firstByKey.TryAdd(row.Key, row))
                _repeats.Add(row);
        FirstOccurrences = [.. _firstByKey.Values];
    }

    /// <summary>The first event with each id in the transaction, by partition and then by offset.</summary>
    public List<EventRow> FirstOccurrences { get; }

    public int KnownCount => _known.Count;

    public void MarkKnown(EventRow row, KnownEvent known) => _known.Add(row.Key, known);

    /// <summary>
    /// Returns the known events whose stored JSON must be read because the digests differ. The difference may be a
    /// conflict, or only formatting. Erased, repaired, mapped and imported events aren't compared.
    /// </summary>
    public IEnumerable<KnownEvent> GetDigestMismatches() =>
        FirstOccurrences
            .Concat(_repeats)
            .Where(r =>
                _known.TryGetValue(r.Key, out var known)
                && known.Digest.Length > 0
                && !DigestsEqual(known.Digest, r.Digest)
                && !RepairMarkers.Contains(known.Digest)
                && !r.IsIdentifiedById
            )
            .Select(r => _known[r.Key])
            .Distinct();

    public ResolvedEvents Resolve()
    {
        List<EventRow> newEvents = new(FirstOccurrences.Count),
            duplicates = [.. _laterCopies],
            conflicting = [],
            dropped = [.. _undone];
        foreach (var row in FirstOccurrences)
        {
            if (!_known.TryGetValue(row.Key, out var known))
                (row.IsErased ? dropped : newEvents).Add(row);
            else
                (IsDuplicate(row, known.Digest, known.Value.AsSegment()) ? duplicates : conflicting).Add(row);
        }
        foreach (var row in _repeats)
        {
            var first = _firstByKey[row.Key];
            var isDuplicate = _known.TryGetValue(row.Key, out var known)
                ? IsDuplicate(row, known.Digest, known.Value.AsSegment())
                : IsDuplicate(
                    row,
                    first.Digest,
                    first.IsErased || first.IsRedacted || first.IsRepaired ? default : first.Value
                );
            (isDuplicate ? duplicates : conflicting).Add(row);
        }
        // A replay's ledger starts with the ids of erased events. Count those events as dropped, not as duplicates.
        dropped.AddRange(duplicates.Where(r => r.IsErased));
        duplicates.RemoveAll(r => r.IsErased);
        return new ResolvedEvents(newEvents, duplicates, conflicting) { Dropped = dropped };
    }

    /// <summary>
    /// An event with a known id is a duplicate if its content is the same. The content is not compared if the stored
    /// row is gone or repaired, if a tombstone covers the event (a dead letter would keep erased data), or if its id
    /// alone identifies it.
    /// </summary>
    static bool IsDuplicate(EventRow row, ReadOnlySpan<byte> digest, ArraySegment<byte> value) =>
        row.IsErased
        || DigestsEqual(digest, row.Digest)
        || value.Array is null
        || row.IsIdentifiedById
        || JsonComparison.AreEquivalent([.. value], [.. row.Value]);

    static bool DigestsEqual(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) => a.SequenceEqual(b);
}
