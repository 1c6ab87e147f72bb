namespace Pipeline.Features.Common.Downloads;

/// <summary>The query parameters that choose the file format of a table.</summary>
class TableFormat
{
    public const string Csv = "csv",
        Json = "json",
        Ndjson = "ndjson",
        Xlsx = "xlsx";

    [FromQuery(Name = "format"), AllowedValues(Csv, Xlsx, Json), Description("csv (RFC 4180), xlsx or json.")]
    public virtual string? Format { get; init; }

    [FromQuery(Name = "bom")]
    [Description(
        "Whether to write CSV for a spreadsheet: with a byte order mark, rounded numbers and escaped formulas. Default: true if the separator is a semicolon or a browser opens the URL."
    )]
    public bool? Bom { get; init; }

    [FromQuery(Name = "escape_formulas")]
    [Description(
        "Whether to put an apostrophe before CSV text that a spreadsheet would run as a formula. Default: the same as bom."
    )]
    public bool? EscapeFormulas { get; init; }

    [FromQuery(Name = "separator"), AllowedValues("comma", "semicolon", "tab")]
    [Description(
        "The CSV field separator: comma, semicolon or tab. German spreadsheets expect semicolon. Default comma."
    )]
    public string? Separator { get; init; }

    [FromQuery(Name = "decimal"), AllowedValues("point", "comma")]
    [Description(
        "The CSV decimal mark: point or comma. Default: comma if the separator is a semicolon, otherwise point."
    )]
    public string? Decimal { get; init; }

    [FromServices]
    public required ILogger<TableStream> Log { get; init; }

    public required HttpContext Http { get; init; }

    /// <summary>For endpoints that return JSON by default.</summary>
    internal bool IsJson => Format is null or Json;

    /// <summary>Streams a table with one column for each property of <typeparamref name="TRow"/>.</summary>
    internal Task<TableStream> StreamAsync<TRow>(
        string fileName,
        IAsyncEnumerable<IEnumerable<TRow>> pages,
        string defaultFormat = Json
    )
    {
        var properties = typeof(TRow).GetProperties();
        return StreamAsync(
            fileName,
            [
                .. properties.Select(p => new TableColumn(
                    JsonNamingPolicy.SnakeCaseLower.ConvertName(p.Name),
                    p.PropertyType == typeof(double) || p.PropertyType == typeof(double?) ? 4 : 0
                )),
            ],
            pages.Select(page =>
                page.Select(IReadOnlyList<object?> (row) => [.. properties.Select(p => p.GetValue(row))])
            ),
            defaultFormat
        );
    }

    /// <summary>
    /// Reads the first page at once, so that a database outage gives a 503 and not a broken download.
    /// </summary>
    /// <param name="fileName">Without an extension.</param>
    /// <param name="summary">Only a workbook has it.</param>
    internal async Task<TableStream> StreamAsync(
        string fileName,
        IReadOnlyList<TableColumn> columns,
        IAsyncEnumerable<IEnumerable<IReadOnlyList<object?>>> pages,
        string defaultFormat = Json,
        SummarySheet? summary = null
    )
    {
        var enumerator = pages.GetAsyncEnumerator(Http.RequestAborted);
        try
        {
            var hasPages = await enumerator.MoveNextAsync();
            ITableWriter writer = (Format ?? defaultFormat) switch
            {
                Json => new JsonTableWriter(Http.Response.BodyWriter, columns),
                Ndjson => new JsonTableWriter(Http.Response.BodyWriter, columns, asLines: true),
                Xlsx => new XlsxTableWriter(Http.Response.Body, columns, summary),
                _ => new CsvTableWriter(Http.Response.BodyWriter, columns, Style()),
            };
            return new TableStream(fileName, enumerator, hasPages, writer, Log);
        }
        catch
        {
            await enumerator.DisposeAsync();
            throw;
        }
    }

    CsvStyle Style()
    {
        var separator = Separator switch
        {
            "semicolon" => ';',
            "tab" => '\t',
            _ => ',',
        };
        // Links, forms and the address bar accept HTML, and scripts don't. Sec-Fetch-Mode isn't sent without TLS.
        var isBrowser = Http
            .Request.Headers.Accept.ToString()
            .Contains("text/html", StringComparison.OrdinalIgnoreCase);
        var forSpreadsheet = Bom ?? (separator == ';' || isBrowser);
        var hasDecimalComma = Decimal is null ? separator == ';' : Decimal == "comma";
        return new CsvStyle(separator, hasDecimalComma ? ',' : '.', forSpreadsheet)
        {
            EscapeFormulas = EscapeFormulas ?? forSpreadsheet,
        };
    }
}
