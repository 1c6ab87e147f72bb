namespace Pipeline.Cli.Deploy;

/// <param name="Code">The kind of problem, for scripts.</param>
/// <param name="Message">A description of the problem, followed by the fix.</param>
sealed record FileProblem(int Line, string Code, string Message);

/// <summary>Collects the problems of a file, so that one run reports all of them.</summary>
sealed class Problems
{
    readonly List<FileProblem> _errors = [],
        _warnings = [];

    public bool IsEmpty => _errors.Count == 0;

    /// <summary>Shared settings and YAML aliases are checked once for each use, but reported once.</summary>
    public IEnumerable<FileProblem> ByLine => _errors.Distinct().OrderBy(p => p.Line);

    public void Add(int line, string code, string message) =>
        _errors.Add(new(line, code, TerminalText.Escape(message)));

    public IEnumerable<FileProblem> Warnings => _warnings;

    /// <summary>Reports a likely mistake that may be intentional. The file stays valid.</summary>
    public void Warn(int line, string code, string message) =>
        _warnings.Add(new(line, code, TerminalText.Escape(message)));

    /// <summary>Reports a name that is not one of the known ones.</summary>
    /// <returns>The name that was probably meant. Checking continues with it, which avoids follow-up errors.</returns>
    public string? Match(int line, string kind, string name, IReadOnlyCollection<string> known)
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

    public void AddSecret(int line, string name) =>
        Add(
            line,
            "secret",
            $"{name} holds a secret. Remove the secret, and store it as described in docs/guides/deployment-file.md#secrets."
        );

    /// <summary>Shortens a text from the file, and hides the password of a URL.</summary>
    public static string Quote(string text) => $"'{NearNames.Shown(TerminalText.RedactUrl(text))}'";
}
