namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Measures the age of the backlog, and the deadline for storing it before Kafka's retention time ends.
/// </summary>
sealed class UnreadAge(TimeProvider clock)
{
    /// <summary>A tenth of the retention time is left for the processors to catch up.</summary>
    const double UsableShare = 0.9;

    Dictionary<int, HeldOffsets> _before = [];
    DateTimeOffset _beforeAt;

    /// <returns>Records appended per second since the last <see cref="LookAsync"/>, or null before the first.</returns>
    public double? RateUntil(Dictionary<int, HeldOffsets> held) =>
        _before.Count == 0
            ? null
            : held.Sum(h => Math.Max(0, h.Value.End - _before.GetValueOrDefault(h.Key, h.Value).End))
                / Math.Max(1, (clock.GetUtcNow() - _beforeAt).TotalSeconds);

    /// <returns>The backlog and the deadline for storing it. The deadline is null if nothing can expire.</returns>
    public async Task<(Unstored Unstored, DateTimeOffset? StoreBy)> LookAsync(
        TopicLog topic,
        long? keptMs,
        Dictionary<int, HeldOffsets> held,
        IReadOnlyDictionary<int, long> next
    )
    {
        var now = clock.GetUtcNow();
        var unread = held.Select(h =>
                (Partition: h.Key, h.Value.End, Next: Math.Max(h.Value.Start, next.GetValueOrDefault(h.Key)))
            )
            .Where(p => p.Next < p.End)
            .ToList();
        var (before, beforeAt) = (_before, _beforeAt);
        (_before, _beforeAt) = (held, now);
        if (unread.Count == 0)
            return (new Unstored(0, null), null);
        var places = unread.ToDictionary(p => p.Partition, p => p.Next);
        // If the processors keep up, the whole backlog arrived after the previous measurement and no lookup is needed.
        var isRecent = places.All(u => before.TryGetValue(u.Key, out var then) && u.Value >= then.End);
        var oldest = isRecent ? beforeAt : await topic.OldestAsync(places, now);
        return (new Unstored(unread.Sum(p => p.End - p.Next), isRecent ? null : oldest), StoreBy(oldest, keptMs));
    }

    static DateTimeOffset? StoreBy(DateTimeOffset oldest, long? keptMs) =>
        keptMs * UsableShare is { } usable && usable < (DateTimeOffset.MaxValue - oldest).TotalMilliseconds
            ? oldest.AddMilliseconds(usable)
            : null;
}
