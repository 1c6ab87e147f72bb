using System.Buffers;
using System.IO.Pipelines;
using System.Text.Encodings.Web;

namespace Pipeline.Features.Mirror;

/// <summary>Writes pages as NDJSON.</summary>
static class JsonPages
{
    public const string MediaType = "application/x-ndjson";

    const int PartBytes = 64 << 10;

    public static async Task WriteAsync(
        IAsyncEnumerable<ColumnPage> pages,
        PipeWriter output,
        CancellationToken cancellationToken
    )
    {
        await using var json = new Utf8JsonWriter(
            output,
            new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
        );
        await foreach (var page in pages)
            for (var row = 0; row < page.Rows; row++)
            {
                WriteRow(json, page, row);
                output.Write("\n"u8);
                if (output.UnflushedBytes >= PartBytes)
                    await output.FlushAsync(cancellationToken);
            }
        await output.FlushAsync(cancellationToken);
    }

    static void WriteRow(Utf8JsonWriter json, ColumnPage page, int row)
    {
        Span<byte> time = stackalloc byte["2027-01-04T09:00:00.0000000Z".Length];
        json.WriteStartObject();
        foreach (var (i, column) in page.Columns.Index())
        {
            json.WritePropertyName(column.Name);
            if (column.Kind == CellKind.Time)
            {
                // Every row has six digits, because pandas takes the format from the first row, and BigQuery rejects seven.
                page.GetTimes(i)[row].TryFormat(time, out _, "O");
                time[^2] = (byte)'Z';
                json.WriteStringValue(time[..^1]);
            }
            else if (page.GetText(i, row) is not { } text)
                json.WriteNullValue();
            else if (column.Kind == CellKind.Json)
                json.WriteRawValue(text.Span, skipInputValidation: true);
            else
                json.WriteStringValue(text.Span);
        }
        json.WriteEndObject();
        json.Flush();
        json.Reset();
    }
}
