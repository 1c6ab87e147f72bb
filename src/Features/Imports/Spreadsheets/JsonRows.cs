using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <param name="Cells">The values by column. Nested fields have dotted names, such as <c>user.id</c>.</param>
/// <param name="Error">Why the item isn't a valid row.</param>
readonly record struct JsonRow(string Location, IReadOnlyList<(string Column, string Text)> Cells, string? Error)
{
    /// <inheritdoc cref="TableRow.Number"/>
    public int Number { get; init; }

    /// <summary>
    /// The name of a field that holds an array of objects. It isn't a cell, but it may be the actual table.
    /// </summary>
    public string? ArrayField { get; init; }
}

/// <summary>Reads rows from NDJSON or from a JSON array of objects.</summary>
static class JsonRows
{
    static readonly JsonDocumentOptions Lenient = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    public static async Task<bool> IsJsonAsync(ImportFile file, CancellationToken cancellationToken) =>
        await FirstAsync(file, cancellationToken) is (byte)'{' or (byte)'[';

    static async Task<byte?> FirstAsync(ImportFile file, CancellationToken cancellationToken)
    {
        await using var body = file.Open();
        var text = PipeReader.Create(body, new StreamPipeReaderOptions(leaveOpen: true));
        var first = await FirstByte.PeekAsync(text, cancellationToken);
        await text.CompleteAsync();
        return first;
    }

    /// <exception cref="InvalidDataException">The file can't be read as a table.</exception>
    public static async IAsyncEnumerable<JsonRow> ReadAsync(
        ImportFile file,
        bool keepsLists,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (await FirstAsync(file, cancellationToken) == (byte)'[')
        {
            await foreach (var row in ReadArrayAsync(file, keepsLists, cancellationToken))
                yield return row;
            yield break;
        }
        using var lines = new LineLimitReader(new StreamReader(file.Open()));
        var isFirst = true;
        for (var number = 1; lines.ReadLine() is { } line; number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (string.IsNullOrWhiteSpace(line))
                continue;
            if (isFirst && IsIncomplete(line))
                throw new InvalidDataException(
                    $"The object on line {number} continues on the next line. If it wraps an array of rows, "
                        + "send only the array. Otherwise, write each object on a single line."
                );
            isFirst = false;
            foreach (var row in ReadLine($"line {number}", line, keepsLists))
                yield return row with
                {
                    Number = number,
                };
        }
    }

    /// <summary>Whether the line starts an object without finishing it.</summary>
    static bool IsIncomplete(string line)
    {
        var json = new Utf8JsonReader(Encoding.UTF8.GetBytes(line), isFinalBlock: false, default);
        try
        {
            while (json.Read())
                if (json is { TokenType: JsonTokenType.EndObject, CurrentDepth: 0 })
                    return false;
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>An invalid line doesn't affect the other lines.</summary>
    static List<JsonRow> ReadLine(string location, string line, bool keepsLists)
    {
        try
        {
            using var json = JsonDocument.Parse(line, Lenient);
            return RowsOf(location, json.RootElement, keepsLists);
        }
        catch (JsonException e)
        {
            return
            [
                new(location, [], $"Each line must be a JSON object, but this line is not valid JSON: {e.Message}"),
            ];
        }
    }

    /// <summary>
    /// A syntax error in an array ends the import, because the start of the next item can't be found.
    /// </summary>
    static async IAsyncEnumerable<JsonRow> ReadArrayAsync(
        ImportFile file,
        bool keepsLists,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using var text = file.Open();
        await using var body = new ItemLimitStream(text);
        await using var items = JsonSerializer
            .DeserializeAsyncEnumerable<JsonElement>(body, cancellationToken: cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        for (var number = 1; await NextAsync(items, number); number++)
        {
            body.StartNextItem();
            foreach (var row in RowsOf($"item {number}", items.Current, keepsLists))
                yield return row with
                {
                    Number = number,
                };
        }
    }

    static async Task<bool> NextAsync(IAsyncEnumerator<JsonElement> items, int number)
    {
        try
        {
            return await items.MoveNextAsync();
        }
        catch (JsonException)
        {
            throw new InvalidDataException(
                $"The JSON is invalid or truncated at item {number}. Fix the file and send it again."
            );
        }
    }

    static List<JsonRow> RowsOf(string location, JsonElement item, bool keepsLists)
    {
        if (item.ValueKind != JsonValueKind.Object)
            return [new(location, [], "Each row must be a JSON object, but this one isn't.")];
        var cells = new List<(string, string)>();
        try
        {
            if (Features.Imports.Spreadsheets.Columns.LabelboxRows.Of(item) is { } labels)
                return [.. labels.Select(label => new JsonRow(location, label, null))];
            Add(cells, "", item, keepsLists);
            return [new(location, cells, null) { ArrayField = FindArrayField(item) }];
        }
        catch (InvalidOperationException)
        {
            // JsonElement throws this for a lone surrogate.
            return [new(location, [], "The row contains text that is not valid Unicode.")];
        }
    }

    static string? FindArrayField(JsonElement item) =>
        item.EnumerateObject()
            .Where(f => f.Value.ValueKind == JsonValueKind.Array)
            .Where(f => f.Value.EnumerateArray().FirstOrDefault().ValueKind == JsonValueKind.Object)
            .Select(f => f.Name)
            .FirstOrDefault();

    /// <summary>Flattens nested objects.</summary>
    static void Add(List<(string, string)> cells, string prefix, JsonElement item, bool keepsLists)
    {
        foreach (var field in item.EnumerateObject())
            if (field.Value.ValueKind == JsonValueKind.Object)
                Add(cells, $"{prefix}{field.Name}.", field.Value, keepsLists);
            else if (
                field.Value.ValueKind != JsonValueKind.Null
                && (keepsLists || field.Value.ValueKind != JsonValueKind.Array)
            )
                cells.Add(
                    (
                        prefix + field.Name,
                        field.Value.ValueKind == JsonValueKind.String
                            ? field.Value.GetString()!
                            : field.Value.GetRawText()
                    )
                );
    }
}
