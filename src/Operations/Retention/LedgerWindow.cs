namespace Pipeline.Operations.Retention;

/// <summary>How long a topic keeps records.</summary>
/// <param name="Retention">Null means forever.</param>
/// <param name="Segment">Kafka deletes whole segments, so records can stay this much longer.</param>
/// <param name="UsesLogAppendTime">
/// False if records carry their producer's time. Then log times come from the processor's clock, and don't show how far
/// a partition is stored.
/// </param>
/// <param name="OldestRecordAt">
/// Only for a managed topic, which keeps unstored records longer than its retention: no remaining record is older.
/// </param>
sealed record TopicRetention(
    string Topic,
    TimeSpan? Retention,
    TimeSpan Segment,
    bool UsesLogAppendTime,
    DateTime? OldestRecordAt = null
)
{
    /// <summary>The topic has no record from before the returned time.</summary>
    public DateTime KeepsFrom(DateTime now) =>
        now - Retention!.Value - Segment is var expired && OldestRecordAt < expired ? OldestRecordAt.Value : expired;
}

/// <param name="IsAtEnd">The partition is stored up to its end offset.</param>
readonly record struct PartitionProgress(PartitionPosition Position, bool IsAtEnd);

/// <summary>
/// How long ids are kept even without their rows: as long as a topic can deliver a copy of an event, plus seven days
/// for clients that resend it.
/// </summary>
/// <param name="Length">Null means forever.</param>
/// <param name="Error">Why the configured window is too short; null if it isn't.</param>
sealed record LedgerWindow(TimeSpan? Length, string? Error, IReadOnlyList<TopicRetention> Topics)
{
    static readonly TimeSpan ClientRetention = TimeSpan.FromDays(7);

    public static LedgerWindow Of(TimeSpan? configured, IReadOnlyList<TopicRetention> topics)
    {
        if (topics.Any(t => t.Retention is null))
            return new LedgerWindow(null, null, topics);
        var longest = topics.MaxBy(t => t.Retention)!;
        var needed = longest.Retention!.Value + ClientRetention;
        var source = longest.OldestRecordAt is null
            ? $"retention.ms = {(long)longest.Retention.Value.TotalMilliseconds}"
            : "Pipeline:Retention:Records";
        return new LedgerWindow(
            configured ?? needed,
            configured < needed
                ? $"Pipeline:Retention:Ledger is {Text(configured.Value)}, but topic {longest.Topic} keeps records for {Text(longest.Retention.Value)} ({source}). Set Ledger to at least {Text(needed)}, which is 7 days more, or remove the setting."
                : null,
            topics
        );
    }

    /// <summary>
    /// The log time up to which every partition is stored. For a partition that is stored to its end, that is now. For
    /// any other it is the time of its newest row, but no older than the topic's records, so that a partition without
    /// a consumer blocks trimming only while it can still deliver them.
    /// </summary>
    /// <returns>The time, and the partition that holds it back, if any.</returns>
    public (DateTime At, PartitionPosition? Slowest) Slowest(DateTime now, IEnumerable<PartitionProgress> partitions)
    {
        var slowest = (At: now, Partition: (PartitionPosition?)null);
        foreach (var (position, isAtEnd) in partitions)
        {
            var topic = Topics.FirstOrDefault(t => t.Topic == position.Topic) ?? Topics.MaxBy(t => t.Retention)!;
            var earliest = topic.KeepsFrom(now);
            var at =
                isAtEnd ? now
                : topic.UsesLogAppendTime && position.NewestLoggedAt > earliest ? position.NewestLoggedAt.Value
                : earliest;
            if (at < slowest.At)
                slowest = (at, position);
        }
        return slowest;
    }

    /// <summary>The time between two sweeps of the ledger: a day, or less for a short window.</summary>
    public TimeSpan Step => TimeSpan.FromTicks(Math.Min(TimeSpan.TicksPerDay, Length!.Value.Ticks / 8));

    static string Text(TimeSpan time) =>
        time.TotalDays >= 1
            ? FormattableString.Invariant($"{time.TotalDays:0.##} days")
            : FormattableString.Invariant($"{time.TotalHours:0.##} hours");
}
