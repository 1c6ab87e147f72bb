namespace Pipeline.Hosting.Http;

/// <summary>Keeps a spreadsheet program from running a user's text as a formula.</summary>
static class Formulas
{
    /// <summary>
    /// The characters that start a formula. Some programs skip a space, tab or line break before them.
    /// </summary>
    public static readonly char[] FirstCharacters = ['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠'];

    /// <summary>A leading apostrophe marks a cell as text, and isn't shown as part of it.</summary>
    public static string Escape(string text) =>
        text.TrimStart(' ', '\n').IndexOfAny(FirstCharacters) == 0 ? $"'{text}" : text;
}
