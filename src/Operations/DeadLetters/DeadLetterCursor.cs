using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters;

/// <summary>The sort key of the last dead letter on a page.</summary>
/// <param name="Until">
/// When a redrive or discard started. It skips later failures, or it would never end while dead letters keep arriving.
/// Null for lists, which start with the newest.
/// </param>
sealed record DeadLetterCursor(DateTime FailedFirst, DeadLetterPosition Position, DateTime? Until = null)
    : IPageKey<DeadLetterCursor>
{
    public static int MaxParts => 6;

    public static DeadLetterCursor Of(StoredDeadLetter deadLetter) => new(deadLetter.FailedFirst, deadLetter.Position);

    public object[] ToParts()
    {
        object[] key = [FailedFirst, Position.Consumer, Position.TopicId, Position.Partition, Position.Offset];
        return Until is { } until ? [.. key, until] : key;
    }

    public static DeadLetterCursor? FromParts(string[] parts) =>
        parts.Length >= 5
        && !parts.Any(part => part.Any(char.IsControl))
        && Pager.ParseTime(parts[0]) is { } failedFirst
        && Pager.ParseNumber(parts[3]) is >= 0 and <= int.MaxValue and var partition
        && Pager.ParseNumber(parts[4]) is { } offset
        && (parts.Length == 5 ? null : Pager.ParseTime(parts[5])) is var until
        && (parts.Length == 5 || until is not null)
            ? new(failedFirst, new(parts[1], parts[2], (int)partition, offset), until)
            : null;

    /// <param name="comparison"><c>&lt;</c> for older dead letters, <c>&gt;</c> for newer ones.</param>
    public void AddTo(WhereClause where, string comparison) =>
        where.And(
            $"""(failed_first, consumer, topic_id, partition, "offset") {comparison} """
                + $"({string.Join(", ", ToParts()[..5].Select(where.Bind))})"
        );
}
