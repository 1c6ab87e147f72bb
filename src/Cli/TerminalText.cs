namespace Pipeline.Cli;

/// <summary>Escapes untrusted text, so that it can't inject control sequences into a terminal.</summary>
static class TerminalText
{
    public static string Escape(string text)
    {
        if (!text.Any(NeedsEscaping))
            return text;
        var escaped = new StringBuilder();
        foreach (var c in text)
            if (NeedsEscaping(c))
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else
                escaped.Append(c);
        return escaped.ToString();
    }

    /// <summary>Matches control characters, line separators, and format characters such as bidi overrides.</summary>
    static bool NeedsEscaping(char c) =>
        char.IsControl(c)
        || char.GetUnicodeCategory(c)
            is UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;

    /// <summary>Hides the user name and password in a URL, even if the URL is malformed.</summary>
    public static string RedactUrl(string url) =>
        Escape(url.LastIndexOf('@') is >= 0 and var at ? $"***{url[at..]}" : url);
}
