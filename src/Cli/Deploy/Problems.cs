namespace Pipeline.Cli.Deploy;

/// <param name="Code">The kind of problem, for scripts.</param>
/// <param name="Message">A description of the problem, followed by the fix.</param>
sealed record FileProblem(int Line, string Code, string Message);

/// <summary>Collects the problems of a file, so that one run reports all of them.</summary>
sealed class Problems
{
    readonly List<FileProblem> _errors = [],
        _warnings = [];

    public bool IsValid => _errors.Count == 0;

    /// <summary>The errors in line order, without duplicates from shared settings and YAML aliases.</summary>
    public IEnumerable<FileProblem> Errors => _errors.Distinct().OrderBy(p => p.Line);

    public void Add(int line, string code, string message) =>
        _errors.Add(new(line, code, TerminalText.Escape(message)));

    public IEnumerable<FileProblem> Warnings => _warnings;

    /// <summary>Reports a likely mistake that may be intentional. The file stays valid.</summary>
    public void Warn(int line, string code, string message) =>
        _warnings.Add(new(line, code, TerminalText.Escape(message)));

    /// <summary>
    /// Returns the name if it is known. Otherwise, reports an error and returns the closest known name, if any, so that
    /// a typo doesn't cause follow-up errors.
    /// </summary>
    public string? ResolveName(int line, string kind, string name, IReadOnlyCollection<string> known)
    {
        if (known.Contains(name))
            return name;
        var suggestion = NearNames.Like(name.ToLowerInvariant(), known).FirstOrDefault()
            ?? known.FirstOrDefault(k => name.Contains(k, StringComparison.OrdinalIgnoreCase));
        var fix = suggestion is null
            ? $"Remove it, or use one of {string.Join(", ", known)}."
            : $"Did you mean {suggestion}?";
        Add(line, $"unknown_{kind}", $"{Quote(name)} is not a known {kind}. {fix}");
        return suggestion;
    }

    public void AddSecretError(int line, string name) =>
        Add(
            line,
            "secret",
            $"{name} holds a secret. Remove the secret, and store it as described in docs/install/deployment-file.md#secrets."
        );

    /// <summary>Quotes text from the file for a message, truncating it and hiding any URL password.</summary>
    public static string Quote(string text) => $"'{NearNames.Shown(TerminalText.RedactUrl(text))}'";
}
