using Pipeline.Contracts.Labels;

namespace Pipeline.Features.Imports.Labels;

/// <summary>A label that an importer has found.</summary>
/// <param name="Key">Identifies it within its source. The event id is derived from it, so it can never change.</param>
/// <param name="Location">Where it is in the file, for warnings.</param>
sealed record ImportedLabel(
    string Key,
    DateTimeOffset At,
    string UserId,
    string ProjectId,
    Label Label,
    string Location
)
{
    /// <summary>
    /// When the user gave these answers, which decides whether an erasure covers them. Null if unknown.
    /// </summary>
    public DateTimeOffset? AnsweredAt { get; init; } = At;
}

/// <summary>The labels of an import, including gold, predictions and withdrawals.</summary>
/// <param name="Accepted">The number that were accepted, or would be in a dry run.</param>
/// <param name="AlreadyKnown">The number that were imported earlier. Null if that wasn't checked.</param>
/// <param name="Rejected">The number that are malformed or too large. The first ones have a warning.</param>
/// <param name="Erased">The number that were left out because their person was erased.</param>
sealed record LabelCounts(int Accepted, int? AlreadyKnown, int Rejected, int Erased)
{
    /// <summary>
    /// The number of filled cells in a table's label and gold columns, without repeats of a task's gold. It equals
    /// the sum of the other numbers. Null unless labels were read from a table.
    /// </summary>
    public int? InFile { get; init; }

    /// <summary>The answers of a table that are well-formed, but aren't stored.</summary>
    public IReadOnlyList<LeftOutLabels> LeftOut { get; init; } = [];

    internal int Counted => Accepted + (AlreadyKnown ?? 0);
}

/// <summary>The answers that are left out for one reason.</summary>
/// <param name="Reason">A stable code.</param>
/// <param name="Where">Such as <c>rows 2-5, 9</c>.</param>
/// <param name="NeedsAttention">Whether an answer may be lost by mistake.</param>
sealed record LeftOutLabels(string Reason, string Detail, int Labels, string Where, bool NeedsAttention);
