namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// A small workbook can expand to gigabytes. These limits bound the time and memory that one may take.
/// </summary>
static class WorkbookLimits
{
    public const int MiB = 1024 * 1024;

    /// <summary>The XML of all parts that are read, plus each shared string as often as a cell uses it.</summary>
    public const int ExpandedBytes = 256 * MiB;

    /// <summary>The shared strings stay in memory.</summary>
    public const int SharedStringBytes = 64 * MiB,
        SharedStrings = 2_000_000;

    /// <summary>For the styles and the list of sheets, which also stay in memory.</summary>
    public const int MetadataBytes = 16 * MiB;

    /// <summary>The size of the ZIP directory. It is enough for about 10,000 files.</summary>
    public const int DirectoryBytes = MiB;

    /// <summary>One row or one shared string.</summary>
    public const int ItemBytes = 2 * MiB;

    public const int Sheets = 256;

    /// <summary>The rectangles from A1 to the last cell of each sheet. Empty cells within them take time too.</summary>
    public const int Cells = 100_000_000;

    /// <summary>Merged ranges, column widths and styles.</summary>
    public const int LayoutItems = 500_000;

    public const int ErrorCells = 500_000;

    /// <summary>The library's running time is quadratic in each of these two.</summary>
    public const int NumberFormats = 5000,
        TextRuns = 1000;

    /// <summary>The total length of all distinct XML names, which the parser keeps.</summary>
    public const int NameCharacters = 100_000;

    /// <param name="what">The plural noun that follows the limit in the error.</param>
    /// <exception cref="WorkbookException">The value exceeds the limit.</exception>
    public static void Check(long value, long limit, string what)
    {
        if (value > limit)
            throw TooLarge(FormattableString.Invariant($"more than {limit:N0} {what}"));
    }

    public static WorkbookException TooLarge(string finding) =>
        new(
            new Problem(
                413,
                "body_too_large",
                $"The workbook has {finding}. Copy the table into a new workbook, or save it as CSV."
            )
        );
}

/// <summary>The workbook can't be read.</summary>
sealed class WorkbookException(Problem problem) : Exception(problem.Detail)
{
    public Problem Problem => problem;

    public static WorkbookException Unsupported(string detail) => new(new Problem(400, "unsupported_file", detail));

    public static WorkbookException Damaged() =>
        Unsupported(
            "The file is a damaged or incomplete XLSX or ZIP file. Open it in a spreadsheet program, and save it "
                + "again as XLSX or CSV."
        );
}
