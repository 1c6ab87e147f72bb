using System.IO.Pipelines;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Cvat;

/// <param name="field">Returns the value of a field as text, or null if it is missing.</param>
/// <param name="location">Where the event is in the file.</param>
delegate ValueTask CvatRecordHandler(Func<string, string?> field, string location);

/// <summary>Splits a file of CVAT events into records.</summary>
static class CvatRecords
{
    /// <summary>A title and empty rows may come before the header.</summary>
    const int HeaderRowMax = 20;

    /// <summary>The payload of a save lists its objects. For 100,000 objects, that takes several MiB.</summary>
    const int RowBytesMax = 16 * 1024 * 1024;

    const string SendAgain =
        "Fix the file and send all of it again. Events that are already imported won't be counted twice.";

    /// <summary>
    /// Reads one event, a JSON array or NDJSON, as sent by the HTTP sink of Vector, or CVAT's CSV export of events.
    /// </summary>
    /// <returns>Null, or why the file isn't in one of these formats or is truncated.</returns>
    public static async Task<Problem?> ReadAsync(
        ImportFile file,
        ImportSession session,
        CvatRecordHandler handle,
        CancellationToken cancellationToken
    )
    {
        await using var utf8 = file.Open();
        var pipe = PipeReader.Create(utf8, new StreamPipeReaderOptions(leaveOpen: true));
        try
        {
            return await FirstByte.PeekAsync(pipe, cancellationToken) switch
            {
                null => ImportFile.Empty,
                (byte)'{' => await ReadJsonAsync(pipe, isArray: false, session, handle, cancellationToken),
                (byte)'[' => await ReadJsonAsync(pipe, isArray: true, session, handle, cancellationToken),
                _ => await ReadTableAsync(pipe, session, handle, cancellationToken),
            };
        }
        finally
        {
            await pipe.CompleteAsync();
        }
    }

    static async Task<Problem?> ReadJsonAsync(
        PipeReader pipe,
        bool isArray,
        ImportSession session,
        CvatRecordHandler handle,
        CancellationToken cancellationToken
    )
    {
        var (count, isCvat, first) = (0, false, "");
        await using var body = new ItemLimitStream(pipe.AsStream());
        try
        {
            await foreach (
                var item in JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(
                    body,
                    topLevelValues: !isArray,
                    cancellationToken: cancellationToken
                )
            )
            {
                body.StartNextItem();
                var location = $"event {++count}";
                if (count == 1)
                    first = NearNames.Shown(item.GetRawText());
                if (FieldsOf(item) is not { } fields)
                {
                    session.Reject(
                        location,
                        "invalid_string",
                        "A string contains an incomplete Unicode character, such as a lone \\ud83d."
                    );
                    continue;
                }
                isCvat |= fields.ContainsKey("scope");
                await handle(fields.GetValueOrDefault, location);
            }
        }
        catch (JsonException e)
        {
            return new Problem(
                400,
                "invalid_json",
                $"The JSON is invalid at line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}. " + SendAgain
            );
        }
        catch (InvalidDataException e)
        {
            return new Problem(400, "item_too_large", $"Event {count + 1}: {e.Message}");
        }
        return isCvat || count == 0 ? null : NotCvat(first);
    }

    /// <returns>Null if a string isn't valid Unicode.</returns>
    static Dictionary<string, string?>? FieldsOf(JsonElement item)
    {
        var fields = new Dictionary<string, string?>();
        if (item.ValueKind != JsonValueKind.Object)
            return fields;
        try
        {
            foreach (var field in item.EnumerateObject())
                fields[field.Name] = field.Value.ValueKind switch
                {
                    JsonValueKind.Null => null,
                    JsonValueKind.String => field.Value.GetString(),
                    _ => field.Value.GetRawText(),
                };
            return fields;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    static async Task<Problem?> ReadTableAsync(
        PipeReader pipe,
        ImportSession session,
        CvatRecordHandler handle,
        CancellationToken cancellationToken
    )
    {
        await using var body = new ItemLimitStream(pipe.AsStream(), RowBytesMax);
        using var rows = CsvText.Read(new StreamReader(body));
        var columns = new Dictionary<string, int>();
        string? first = null;
        var line = 1;
        try
        {
            for (; await rows.ReadAsync(); line = rows.RawRow + 1)
            {
                cancellationToken.ThrowIfCancellationRequested();
                body.StartNextItem();
                var row = rows.Record!;
                if (row.All(string.IsNullOrWhiteSpace))
                    continue;
                first ??= NearNames.Shown(string.Join(", ", row));
                if (CsvText.HasOpenQuote(rows))
                    session.Reject(
                        $"line {line}",
                        "invalid_value",
                        $"A quote (\") on this line is never closed. Lines {line} to {rows.RawRow} were "
                            + $"skipped. {SendAgain}"
                    );
                else if (columns.Count > 0)
                    await handle(
                        name => columns.TryGetValue(name, out var index) && index < row.Length ? row[index] : null,
                        $"line {rows.RawRow}"
                    );
                else if (ColumnsOf(row) is var named && named.ContainsKey("scope") && named.ContainsKey("timestamp"))
                    columns = named;
                else if (rows.Row >= HeaderRowMax)
                    break;
            }
        }
        catch (InvalidDataException)
        {
            return new Problem(
                400,
                "item_too_large",
                $"Line {line} starts a row of more than {RowBytesMax / 1024 / 1024} MiB. "
                    + $"The usual cause is a quote (\") that is never closed. {SendAgain}"
            );
        }
        return columns.Count > 0 ? null : NotCvat(first);
    }

    static Dictionary<string, int> ColumnsOf(string[] header)
    {
        var columns = new Dictionary<string, int>();
        foreach (var (index, name) in header.Index())
            columns.TryAdd(name.Trim().ToLowerInvariant().Replace(' ', '_'), index);
        return columns;
    }

    static Problem NotCvat(string? first) =>
        new(
            400,
            "not_of_cvat",
            $"The file contains no CVAT events (records with a scope and a timestamp). It starts with '{first}'. "
                + "Send CVAT's CSV export of events, or forward the events from CVAT's Vector service."
        );
}
