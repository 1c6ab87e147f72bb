namespace Pipeline.Features.Imports.Accounting;

/// <summary>
/// What one row, annotation or event of a file states. Unknown values are null. An importer either passes it to <see
/// cref="ImportAccount.LeaveOut"/> or sets it on the row's events, which must follow each other.
/// </summary>
/// <param name="where">As the user sees it in the file, such as <c>row 7</c>.</param>
sealed class FileRow(string where)
{
    /// <summary>About 30 years. An absurd value would take the precision out of all sums.</summary>
    const double MillisecondsMax = 1e12;

    public string Where => where;

    public string? UserId { get; init; }

    public string? ProjectId { get; init; }

    public DateTimeOffset? At { get; init; }

    public double? Milliseconds
    {
        get;
        init => field = value >= 0 ? Math.Min(value.Value, MillisecondsMax) : null;
    }

    public int? Objects { get; init; }

    /// <summary>A hash of a row's id, times or cells, which tells it from others that state the same.</summary>
    public UInt128? Digest { get; init; }

    /// <summary>Why the row's events carry less than the row states, if they do.</summary>
    public LeftOutReason Shortfall { get; init; } = LeftOutReason.Duplicate;

    /// <summary>The reason for events that an earlier row of the file also has.</summary>
    public LeftOutReason Repetition { get; init; } = LeftOutReason.Duplicate;

    /// <summary>Set if the row fails to state a part of its work, whose amount is therefore unknown.</summary>
    public LeftOutReason? Omission { get; init; }

    /// <summary>A row with the event's location, user, project and time.</summary>
    public static FileRow Of(ImportedEvent e, double milliseconds, int objects) =>
        new(e.Location ?? e.SourceKey)
        {
            UserId = e.UserId,
            ProjectId = e.ProjectId,
            At = e.At,
            Milliseconds = milliseconds,
            Objects = objects,
        };
}
