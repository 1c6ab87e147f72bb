namespace Pipeline.Analysis.Replays;

enum JobReplayState
{
    /// <summary>Waiting for a processor with the role <c>analysis</c>.</summary>
    Requested,
    Running,

    /// <summary>Every job in its scope has an outcome.</summary>
    Done,

    /// <summary>The replay was rejected. <see cref="JobReplay.Note"/> has the reason.</summary>
    Refused,

    /// <summary>Its rows are being deleted.</summary>
    Discarding,
}

/// <summary>Which jobs to replay, and with which algorithm. Null means no restriction.</summary>
/// <param name="AsAlgorithm">The algorithm to run instead of the job's own.</param>
/// <param name="From">The earliest record timestamp, inclusive.</param>
/// <param name="To">The latest record timestamp, exclusive.</param>
sealed record JobReplayScope(
    string? Algorithm = null,
    string? AsAlgorithm = null,
    string? Tenant = null,
    DateTime? From = null,
    DateTime? To = null
);

/// <param name="RequestsMax">The replay ends after this many jobs.</param>
/// <param name="RateMax">Jobs per second, or null for no limit.</param>
/// <param name="Executed">The number of jobs that have an outcome.</param>
/// <param name="KeptBytes">The size of the stored results. Only results that differ are stored.</param>
/// <param name="RecordsRead">The number of records in its ranges that have been read.</param>
sealed record JobReplay(
    string Name,
    JobReplayState State,
    string? Note,
    string? Algorithm,
    string? AsAlgorithm,
    string? Tenant,
    DateTime? LoggedFrom,
    DateTime? LoggedTo,
    int RequestsMax,
    int? RateMax,
    int Executed,
    long KeptBytes,
    long RecordsRead,
    long RecordsLeft,
    DateTime RequestedAt,
    DateTime? StartedAt,
    DateTime? FinishedAt
)
{
    /// <summary>Enough for one job every six seconds for a week.</summary>
    public const int DefaultJobLimit = 100_000;

    /// <summary>The limit for <see cref="RequestsMax"/>. A job takes a few hundred bytes plus its results.</summary>
    public const int MaxJobLimit = 1_000_000;

    /// <summary>The number of replays that can be stored at a time.</summary>
    public const int MaxReplays = 100;

    /// <summary>A replay ends when its stored results reach this size, and its note says so.</summary>
    public const long MaxStoredBytes = 1L << 30;

    const int MaxNameLength = 64;

    public static bool IsValidName(string name) =>
        name is { Length: > 0 and <= MaxNameLength } and [not '.', ..]
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}

/// <summary>The offsets that a replay reads from one partition.</summary>
/// <param name="Next">The first record that has no outcome yet.</param>
/// <param name="End">The first offset after the range.</param>
sealed record JobReplayRange(string Topic, string TopicId, int Partition, long Next, long End);
