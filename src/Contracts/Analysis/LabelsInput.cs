using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Analysis;

/// <summary>One label, as indexes into the lists of its <see cref="LabelsInput"/>.</summary>
readonly record struct LabelRow(int Task, int Worker, int Answer);

/// <summary>Labels that are sent inline in an analysis request.</summary>
/// <param name="Kind">
/// The kind of all answers, or <see cref="AnswerKind.Other"/> if they are all empty lists, which fit every kind.
/// </param>
/// <param name="Rows">The rows in the order they were sent. Rows without a label are omitted.</param>
/// <param name="Digest">The SHA-256 hash of the JSON in <c>input.labels</c>.</param>
sealed record LabelsInput(
    AnswerKind Kind,
    ReadOnlyMemory<LabelRow> Rows,
    IReadOnlyList<string> Tasks,
    IReadOnlyList<string> Workers,
    IReadOnlyList<LabelAnswer> Answers,
    ReadOnlyMemory<byte> Digest
) : AnalysisInput
{
    /// <summary>The JSON Pointer to the labels of a request.</summary>
    public const string Path = "/input/labels";
}

/// <summary>The stored labels of a project and its linked projects.</summary>
/// <param name="Question">The question to analyze. Optional if the algorithm applies to only one question.</param>
sealed record ProjectLabelsInput(string ProjectId, string? Question) : AnalysisInput;
