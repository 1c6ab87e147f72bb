namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>A wall-clock time, or just a date.</summary>
/// <param name="TimeOfDay">Null if there is only a date.</param>
/// <param name="Offset">Null if the table's time zone applies.</param>
readonly record struct WallTime(DateOnly Date, TimeSpan? TimeOfDay, TimeSpan? Offset)
{
    /// <summary>
    /// A time that daylight saving skips is read with the offset from before the change. A time that occurs twice is
    /// the first occurrence (RFC 5545, 3.3.5).
    /// </summary>
    public DateTimeOffset In(TimeZoneInfo zone)
    {
        var local = Date.ToDateTime(TimeOnly.MinValue) + (TimeOfDay ?? TimeSpan.Zero);
        if (Offset is { } offset)
            return new DateTimeOffset(local, offset);
        var before = local;
        while (zone.IsInvalidTime(before))
            before = before.AddMinutes(-30);
        return new DateTimeOffset(
            local,
            zone.IsAmbiguousTime(local) ? zone.GetAmbiguousTimeOffsets(local).Max() : zone.GetUtcOffset(before)
        );
    }

    /// <summary>Part of row keys, so it must never change. It is the same for an instant in any offset.</summary>
    public override string ToString()
    {
        var local = Date.ToDateTime(TimeOnly.MinValue) + (TimeOfDay ?? TimeSpan.Zero) - (Offset ?? TimeSpan.Zero);
        return local.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);
    }
}

/// <summary>The content of a row.</summary>
/// <param name="End">When the work ended, or the day on which it was done.</param>
/// <param name="Milliseconds">How long it took, or null if unknown.</param>
/// <param name="Objects">The number of objects created.</param>
sealed record WorkEntry(string UserId, string ProjectId, WallTime End, double? Milliseconds, int Objects)
{
    /// <summary>
    /// The count that goes into the row's key. Here <c>1.000</c> is always 1, regardless of the decimal sign. If a
    /// later version of the table reveals that it means 1000, the key stays the same, so the missing objects are added
    /// and none is counted twice.
    /// </summary>
    public int ObjectsInKey { get; init; } = Objects;

    /// <summary>When the work started, if the table has start times.</summary>
    public WallTime? Start { get; init; }

    public string? Id { get; init; }

    public string? TaskId { get; init; }

    public string? AnnotationType { get; init; }

    /// <summary>The task's status, or null if the row has none.</summary>
    public string? Status { get; init; }

    public string? Reviewer { get; init; }

    /// <summary>Distinguishes the submissions of several people for the same task.</summary>
    public string? SubmissionId { get; init; }

    /// <summary>The time to deduct from the duration, or from the time between start and end.</summary>
    public TimeSpan Break { get; init; }

    /// <summary>Whether the row has a break that its duration may still include.</summary>
    public bool HasUnclearBreak { get; init; }

    public bool HasOnlyDate => Start is null && End.TimeOfDay is null;

    /// <summary>
    /// Everything that distinguishes rows. The separator is a control character, which no id can contain.
    /// </summary>
    public string Identity =>
        string.Join('\n', UserId, ProjectId, TaskId, Start, End, Milliseconds, ObjectsInKey, AnnotationType)
        + (Break > TimeSpan.Zero ? $"\n{Break.Ticks}" : "");
}
