namespace Pipeline.Features.Imports.Labels.LabelStudio;

/// <summary>
/// The state of a task in an export or a connector's pull. Neither reports deletions, so a deleted annotation is
/// detected by its absence.
/// </summary>
/// <param name="CompleteAt">
/// The time up to which the list of annotations is complete. An annotation that was stored later may just be newer than
/// the file.
/// </param>
/// <param name="Annotations">When each annotation was created, by its id.</param>
sealed record TaskSnapshot(
    string ProjectId,
    string TaskId,
    DateTimeOffset CreatedAt,
    DateTimeOffset CompleteAt,
    Dictionary<string, DateTimeOffset?> Annotations
)
{
    /// <returns>A time by which the submission was deleted, or null if it may still exist.</returns>
    public DateTimeOffset? DeletedAt(StoredSubmission stored)
    {
        // If a label is older than its annotation or task, it belongs to a deleted one whose id was reused.
        var goneBefore =
            Annotations.TryGetValue(stored.SubmissionId, out var created) ? created
            : stored.SubmissionId.StartsWith(LabelStudioLabels.PredictionPrefix, StringComparison.Ordinal) ? CreatedAt
            : stored.SubmissionId.All(char.IsAsciiDigit) ? CompleteAt
            : null;
        return stored.FirstAt < goneBefore?.UtcDateTime ? goneBefore.Value.AddMicroseconds(-1) : null;
    }
}
