using Spectre.Console;

namespace Pipeline.Cli;

/// <summary>Prints rows as a table on a terminal, as TSV in a pipe, or as JSON with <c>--json</c>.</summary>
static class Listing
{
    public static readonly Option<bool> Json = new("--json") { Description = "Print the result as JSON" };

    static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <param name="columns">Each column's heading and JSON field. Use dots for nested fields.</param>
    public static void Write(
        ParseResult parsed,
        IEnumerable<JsonNode?> rows,
        params (string Head, string Field)[] columns
    )
    {
        if (parsed.GetValue(Json))
        {
            Write(new JsonArray([.. rows.Select(r => r?.DeepClone())]));
            return;
        }
        var cells = rows.Select(r => columns.Select(c => TerminalText.Escape(Text(r, c.Field))).ToArray()).ToList();
        if (Console.IsOutputRedirected)
        {
            Console.WriteLine(string.Join('\t', columns.Select(c => c.Head)));
            foreach (var row in cells)
                Console.WriteLine(string.Join('\t', row));
            return;
        }
        TerminalTable.Write(AnsiConsole.Console, [.. columns.Select(c => c.Head)], cells);
    }

    public static void Write(JsonNode json) => Console.WriteLine(json.ToJsonString(Indented));

    /// <param name="field">A name, or a path with dots.</param>
    /// <returns>The value as text for people, or an empty string if it is missing.</returns>
    public static string Text(JsonNode? row, string field) =>
        field.Split('.').Aggregate(row, (node, name) => (node as JsonObject)?[name]) switch
        {
            null => "",
            JsonValue value when value.TryGetValue<string>(out var text) => ShortenTime(text),
            var other => other.ToJsonString(),
        };

    static string ShortenTime(string text) =>
        text.Length > 19
        && text[10] == 'T'
        && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? $"{time:u}"
            : text;
}
