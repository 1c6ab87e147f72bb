namespace Pipeline.Cli.Commands;

/// <summary>The <c>--set</c> option, which passes query parameters to the API unchanged.</summary>
static class SetOption
{
    public static Option<string[]> Create(string examples) =>
        new("--set") { Description = $"An API query parameter as name=value, such as {examples}" };

    /// <returns>Null, after printing an error, if a parameter is not in the form <c>name=value</c>.</returns>
    public static List<KeyValuePair<string, string?>>? Read(ParseResult parsed, Option<string[]> option)
    {
        var query = new List<KeyValuePair<string, string?>>();
        foreach (var pair in parsed.GetValue(option) ?? [])
        {
            if (pair.Split('=', 2) is not [{ Length: > 0 } name, var value])
            {
                Console.Error.WriteLine($"pipeline: {TerminalText.Escape($"--set {pair}: expected name=value")}");
                return null;
            }
            query.Add(new(name, value));
        }
        return query;
    }
}
