namespace Pipeline.Hosting.Http;

/// <summary>Keeps a spreadsheet program from running a user's text as a formula.</summary>
static class Formulas
{
    /// <summary>The characters that start a formula. Some programs ignore whitespace before them.</summary>
    public static readonly char[] FirstCharacters = ['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠'];

    /// <summary>Prefixes a formula with an apostrophe, which marks the cell as text and isn't displayed.</summary>
    public static string Escape(string text) =>
        text.TrimStart(' ', '\n').IndexOfAny(FirstCharacters) == 0 ? $"'{text}" : text;
}
