using ExcelDataReader;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// An XLSX file that is within the limits. A sheet is streamed into CSV once. So a table is read in the same way in
/// both formats, and the importer's several passes over it are cheap.
/// </summary>
sealed class Workbook
{
    readonly Func<Stream> _openFile;
    readonly WorkbookSurvey _survey;

    // The library needs Windows-1252 even for XLSX.
    static Workbook() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    Workbook(Func<Stream> openFile, WorkbookSurvey survey) => (_openFile, _survey) = (openFile, survey);

    /// <summary>The sheets that aren't empty, in the order of their tabs.</summary>
    public IReadOnlyList<SheetSurvey> Sheets => [.. _survey.Sheets.Where(s => s.Rows > 0)];

    /// <summary>Whether these are the first bytes of a ZIP file or of an old Office document.</summary>
    public static bool MayBe(byte[] head) => head is [(byte)'P', (byte)'K', 3, 4] or [0xD0, 0xCF, 0x11, 0xE0];

    /// <param name="openFile">Returns a new seekable stream at the start of the file.</param>
    /// <exception cref="WorkbookException">The file isn't a workbook, or it exceeds a limit.</exception>
    public static Workbook Open(Func<Stream> openFile, long bytesMax, CancellationToken cancellationToken) =>
        Parse(() =>
        {
            using var file = openFile();
            if (file.ReadByte() != 'P')
                throw WorkbookException.Unsupported(OtherFormats.DescribeCompoundFile(file));
            using var archive = new WorkbookArchive(file, bytesMax, cancellationToken);
            return new Workbook(openFile, WorkbookSurvey.Of(archive));
        });

    /// <returns>The sheet as a CSV file with the same row numbers, or why it can't be read.</returns>
    public async Task<(ImportFile? File, Problem? Problem)> ReadAsync(
        SheetSurvey sheet,
        CancellationToken cancellationToken
    )
    {
        using var lines = Lines(sheet).GetEnumerator();
        await using var csv = new LineStream(lines);
        // All sheets may be open at once.
        var bufferBytes = WorkbookLimits.MiB / Math.Max(1, _survey.Sheets.Count / 16);
        return await ImportFile.ReadAsync(
            csv,
            WorkbookLimits.ExpandedBytes,
            cancellationToken,
            bufferBytes: bufferBytes
        );
    }

    IEnumerable<string> Lines(SheetSurvey sheet)
    {
        yield return "\uFEFF";
        using var reader = ExcelReaderFactory.CreateOpenXmlReader(_openFile());
        for (var number = 1; number < sheet.Number; number++)
            reader.NextResult();
        if (reader.Name != sheet.Name)
            throw WorkbookException.Damaged();
        var cells = new WorkbookCells(_survey.Date1904);
        var merged = new MergedCells(reader.MergeCells ?? []);
        var texts = new string[Math.Min(sheet.Columns, reader.FieldCount)];
        for (var row = 0; row < sheet.Rows && reader.Read(); row++)
        {
            for (var column = 0; column < texts.Length; column++)
                texts[column] = reader.GetValue(column) is { } value
                    ? cells.TextOf(value, reader.GetNumberFormatString(column))
                    : sheet.Errors.GetValueOrDefault((row + 1, column + 1), "");
            merged.Fill(row, texts);
            // With every cell in quotes, the separator is always detected as a comma.
            var used = texts.Take(Array.FindLastIndex(texts, t => t.Length > 0) + 1);
            yield return string.Join(',', used.Select(t => $"\"{t.Replace("\"", "\"\"")}\"")) + "\n";
        }
    }

    /// <summary>The ZIP reader, the XML parser and the library throw many kinds of exceptions for a damaged file.</summary>
    static T Parse<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is not (WorkbookException or OperationCanceledException or OutOfMemoryException))
        {
            throw WorkbookException.Damaged();
        }
    }

    /// <summary>Presents lines as UTF-8, producing each only when it is read.</summary>
    sealed class LineStream(IEnumerator<string> lines) : ForwardingStream(Null)
    {
        ReadOnlyMemory<byte> _rest;

        public override int Read(Span<byte> buffer)
        {
            if (_rest.IsEmpty && Parse(lines.MoveNext))
                _rest = Encoding.UTF8.GetBytes(lines.Current);
            var length = Math.Min(buffer.Length, _rest.Length);
            _rest.Span[..length].CopyTo(buffer);
            _rest = _rest[length..];
            return length;
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(Read(buffer.Span));
        }
    }
}
