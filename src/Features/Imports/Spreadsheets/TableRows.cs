using System.Runtime.CompilerServices;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <param name="Number">The number in the location. Several rows can come from one row of the file.</param>
/// <param name="Location">As the user sees it in the file: <c>row 7</c>, <c>line 7</c> or <c>item 7</c>.</param>
/// <param name="Cells">In column order, cleaned by <see cref="CellText.Clean"/>. Trailing cells may be missing.</param>
/// <param name="Error">Why the item isn't a valid row.</param>
readonly record struct TableRow(int Number, string Location, IReadOnlyList<string> Cells, string? Error = null)
{
    /// <summary>The cells before cleaning. Null unless they differ and are needed.</summary>
    public IReadOnlyList<string>? Uncleaned { get; init; }

    /// <returns>Empty if there is no such cell.</returns>
    public string At(int? index) => index < Cells.Count ? Cells[index.Value] : "";
}

/// <summary>The rows of a CSV or JSON file. They can be read more than once.</summary>
/// <param name="Header">
/// The number of the CSV header row, or null for JSON. If it is 0, the table has no header, and the columns are named
/// by their numbers.
/// </param>
sealed record TableRows(IReadOnlyList<string> Columns, int? Header)
{
    /// <summary>A file that exceeds these limits isn't a table of work.</summary>
    public const int ColumnsMax = 1000,
        NameCharactersMax = 500,
        HeaderRowMax = 1000;

    /// <summary>If the file is a single object, its field that holds an array of objects.</summary>
    public string? ArrayField { get; private init; }

    /// <summary>The first rows of a CSV file, including its title and header.</summary>
    public IReadOnlyList<TableRow> Head { get; private init; } = [];

    /// <summary>Whether every row that cleaning changes has <see cref="TableRow.Uncleaned"/>.</summary>
    public bool KeepsUncleaned { get; init; }

    bool KeepsLists { get; init; }

    /// <summary>How many rows are searched for the header, which may follow a title.</summary>
    public const int HeadRows = 30;

    /// <param name="headerRow">As in <see cref="TableMapping.HeaderRow"/>.</param>
    /// <param name="fieldsIn">Returns how many fields a row would provide if it were the header.</param>
    /// <param name="keepsLists">Whether a JSON array is a cell. Otherwise it is skipped.</param>
    /// <param name="rowsMax">How many JSON rows may be read. Their fields are the columns.</param>
    /// <exception cref="InvalidDataException">The file can't be read as a table.</exception>
    public static async Task<TableRows> OpenAsync(
        ImportFile file,
        int? headerRow,
        Func<IReadOnlyList<string>, int> fieldsIn,
        bool keepsLists,
        CancellationToken cancellationToken,
        int rowsMax = int.MaxValue
    )
    {
        if (await JsonRows.IsJsonAsync(file, cancellationToken))
        {
            var (names, arrayField) = await NamesAsync(file, keepsLists, rowsMax, cancellationToken);
            return Create(names, null) with { ArrayField = arrayField, KeepsLists = keepsLists };
        }
        using var text = new StreamReader(file.Open());
        var head = CsvText
            .ReadRows(text)
            .SkipWhile(r => r.Number <= headerRow - HeadRows)
            .Take(HeadRows + (headerRow > 0 ? HeadRows : 0))
            .ToList();
        var header = headerRow switch
        {
            null => head.DefaultIfEmpty(new CsvRow(0, [])).MaxBy(r => fieldsIn(CheckCount(r.Cells))),
            0 => new CsvRow(0, NumbersOf(head.Select(r => r.Cells.Length).DefaultIfEmpty().Max())),
            _ => head.Find(r => r.Number == headerRow) is { Cells: not null } row
                ? row
                : throw new InvalidDataException(
                    $"Row {headerRow} is empty. Set header_row to the row with the column names."
                ),
        };
        var rows = Create(CheckCount(header.Cells), header.Number);
        return rows with { Head = [.. head.Select(rows.Clean)] };
    }

    /// <summary>Names the columns of a table without a header by their numbers, from 1.</summary>
    static string[] NumbersOf(int count) => [.. Enumerable.Range(1, count).Select(number => $"{number}")];

    TableRow Clean(CsvRow row) => Clean(row.Number, $"row {row.Number}", row.Cells);

    TableRow Clean(int number, string location, string[] written)
    {
        var cells = Array.ConvertAll(written, CellText.Clean);
        var isNeeded = KeepsUncleaned && !cells.SequenceEqual(written);
        return new(number, location, cells) { Uncleaned = isNeeded ? written : null };
    }

    static TableRows Create(IReadOnlyList<string> columns, int? header) =>
        columns.FirstOrDefault(c => c.Length > NameCharactersMax) is { } name
            ? throw new InvalidDataException(
                $"A column name is longer than {NameCharactersMax} characters ({NearNames.Shown(name)}). Shorten "
                    + "it, or check that the file is a table."
            )
            : new TableRows(columns, header);

    public IAsyncEnumerable<TableRow> ReadAsync(ImportFile file, CancellationToken cancellationToken) =>
        Header is { } header
            ? ReadCsv(file, header, cancellationToken).ToAsyncEnumerable()
            : ReadJsonAsync(file, cancellationToken);

    IEnumerable<TableRow> ReadCsv(ImportFile file, int header, CancellationToken cancellationToken)
    {
        using var text = new StreamReader(file.Open());
        foreach (var row in CsvText.ReadRows(text))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (row.Number > header)
                yield return Clean(row);
        }
    }

    async IAsyncEnumerable<TableRow> ReadJsonAsync(
        ImportFile file,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var indexes = Columns.Index().ToDictionary(c => c.Item, c => c.Index);
        await foreach (var row in JsonRows.ReadAsync(file, KeepsLists, cancellationToken))
        {
            var cells = new string[indexes.Count];
            Array.Fill(cells, "");
            foreach (var (column, text) in row.Cells)
                cells[indexes[column]] = text;
            yield return Clean(row.Number, row.Location, cells) with
            {
                Error = row.Error,
            };
        }
    }

    /// <summary>Objects may omit fields, so the columns are known only after reading all of them.</summary>
    static async Task<(IReadOnlyList<string> Names, string? List)> NamesAsync(
        ImportFile file,
        bool keepsLists,
        int rowsMax,
        CancellationToken cancellationToken
    )
    {
        var (names, known, rows) = (new List<string>(), new HashSet<string>(), 0);
        string? arrayField = null;
        await foreach (var row in JsonRows.ReadAsync(file, keepsLists, cancellationToken).Take(rowsMax))
        {
            arrayField = ++rows == 1 ? row.ArrayField : null;
            foreach (var (column, _) in row.Cells)
                if (known.Add(column))
                {
                    names.Add(column);
                    CheckCount(names);
                }
        }
        return (names, arrayField);
    }

    static IReadOnlyList<string> CheckCount(IReadOnlyList<string> columns) =>
        columns.Count <= ColumnsMax
            ? columns
            : throw new InvalidDataException(
                $"The table has more than {ColumnsMax} columns. Remove those you don't need."
            );
}
