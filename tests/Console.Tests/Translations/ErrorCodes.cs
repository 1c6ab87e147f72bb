using System.Text.RegularExpressions;

namespace Pipeline.Console.Tests.Translations;

/// <summary>Finds the codes of the errors that the console can get. Paths are prefixes below <c>src</c>.</summary>
static partial class ErrorCodes
{
    /// <summary>The console calls none of their routes, or their codes aren't errors.</summary>
    static readonly string[] Skipped =
    [
        "Analysis/Replays/",
        "Cli/",
        "Features/Imports/Accounting/",
        "Ingest/Events/",
        "Operations/Audit/",
        "Operations/Erasure/",
        "Operations/Keys/",
        "Processors/",
    ];

    /// <summary>These files list codes in a switch or as constants.</summary>
    static readonly string[] Lists = ["AnalysisFault.cs", "Problem.cs", "ToolException.cs"];

    /// <summary>What the patterns can't find. A code without a title gets that of <c>unknown</c>.</summary>
    static readonly string[] Additions =
    [
        "analytics_disabled",
        "invalid_value",
        "labels_off",
        "not_configured",
        "token_unreadable",
        "unknown",
    ];

    public static IEnumerable<string> In(string sourceFolder) =>
        Directory
            .EnumerateFiles(sourceFolder, "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal))
            .Where(path =>
                !Skipped.Any(skipped => path.StartsWith($"{sourceFolder}/{skipped}", StringComparison.Ordinal))
            )
            .SelectMany(path =>
                (Lists.Contains(Path.GetFileName(path)) ? Listed() : Used()).Matches(File.ReadAllText(path))
            )
            .Select(match => match.Groups[1].Value)
            .Union(Additions)
            .Order(StringComparer.Ordinal);

    /// <summary>A code follows an HTTP status, starts the arguments of a helper, or is a constant.</summary>
    [GeneratedRegex(
        """(?:\b(?:Status)?[45]\d\d[A-Za-z]*,|(?:Forbidden|ToolException|ReversedRange)\(|RejectAsync\(\s*http,|const string \w*Code =)\s*"([a-z_]+)"[,;]"""
    )]
    private static partial Regex Used();

    [GeneratedRegex("""(?:=>?|[?:]) "(?!none"|close")([a-z_]+)"(?=[, ;])""")]
    private static partial Regex Listed();
}
