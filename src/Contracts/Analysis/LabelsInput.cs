using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Analysis;

/// <summary>One label, as indexes into the lists of its <see cref="LabelsInput"/>.</summary>
public readonly record struct LabelRow(int Task, int Worker, int Answer);

/// <summary>The labels that a request lists.</summary>
/// <param name="Kind"><see cref="AnswerKind.Other"/> if all labels are empty lists, which fit every kind.</param>
/// <param name="Rows">The rows in the order they were sent. Rows without a label are omitted.</param>
/// <param name="Digest">The SHA-256 hash of the list's JSON.</param>
public sealed record LabelsInput(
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
/// <param name="Question">The question to analyze, or null to use the only one that fits the algorithm.</param>
public sealed record ProjectLabelsInput(string ProjectId, string? Question) : AnalysisInput;
