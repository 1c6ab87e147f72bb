using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Operations.Doctor;
using Spectre.Console;

namespace Pipeline.Cli;

/// <summary>
/// Rows of an answer: a table on a terminal, lines with tabs in a pipe, the answer's own JSON with <c>--json</c>.
/// </summary>
static class Listing
{
    public static readonly Option<bool> Json = new("--json") { Description = "Print the result as JSON" };

    /// <summary>What the next command is given: in one piece, however narrow the terminal.</summary>
    static readonly string[] Copied = ["id", "position", "fingerprint", "task", "request", "head"];

    static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <param name="columns">Heads, each with the field that it shows; a dot leads into one.</param>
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
        var texts = rows.Select(r => columns.Select(c => Shown.Line(Text(r, c.Field))).ToArray()).ToList();
        if (Console.IsOutputRedirected)
        {
            Console.WriteLine(string.Join('\t', columns.Select(c => c.Head)));
            foreach (var row in texts)
                Console.WriteLine(string.Join('\t', row));
            return;
        }
        var table = new Table().Border(TableBorder.Simple);
        foreach (var (head, _) in columns)
            table.AddColumn(new TableColumn(new Text(head)) { NoWrap = Copied.Contains(head) });
        foreach (var row in texts)
            table.AddRow(row.Select(t => new Text(t)));
        AnsiConsole.Write(table);
    }

    public static void Write(JsonNode answer) => Console.WriteLine(answer.ToJsonString(Indented));

    public static string Text(JsonNode? row, string field) => JsonFields.Text(row, field);
}
