using System.Text.Json;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>The query of a panel or a variable.</summary>
/// <param name="Source">sql, influxql or promql.</param>
sealed record BoardQuery(string Board, string Title, string Source, string Text)
{
    public override string ToString() => $"{Board}: {Title}";
}

/// <summary>The dashboards' checked-in JSON files.</summary>
static class DashboardFiles
{
    /// <summary>The value of the option "All" in a URL.</summary>
    public const string AllValue = "$__all";

    public static string Folder => Path.Combine(Repository.Root, "ops", "grafana");

    public static IReadOnlyDictionary<string, JsonElement> All { get; } =
        Directory
            .EnumerateFiles(Path.Combine(Folder, "dashboards"), "*.json", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .ToDictionary(
                p => Path.GetFileNameWithoutExtension(p),
                p => JsonDocument.Parse(File.ReadAllText(p)).RootElement
            );

    public static IEnumerable<JsonElement> Panels(JsonElement board) => board.GetProperty("panels").EnumerateArray();

    public static IEnumerable<JsonElement> Variables(JsonElement board) =>
        board.GetProperty("templating").GetProperty("list").EnumerateArray();

    public static IEnumerable<string> In(string folder) =>
        Directory
            .EnumerateFiles(Path.Combine(Folder, "dashboards", folder))
            .Select(p => Path.GetFileNameWithoutExtension(p));

    public static IEnumerable<string> Efficiency => In("efficiency");

    public static IEnumerable<BoardQuery> Queries(string source) =>
        from board in All
        from query in Panels(board.Value)
            .SelectMany(p =>
                p.GetProperty("targets").EnumerateArray().Select(t => Target(board.Key, Text(p, "title"), t))
            )
            .Concat(
                Variables(board.Value)
                    .Where(v => Text(v, "type") == "query")
                    .Select(v => new BoardQuery(board.Key, $"variable {Text(v, "name")}", "sql", Text(v, "query")))
            )
        where query.Source == source
        select query;

    static BoardQuery Target(string board, string title, JsonElement target) =>
        target.TryGetProperty("rawSql", out var sql) ? new(board, title, "sql", sql.GetString()!)
        : target.TryGetProperty("expr", out var expr) ? new(board, title, "promql", expr.GetString()!)
        : new(board, title, "influxql", Text(target, "query"));

    public static string Text(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) ? value.GetString() ?? "" : "";
}
