using System.Buffers;
using System.IO.Pipelines;

namespace Pipeline.Features.Imports.Files;

/// <summary>The first value of a field that isn't null.</summary>
/// <param name="Text">Set for short strings only.</param>
readonly record struct FieldSample(JsonTokenType Type, string? Text = null);

/// <summary>
/// The beginning of a file, from which an importer recognizes it: the fields of the first JSON objects, or the first
/// rows of delimited text. It can be read even if the file is damaged further on.
/// </summary>
sealed class FileHead
{
    /// <summary>A title and empty rows may come before a header.</summary>
    const int ItemsMax = 20;

    /// <summary>The identifying fields of a task may follow several MiB of brush masks.</summary>
    const int BytesMax = 16 * 1024 * 1024;

    const int FieldsMax = 1000,
        TextBytesMax = 200;

    readonly Dictionary<string, FieldSample> _fields = [];
    readonly List<string[]> _rows = [];
    string? _field;
    int _items;

    /// <summary>Whether the file is a JSON array, as opposed to one or more objects.</summary>
    public bool IsArray { get; private set; }

    /// <summary><c>CSV</c> or <c>TSV</c> for delimited text, otherwise null.</summary>
    public string? TextFormat { get; private set; }

    /// <summary>Whether the first JSON objects have all of these fields, even if their values are null.</summary>
    public bool HasFields(params string[] names) => names.All(_fields.ContainsKey);

    public FieldSample Field(string name) => _fields.GetValueOrDefault(name);

    /// <summary>Whether one of the first rows has all of these names, which are lowercase with underscores.</summary>
    public bool HasColumns(params string[] names) => _rows.Any(row => names.All(row.Contains));

    public static async Task<FileHead> ReadAsync(ImportFile file, CancellationToken cancellationToken)
    {
        var head = new FileHead();
        if (file.Workbook is not null)
            return head;
        await using var utf8 = file.Open();
        await using var bounded = new ItemLimitStream(utf8, BytesMax);
        var pipe = PipeReader.Create(bounded, new StreamPipeReaderOptions(bufferSize: 64 * 1024, leaveOpen: true));
        try
        {
            var first = await FirstByte.PeekAsync(pipe, cancellationToken);
            head.IsArray = first == '[';
            if (first is (byte)'[' or (byte)'{')
                await head.ReadJsonAsync(pipe, cancellationToken);
            else if (first is not null)
                head.ReadRows(pipe.AsStream(leaveOpen: true));
        }
        catch (Exception e)
            when (e is JsonException or InvalidDataException or InvalidOperationException or IndexOutOfRangeException)
        {
            // The importer reports the damage. Utf8JsonReader throws InvalidOperationException for a lone surrogate,
            // and IndexOutOfRangeException for some invalid literals.
        }
        finally
        {
            await pipe.CompleteAsync();
        }
        return head;
    }

    void ReadRows(Stream utf8)
    {
        using var csv = CsvText.Read(new StreamReader(utf8));
        TextFormat = csv.Delimiter == "\t" ? "TSV" : "CSV";
        while (_rows.Count < ItemsMax && csv.Read())
            _rows.Add([
                .. csv.Record!.Take(FieldsMax)
                    .Where(cell => cell.Length <= TextBytesMax)
                    .Select(cell => cell.Trim().ToLowerInvariant().Replace(' ', '_')),
            ]);
    }

    async Task ReadJsonAsync(PipeReader pipe, CancellationToken cancellationToken)
    {
        var state = new JsonReaderState(new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = 512 });
        for (var isLast = false; !isLast && _items < ItemsMax; )
        {
            var read = await pipe.ReadAsync(cancellationToken);
            isLast = read.IsCompleted;
            pipe.AdvanceTo(ReadTokens(read.Buffer, isLast, ref state), read.Buffer.End);
        }
    }

    /// <returns>The end of the last complete token.</returns>
    SequencePosition ReadTokens(ReadOnlySequence<byte> buffer, bool isLast, ref JsonReaderState state)
    {
        var json = new Utf8JsonReader(buffer, isLast, state);
        var itemDepth = IsArray ? 1 : 0;
        while (_items < ItemsMax && json.Read())
        {
            var isShort = (json.HasValueSequence ? json.ValueSequence.Length : json.ValueSpan.Length) <= TextBytesMax;
            if (_field is not null && Field(_field).Type is JsonTokenType.None or JsonTokenType.Null)
                _fields[_field] = new FieldSample(
                    json.TokenType,
                    json.TokenType == JsonTokenType.String && isShort ? json.GetString() : null
                );
            var isField = json.TokenType == JsonTokenType.PropertyName && json.CurrentDepth == itemDepth + 1;
            _field = isField && isShort && _fields.Count < FieldsMax ? json.GetString() : null;
            if (json.TokenType == JsonTokenType.EndObject && json.CurrentDepth == itemDepth)
                _items++;
        }
        state = json.CurrentState;
        return json.Position;
    }
}
