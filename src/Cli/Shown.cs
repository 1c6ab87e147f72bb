using System.Globalization;
using System.Text;

namespace Pipeline.Cli;

/// <summary>Escapes untrusted text, so that it can't inject control sequences into a terminal.</summary>
static class Shown
{
    public static string Line(string text)
    {
        if (!text.Any(IsHidden))
            return text;
        var shown = new StringBuilder();
        foreach (var c in text)
            if (IsHidden(c))
                shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else
                shown.Append(c);
        return shown.ToString();
    }

    /// <summary>Matches control characters, line separators, and format characters such as bidi overrides.</summary>
    static bool IsHidden(char c) =>
        char.IsControl(c)
        || char.GetUnicodeCategory(c)
            is UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;

    /// <summary>Hides a URL's user name and password. It takes a string, because the URL may be malformed.</summary>
    public static string Address(string url) => Line(url.LastIndexOf('@') is >= 0 and var at ? $"***{url[at..]}" : url);
}
