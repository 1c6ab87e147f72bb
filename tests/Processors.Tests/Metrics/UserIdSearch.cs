using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Searches all tables and the unpacked events for a user of the default tenant. It reads rows as JSON, so that arrays,
/// composites and JSON columns are all searched in the same way.
/// </summary>
static partial class UserIdSearch
{
    /// <summary>An erasure request keeps the id until every store has finished, so its table is left out.</summary>
    const string Tables = """
        SELECT format('%I.%I', table_schema, table_name) FROM information_schema.tables
        WHERE (table_type = 'BASE TABLE' OR table_name = 'unpacked_events')
            AND (table_schema = 'control' AND table_name <> 'erasures' OR table_schema LIKE 'rev\_%')
        """;

    /// <returns>The columns that contain the id, as <c>schema.table.column</c>.</returns>
    public static async Task<IEnumerable<string>> ColumnsAsync(TestDatabase database, string user)
    {
        var tables = await database.RowsAsync(Tables, r => r.GetString(0));
        Assert.Contains("rev_1.unpacked_events", tables);
        var found = new List<string>();
        foreach (var table in tables)
        {
            var rows = await database.RowsAsync($"SELECT to_json(t.*)::text FROM {table} t", r =>
                JsonSerializer.Deserialize<JsonElement>(r.GetString(0))
            );
            found.AddRange(
                rows.Where(row =>
                        !row.TryGetProperty("tenant", out var tenant) || tenant.GetString() is null or "default"
                    )
                    .SelectMany(row => row.EnumerateObject())
                    .Where(column => InJson(column.Value, user))
                    .Select(column => $"{table}.{column.Name}")
            );
        }
        return found.Distinct();
    }

    static bool InJson(JsonElement value, string user) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().Any(p => InText(p.Name, user) || InJson(p.Value, user)),
            JsonValueKind.Array => value.EnumerateArray().Any(item => InJson(item, user)),
            JsonValueKind.String => InString(value.GetString()!, user),
            _ => false,
        };

    static bool InString(string value, string user)
    {
        if (!Bytea().IsMatch(value))
            return InText(value, user);
        var bytes = Convert.FromHexString(value[2..]);
        // Hashes can contain a very short id by chance, so in binary data it counts only in quotes.
        var needsQuotes = Encoding.UTF8.GetByteCount(user) < 4 && !Utf8.IsValid(bytes);
        return InText(Encoding.UTF8.GetString(bytes), needsQuotes ? $"\"{user}\"" : user);
    }

    static bool InText(string text, string user) =>
        text.Contains(user, StringComparison.Ordinal)
        || JsonEscape().Replace(text, escape => Regex.Unescape(escape.Value)).Contains(user, StringComparison.Ordinal);

    [GeneratedRegex(@"^\\x(?:[0-9a-f]{2})*\z")]
    private static partial Regex Bytea();

    [GeneratedRegex(@"\\(?:u[0-9a-fA-F]{4}|[""\\/bfnrt])")]
    private static partial Regex JsonEscape();
}
