namespace Pipeline.Features.Imports.Uploads.Uncounted;

/// <param name="IsTruncated">Whether there is more. Choose a shorter time to see it.</param>
sealed record UncountedList(IReadOnlyList<UncountedItem> Uncounted, bool IsTruncated);

/// <summary>A rejected row, or hours of a row that don't count. What couldn't be read is null.</summary>
/// <param name="ImportId">Null for an outlier, which is found in the stored events.</param>
/// <param name="Reason">A stable code.</param>
/// <param name="Detail">Null if the person is unknown, or if privacy rules are on.</param>
/// <param name="CanCount">Whether it is a held row, which a lead can count as it is.</param>
sealed record UncountedItem(
    Guid Id,
    Guid? ImportId,
    string? File,
    string Where,
    string Reason,
    string? Detail,
    int Rows,
    string? UserId,
    string? ProjectId,
    DateOnly? Date,
    double? Hours,
    int? Objects,
    bool CanCount = false
);

/// <param name="Dismissed">The number of items that were still open.</param>
sealed record Dismissal(int Dismissed);
