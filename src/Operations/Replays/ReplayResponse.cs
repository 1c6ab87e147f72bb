using System.Text.Json.Serialization;
using Pipeline.Metrics;
using Pipeline.Operations.Replays.Repairs;

namespace Pipeline.Operations.Replays;

/// <param name="State">
/// One of requested, running, live, refused or discarding. A running replay also stores new events as they arrive.
/// </param>
/// <param name="LongestDurationS">The longest duration that counts as work in this revision.</param>
/// <param name="Passed">The number of offsets that the replay has processed.</param>
/// <param name="Left">The number of offsets that the replay has yet to process.</param>
/// <param name="IsNearLive">Whether so few offsets are left that a promotion could make them up.</param>
/// <param name="PerS">The average number of offsets per second so far; null if unknown.</param>
/// <param name="LeftS">The estimated seconds until the replay has caught up; null if unknown.</param>
/// <param name="ReplacedAt">When another revision replaced this one. It is kept for seven days after that.</param>
/// <param name="IsRolledBack">Whether a rollback replaced it. Making it live again is then a promotion.</param>
/// <param name="Topics">The topics that a partial replay is limited to; null for all.</param>
/// <param name="Points">
/// For the live revision, the progress of rewriting InfluxDB's points: waiting, writing, written, kept (outdated
/// points couldn't be deleted) or not_configured. Null for other revisions.
/// </param>
/// <param name="PointsFrom">The points from this time on are rewritten. Null if none or all of them are.</param>
/// <param name="RestatedFrom">
/// Days before this one keep the previous live metrics, because their events have expired. Null if all days were
/// recomputed.
/// </param>
/// <param name="Repair">The repair that the replay introduces, or null.</param>
sealed record ReplayResponse(
    string Name,
    string Revision,
    string State,
    string? Error,
    DateTime? From,
    DateTime? To,
    int? Rate,
    double? LongestDurationS,
    long Passed,
    long Left,
    bool IsNearLive,
    double? PerS,
    double? LeftS,
    DateTime RequestedAt,
    DateTime? StartedAt,
    DateTime? ReplacedAt,
    bool IsRolledBack,
    string? FromOffsets,
    string? ToOffsets,
    IReadOnlyList<string>? Topics,
    string? Points,
    DateTime? PointsFrom,
    DateTime? RestatedFrom,
    Repair? Repair
)
{
    /// <summary>What the operator should know after promoting a repair. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    internal static async Task<ReplayResponse> ReadAsync(
        ReplayStore replays,
        Replay replay,
        CancellationToken cancellationToken
    )
    {
        var (processed, remaining, isNearLive) = await replays.ProgressAsync(replay, cancellationToken);
        var points = await replays.PointsAsync(replay, cancellationToken);
        var seconds = (TimeProvider.System.GetUtcNow().UtcDateTime - replay.StartedAt)?.TotalSeconds ?? 0;
        var hasRate = processed > 0 && remaining > 0 && seconds > 0;
        return new ReplayResponse(
            replay.Name,
            replay.Revision,
            replay.StateName,
            replay.Error
                ?? points?.Problem
                ?? (
                    replay.IsOutdated
                        ? replay.OutdatedMessage
                        : await replays.WhyRepairWaitsAsync(replay, cancellationToken)
                ),
            replay.From,
            replay.To,
            replay.RateMax,
            (await replays.LongestDurationAsync(replay, cancellationToken))?.TotalSeconds,
            processed,
            remaining,
            isNearLive,
            hasRate ? Math.Round(processed / seconds) : null,
            hasRate ? Math.Round(seconds * remaining / processed) : null,
            replay.RequestedAt,
            replay.StartedAt,
            replay.ReplacedAt,
            replay.IsRolledBack,
            replay.FromOffsets is null ? null : string.Join(',', replay.FromOffsets),
            replay.ToOffsets is null ? null : string.Join(',', replay.ToOffsets),
            replay.Topics,
            points is null ? null : JsonNamingPolicy.SnakeCaseLower.ConvertName($"{points.State}"),
            // The last range starts at InfluxDB's earliest time, which is not a useful date.
            points?.From >= TimeLimits.Beginning
                ? points.From
                : null,
            await replays.RestatedFromAsync(replay, cancellationToken),
            replay.Repair
        );
    }
}

sealed record ReplayList(IReadOnlyList<ReplayResponse> Replays);
