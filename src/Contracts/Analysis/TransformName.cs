namespace Pipeline.Contracts.Analysis;

/// <summary>The name of a transform is that of its Python file, without <c>.py</c>.</summary>
static class TransformName
{
    public const string Requirement =
        "must be the name of a Python file without .py: 1 to 64 letters, digits, dashes and underscores, starting with a letter or digit.";

    public static bool IsValid(string name) =>
        name.Length is > 0 and <= 64
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
}
