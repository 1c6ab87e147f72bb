using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>One stored event.</summary>
/// <param name="Data">A JSON object with the fields that can be queried.</param>
/// <param name="IsExtra">Whether the row isn't part of its page, and only shows that more events follow.</param>
sealed record NamedEventRow(
    DateTime OccurredAt,
    DateTime LoggedAt,
    int LogId,
    long Offset,
    string EventType,
    string UserId,
    string ProjectId,
    string? Tool,
    string? Version,
    string? TaskId,
    string? SessionId,
    string Data,
    bool IsExtra
);

/// <param name="Next">The position after which the next page starts, or null if this is the last page.</param>
sealed record NamedEventPage(List<NamedEventRow> Rows, NamedEventPosition? Next);

/// <summary>The sort key of an event.</summary>
sealed record NamedEventPosition(DateTime OccurredAt, DateTime LoggedAt, int LogId, long Offset)
    : IPageKey<NamedEventPosition>
{
    public static int MaxParts => 4;

    public object[] ToParts() => [OccurredAt, LoggedAt, LogId, Offset];

    public static NamedEventPosition? FromParts(string[] parts) =>
        parts.Length == MaxParts
        && Pager.ParseTime(parts[0]) is { } occurredAt
        && Pager.ParseTime(parts[1]) is { } loggedAt
        && Pager.ParseNumber(parts[2]) is >= 0 and <= int.MaxValue and var logId
        && Pager.ParseNumber(parts[3]) is { } offset
            ? new(occurredAt, loggedAt, (int)logId, offset)
            : null;
}
