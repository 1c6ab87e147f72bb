namespace Pipeline.Ingest.Backlog;

/// <summary>Measures the backlog's age, and the deadline for storing the backlog before it expires.</summary>
sealed class BacklogAgeTracker(TimeProvider clock)
{
    /// <summary>A tenth of the retention time is left for the processors to catch up.</summary>
    const double UsableFraction = 0.9;

    Dictionary<int, OffsetRange> _previous = [];
    DateTimeOffset _previousAt;

    /// <returns>
    /// Records appended per second since the last <see cref="MeasureAsync"/>, or null before the first.
    /// </returns>
    public double? GetAppendRate(Dictionary<int, OffsetRange> ranges) =>
        _previous.Count == 0
            ? null
            : ranges.Sum(r => Math.Max(0, r.Value.End - _previous.GetValueOrDefault(r.Key, r.Value).End))
                / Math.Max(1, (clock.GetUtcNow() - _previousAt).TotalSeconds);

    /// <returns>The backlog and the deadline for storing it. The deadline is null if nothing can expire.</returns>
    public async Task<(UnstoredSummary Unstored, DateTimeOffset? Deadline)> MeasureAsync(
        TopicInspector topic,
        long? retentionMs,
        Dictionary<int, OffsetRange> ranges,
        IReadOnlyDictionary<int, long> nextOffsets
    )
    {
        var now = clock.GetUtcNow();
        var unstored = ranges
            .Select(r =>
                (Partition: r.Key, r.Value.End, Next: Math.Max(r.Value.Start, nextOffsets.GetValueOrDefault(r.Key)))
            )
            .Where(p => p.Next < p.End)
            .ToList();
        var (previous, previousAt) = (_previous, _previousAt);
        (_previous, _previousAt) = (ranges, now);
        if (unstored.Count == 0)
            return (new UnstoredSummary(0, null), null);
        var firstUnstored = unstored.ToDictionary(p => p.Partition, p => p.Next);
        // If the processors keep up, the whole backlog arrived after the previous measurement and no lookup is needed.
        var isRecent = firstUnstored.All(u =>
            previous.TryGetValue(u.Key, out var previousRange) && u.Value >= previousRange.End
        );
        var oldest = isRecent ? previousAt : await topic.GetOldestTimestampAsync(firstUnstored, now);
        return (
            new UnstoredSummary(unstored.Sum(p => p.End - p.Next), isRecent ? null : oldest),
            GetDeadline(oldest, retentionMs)
        );
    }

    static DateTimeOffset? GetDeadline(DateTimeOffset oldest, long? retentionMs) =>
        retentionMs * UsableFraction is { } usableMs && usableMs < (DateTimeOffset.MaxValue - oldest).TotalMilliseconds
            ? oldest.AddMilliseconds(usableMs)
            : null;
}
