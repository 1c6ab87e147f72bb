using System.IO.Compression;
using System.IO.Pipelines;
using Parquet;
using Parquet.Schema;

namespace Pipeline.Features.Mirror;

/// <summary>Writes each page as a row group of a Parquet file.</summary>
static class ParquetPages
{
    public const string MediaType = "application/vnd.apache.parquet";

    /// <summary>If reading a page fails, the file gets no footer.</summary>
    public static async Task WriteAsync(
        PageColumn[] columns,
        IAsyncEnumerable<ColumnPage> pages,
        MirrorFooter footer,
        Stream output,
        CancellationToken cancellationToken
    )
    {
        // The library also flushes synchronously, which would block a thread while the client is slow.
        var buffer = new Pipe(new(pauseWriterThreshold: 0, minimumSegmentSize: 64 << 10));
        var writer = await ParquetWriter.CreateAsync(
            CreateSchema<string>(columns),
            buffer.Writer.AsStream(),
            new() { CompressionMethod = CompressionMethod.Zstd, CompressionLevel = CompressionLevel.Fastest },
            cancellationToken: cancellationToken
        );
        writer.CustomMetadata = footer.ToMetadata();
        // Texts are declared as strings, but passed as bytes, which get no minimum and maximum. Parquet.Net 6.1 computes
        // those in UTF-16 order, so readers would skip row groups with emoji. It also copies large values into the footer.
        var fields = CreateSchema<byte[]>(columns).DataFields;
        ReadOnlyMemory<byte>?[] texts = [];
        await foreach (var page in pages)
        {
            if (texts.Length < page.Rows)
                texts = new ReadOnlyMemory<byte>?[2 * page.Rows];
            using (var group = writer.CreateRowGroup())
                for (var i = 0; i < columns.Length; i++)
                    await (
                        columns[i].Kind == CellKind.Time
                            ? group.WriteAsync<DateTime>(
                                fields[i],
                                page.GetTimes(i).ToArray(),
                                cancellationToken: cancellationToken
                            )
                            : group.WriteAsync(
                                fields[i],
                                GetTexts(page, i, texts),
                                cancellationToken: cancellationToken
                            )
                    );
            await SendAsync(buffer, output, cancellationToken);
        }
        await writer.DisposeAsync();
        await SendAsync(buffer, output, cancellationToken);
    }

    static ParquetSchema CreateSchema<TText>(PageColumn[] columns) =>
        new(
            columns.Select(
                Field (column) =>
                    column.Kind == CellKind.Time
                        ? new DateTimeDataField(
                            column.Name,
                            DateTimeFormat.Timestamp,
                            isAdjustedToUTC: true,
                            DateTimeTimeUnit.Micros
                        )
                        : new DataField<TText>(column.Name)
            )
        );

    static ReadOnlyMemory<ReadOnlyMemory<byte>?> GetTexts(ColumnPage page, int column, ReadOnlyMemory<byte>?[] texts)
    {
        for (var row = 0; row < page.Rows; row++)
            texts[row] = page.GetText(column, row);
        return texts.AsMemory(0, page.Rows);
    }

    static async Task SendAsync(Pipe buffer, Stream output, CancellationToken cancellationToken)
    {
        await buffer.Writer.FlushAsync(cancellationToken);
        if (!buffer.Reader.TryRead(out var result))
            return;
        foreach (var part in result.Buffer)
            await output.WriteAsync(part, cancellationToken);
        buffer.Reader.AdvanceTo(result.Buffer.End);
    }
}
