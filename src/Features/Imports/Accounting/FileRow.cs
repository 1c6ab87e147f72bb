namespace Pipeline.Features.Imports.Accounting;

/// <summary>
/// The work that one row, annotation or event of a file reports. Unknown values are null. An importer either passes it
/// to <see cref="ImportAccount.LeaveOut"/>, or sets it on each of the row's events and adds those events consecutively.
/// </summary>
/// <param name="where">The location as the user sees it in the file, such as <c>row 7</c>.</param>
sealed class FileRow(string where)
{
    /// <summary>
    /// Durations are capped at about 30 years, because one absurd value would make every floating-point sum imprecise.
    /// </summary>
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

    /// <summary>A hash of the row's id, times or cells. It distinguishes rows whose other values are equal.</summary>
    public UInt128? Digest { get; init; }

    /// <summary>The reason to report if the row's events add up to less work than the row has.</summary>
    public LeftOutReason Shortfall { get; init; } = LeftOutReason.Duplicate;

    /// <summary>The reason to report for events that an earlier row of the file has already produced.</summary>
    public LeftOutReason Repetition { get; init; } = LeftOutReason.Duplicate;

    /// <summary>
    /// Set if the row leaves out a part of its work, for example because its end time is empty. The amount of that work
    /// is unknown.
    /// </summary>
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
