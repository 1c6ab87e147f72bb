using System.Text.Unicode;

namespace Pipeline.Features.People.Names;

/// <summary>
/// Parses a table of names: JSON, or CSV with any common separator and capitalization of the header.
/// </summary>
static class NameTableParser
{
    public const int RowsMax = 20_000;

    const string Columns = "kind, id and name";

    /// <returns>Null on success, otherwise an error that names the line or item.</returns>
    public static Problem? Read(ReadOnlySpan<byte> body, out List<NamedId> names)
    {
        names = [];
        if (body.StartsWith("PK\u0003\u0004"u8))
            return Invalid("The body is an XLSX or ZIP file. Save the table as CSV.");
        // A byte order mark selects the encoding.
        var text = new StreamReader(new MemoryStream(body.ToArray())).ReadToEnd();
        if (text.Contains('\0') || (text.Contains('\uFFFD') && !Utf8.IsValid(body)))
            return Invalid("The table isn't valid UTF-8. Save it as CSV UTF-8.");
        Problem? problem;
        try
        {
            problem = text.TrimStart() is ['[' or '{', ..] ? ReadJson(text, names) : ReadCsv(text, names);
        }
        catch (InvalidDataException e)
        {
            return Invalid(e.Message);
        }
        catch (InvalidOperationException)
        {
            // System.Text.Json throws this for a lone surrogate, such as \ud83d.
            return Invalid("A string in the table contains an unpaired UTF-16 surrogate. Send complete characters.");
        }
        if (problem is not null)
            return problem;
        if (names.Count == 0)
            return Invalid($"The table has no rows. It needs the columns {Columns}.");
        var duplicate = names.CountBy(n => (n.Kind, n.Id)).FirstOrDefault(n => n.Value > 1);
        return duplicate.Value > 1
            ? Invalid(
                $"The table lists {NameStore.Format(duplicate.Key.Kind)} {duplicate.Key.Id} more than once. List each id once."
            )
            : null;
    }

    static Problem? ReadJson(string text, List<NamedId> names)
    {
        JsonDocument json;
        try
        {
            json = JsonDocument.Parse(text);
        }
        catch (JsonException e)
        {
            return Invalid($"The body is not valid JSON: {e.Message}");
        }
        using (json)
        {
            var list =
                json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("names", out var nested)
                    ? nested
                    : json.RootElement;
            if (list.ValueKind != JsonValueKind.Array)
                return Invalid($"The JSON body must be an array of objects with {Columns}.");
            foreach (var (i, item) in list.EnumerateArray().Index())
            {
                var where = $"Item {i + 1}";
                if (item.ValueKind != JsonValueKind.Object)
                    return Invalid($"{where} must be an object with {Columns}.");
                if (Add(names, where, Text(item, "kind"), Text(item, "id"), Text(item, "name")) is { } problem)
                    return problem;
            }
        }
        return null;
    }

    /// <summary>
    /// A field as text, because ids may be numbers. JSON null gives "", and a missing field gives null.
    /// </summary>
    static string? Text(JsonElement item, string name) =>
        item.EnumerateObject().FirstOrDefault(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            is { Value.ValueKind: not JsonValueKind.Undefined } field
            ? field.Value.ValueKind switch
            {
                JsonValueKind.String => field.Value.GetString(),
                JsonValueKind.Null => "",
                _ => field.Value.GetRawText(),
            }
            : null;

    static Problem? ReadCsv(string text, List<NamedId> names)
    {
        int[]? indexes = null;
        foreach (var (line, row) in CsvText.ReadRows(new StringReader(text)))
        {
            if (indexes is null)
            {
                indexes = ColumnIndexes(row);
                if (indexes is null)
                    return Invalid($"Line {line} must name the columns {Columns}.");
                if (IsHeader(row))
                    continue;
            }
            string? Cell(int column) => indexes[column] < row.Length ? row[indexes[column]] : null;
            if (Add(names, $"Line {line}", Cell(0), Cell(1), Cell(2)) is { } problem)
                return problem;
        }
        return null;
    }

    static bool IsHeader(string[] row) => row.Any(c => c.Equals("id", StringComparison.OrdinalIgnoreCase));

    /// <returns>The indexes of kind, id and name: from the header, or in that order if there is none.</returns>
    static int[]? ColumnIndexes(string[] row)
    {
        if (!IsHeader(row))
            return row.Length == 3 && TryParseKind(row[0], out _) ? [0, 1, 2] : null;
        int[] indexes =
        [
            .. ((string[])["kind", "id", "name"]).Select(c =>
                Array.FindIndex(row, cell => cell.Equals(c, StringComparison.OrdinalIgnoreCase))
            ),
        ];
        return indexes.Contains(-1) ? null : indexes;
    }

    static Problem? Add(List<NamedId> names, string where, string? kind, string? id, string? name)
    {
        if (names.Count == RowsMax)
            return Invalid($"The table has more than {RowsMax} rows. Send it in several requests.");
        if (!TryParseKind(kind, out var known))
            return Invalid($"{where}: kind must be user or project.");
        if (name is null)
            return Invalid($"{where}: name is missing. To remove a name, send an empty one.");
        var normal = IdText.Normal(CsvText.Unescape(id ?? ""));
        if (!IdRules.IsValid(normal))
            return Invalid($"{where}: id must have 1 to 128 characters and no control characters.");
        name = CsvText.Unescape(name.Trim());
        if (name.Length > DisplayName.MaxLength || name.Any(char.IsControl))
            return Invalid(
                $"{where}: name must have at most {DisplayName.MaxLength} characters and no control characters."
            );
        names.Add(new NamedId(known, normal, name.Length == 0 ? null : name));
        return null;
    }

    static bool TryParseKind(string? text, out NamedKind kind)
    {
        (var found, kind) = text?.Trim().ToLowerInvariant() switch
        {
            "user" or "users" => (true, NamedKind.User),
            "project" or "projects" => (true, NamedKind.Project),
            _ => (false, default),
        };
        return found;
    }

    static Problem Invalid(string detail) => new(400, "invalid_table", detail);
}
