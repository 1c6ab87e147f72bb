namespace Pipeline.Features.Imports.Labels.LabelStudio;

/// <summary>A task in an export or a pull. These show a deleted annotation only by its absence.</summary>
/// <param name="CompleteAt">The time up to which no annotation is missing. Later ones may be newer than the file.</param>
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
        // A label from before its annotation or task was created belongs to an earlier one with the same id.
        var goneBefore =
            Annotations.TryGetValue(stored.SubmissionId, out var created) ? created
            : stored.SubmissionId.StartsWith(LabelStudioLabels.PredictionPrefix, StringComparison.Ordinal) ? CreatedAt
            : stored.SubmissionId.All(char.IsAsciiDigit) ? CompleteAt
            : null;
        return stored.FirstAt < goneBefore?.UtcDateTime ? goneBefore.Value.AddMicroseconds(-1) : null;
    }
}
