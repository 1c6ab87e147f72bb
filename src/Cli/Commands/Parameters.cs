using System.CommandLine;

namespace Pipeline.Cli.Commands;

/// <summary>The <c>--set</c> option, which passes query parameters to the API unchanged.</summary>
static class Parameters
{
    public static Option<string[]> Option(string examples) =>
        new("--set") { Description = $"An API query parameter as name=value, such as {examples}" };

    /// <returns>Null, after printing an error, if a parameter is not in the form <c>name=value</c>.</returns>
    public static List<KeyValuePair<string, string?>>? Read(ParseResult parsed, Option<string[]> option)
    {
        var query = new List<KeyValuePair<string, string?>>();
        foreach (var given in parsed.GetValue(option) ?? [])
        {
            if (given.Split('=', 2) is not [{ Length: > 0 } name, var value])
            {
                Console.Error.WriteLine($"pipeline: {Shown.Line($"--set {given}: expected name=value")}");
                return null;
            }
            query.Add(new(name, value));
        }
        return query;
    }
}
