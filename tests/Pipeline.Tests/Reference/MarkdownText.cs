using System.Text.RegularExpressions;

namespace Pipeline.Pipeline.Tests.Reference;

static partial class MarkdownText
{
    /// <summary>Makes plain text safe for one line of Markdown, also in a table cell.</summary>
    public static string Escape(string text) => Special().Replace(text.ReplaceLineEndings(" "), @"\$0");

    [GeneratedRegex(@"[|<*$\\]")]
    private static partial Regex Special();
}
