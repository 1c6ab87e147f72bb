using Pipeline.Operations.Replays.Repairs;

namespace Pipeline.Operations.Replays;

enum ReplayState
{
    /// <summary>Waiting for a processor to prepare it.</summary>
    Requested,

    /// <summary>It reads the topics from the beginning, and then keeps pace with the live revision.</summary>
    Running,

    /// <summary>Readers see it.</summary>
    Live,

    /// <summary>It was rejected. <see cref="Replay.Error"/> says why.</summary>
    Refused,

    /// <summary>It is removed as soon as no consumer writes to it.</summary>
    Discarding,
}

/// <param name="Name">Null to use the revision's name.</param>
/// <param name="From">The first log time to replay. A range makes the replay partial.</param>
/// <param name="RateMax">Records per second; null for no limit.</param>
/// <param name="LongestDuration">The longest duration that counts as work; null for the live revision's.</param>
sealed record ReplayRequest(
    string? Name,
    DateTime? From = null,
    DateTime? To = null,
    int? RateMax = null,
    TimeSpan? LongestDuration = null
)
{
    /// <summary>The topics to replay; null for all.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    /// <summary>Instead of times: the first offset to replay in each partition.</summary>
    public IReadOnlyList<TopicOffset>? FromOffsets { get; init; }

    /// <summary>Instead of times: the offset before which each partition ends.</summary>
    public IReadOnlyList<TopicOffset>? ToOffsets { get; init; }

    public Repair? Repair { get; init; }
}

/// <summary>A revision that is, or was, written alongside the live one.</summary>
/// <param name="ReplacedAt">When another revision replaced it as the live one.</param>
sealed record Replay(
    string Name,
    string Revision,
    ReplayState State,
    string? Error,
    DateTime? From,
    DateTime? To,
    int? RateMax,
    TimeSpan? LongestDuration,
    DateTime RequestedAt,
    DateTime? StartedAt,
    DateTime? ReplacedAt
)
{
    /// <summary>How long a replaced revision is kept, so that the promotion can be rolled back.</summary>
    public static readonly TimeSpan RollbackPeriod = TimeSpan.FromDays(7);

    /// <inheritdoc cref="ReplayRequest.Topics"/>
    public IReadOnlyList<string>? Topics { get; init; }

    /// <inheritdoc cref="ReplayRequest.FromOffsets"/>
    public IReadOnlyList<TopicOffset>? FromOffsets { get; init; }

    /// <inheritdoc cref="ReplayRequest.ToOffsets"/>
    public IReadOnlyList<TopicOffset>? ToOffsets { get; init; }

    /// <summary>Whether it was replaced by a rollback. Making it live again is then a promotion.</summary>
    public bool IsRolledBack { get; init; }

    /// <summary>The repair that this replay introduces. It also keeps those of the live revision.</summary>
    public Repair? Repair { get; init; }

    /// <summary>Whether the live revision's repairs have changed since it was requested. It then mixes both.</summary>
    public bool IsOutdated { get; init; }

    public string OutdatedMessage =>
        $"A repair was promoted or rolled back after replay {Name} was requested, so it can't be promoted. Discard it, and start a new one.";

    /// <summary>A partial replay can be compared, but not promoted.</summary>
    public bool IsPartial =>
        From is not null || To is not null || FromOffsets is not null || ToOffsets is not null || Topics is not null;

    public string StateName => State.ToString().ToLowerInvariant();

    public string NotRunningMessage =>
        $"Replay {Name} must be running, but its state is {StateName}. {Error}".TrimEnd();
}

/// <param name="Processed">Offsets that have their outcome in the replay.</param>
/// <param name="Remaining">
/// Offsets that the live revision has stored, within the replay's range, and the replay hasn't.
/// </param>
/// <param name="IsNearLive">Whether a promotion could make up the remainder.</param>
sealed record ReplayProgress(long Processed, long Remaining, bool IsNearLive);
