namespace Pipeline.Features.Imports;

/// <summary>Something that the sender must settle before any part of the file is stored.</summary>
/// <param name="Code">The code of the error that an import gets.</param>
/// <param name="Parameter">The parameter that settles it, if any does.</param>
/// <param name="Detail">The cause, and how to settle it.</param>
sealed record ImportQuestion(string Code, string? Parameter, string Detail, IReadOnlyList<ImportChoice> Choices)
{
    internal Problem ToProblem(int status) =>
        new(status, Code, Detail) { Parameter = Parameter, Extensions = [("choices", Choices)] };
}

/// <summary>One answer to a question.</summary>
/// <param name="Parameters">What to add to the request.</param>
/// <param name="Hours">What the file gives with this answer, if none of it is stored yet. Null if unknown.</param>
sealed record ImportChoice(string Label, IReadOnlyDictionary<string, string> Parameters, double? Hours = null);
