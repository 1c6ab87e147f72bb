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
    /// <summary>When the user gave these answers, which decides whether an erasure covers them. Null if unknown.</summary>
    public DateTimeOffset? AnsweredAt { get; init; } = At;
}

/// <summary>The labels of an import, including gold, predictions and withdrawals.</summary>
/// <param name="Accepted">The number that were accepted, or would be in a dry run.</param>
/// <param name="AlreadyKnown">The number that were imported earlier. Null if that wasn't checked.</param>
/// <param name="Rejected">The number that are malformed or too large. The first ones have a warning.</param>
/// <param name="Erased">The number that were left out because their person was erased.</param>
sealed record LabelCounts(int Accepted, int? AlreadyKnown, int Rejected, int Erased)
{
    internal int Counted => Accepted + (AlreadyKnown ?? 0);
}
