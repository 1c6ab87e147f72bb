using System.Buffers;

namespace Pipeline.Analysis.Http;

/// <summary>
/// The parsed query string of a float64 request: the analysis request without its input, and the column names. The body
/// holds the columns one after another.
/// </summary>
/// <param name="Columns">Null for one series of plain values.</param>
sealed record Float64Request(AnalysisRequest Request, IReadOnlyList<string>? Columns)
{
    public const string ContentType = "application/x-float64";

    static readonly string[] KnownParameters = ["algorithm", "parameters", "columns", "options", "request_id"];

    public int ColumnCount => Columns?.Count ?? 1;

    public static bool MatchesContentType(string? contentType) =>
        contentType?.Split(';', 2)[0].Trim().Equals(ContentType, StringComparison.OrdinalIgnoreCase) == true;

    /// <exception cref="AnalysisException">The query string is invalid.</exception>
    public static Float64Request Read(IQueryCollection query)
    {
        foreach (var (name, values) in query)
            if (!KnownParameters.Contains(name) || values.Count != 1)
                throw Invalid(
                    name,
                    KnownParameters.Contains(name)
                        ? "This parameter is given twice."
                        : $"Unknown parameter. Valid parameters: {string.Join(", ", KnownParameters)}."
                );
        // Reuse the JSON reader, so that errors have the same codes and paths.
        return AnalysisRequestReader.Read(ToJson(query), out var request) is { } fault
            ? throw new AnalysisException(fault)
            : new Float64Request(request!, query["columns"] is [{ } columns] ? ParseColumnNames(columns) : null);
    }

    static ReadOnlySpan<byte> ToJson(IQueryCollection query)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        foreach (var name in (string[])["algorithm", "request_id"])
            if (query[name] is [{ } text])
                json.WriteString(name, text);
        foreach (var name in (string[])["parameters", "options"])
        {
            if (query[name] is not [{ } text])
                continue;
            json.WritePropertyName(name);
            try
            {
                json.WriteRawValue(text);
            }
            catch (Exception e) when (e is JsonException or ArgumentException)
            {
                // WriteRawValue throws ArgumentException for an empty string.
                throw new AnalysisException(
                    new AnalysisFault(AnalysisFaultCode.MalformedRequest, $"{name} is not valid JSON.", "/" + name)
                );
            }
        }
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan;
    }

    /// <summary>Parses a list of names, or a count, which gives the names <c>c0</c>, <c>c1</c> and so on.</summary>
    static string[] ParseColumnNames(string columns)
    {
        if (int.TryParse(columns, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            return count is >= 1 and <= AnalysisLimits.ColumnsMax
                ? [.. Enumerable.Range(0, count).Select(i => $"c{i}")]
                : throw Invalid("columns", $"The number of columns must be from 1 to {AnalysisLimits.ColumnsMax}.");
        var names = columns.Split(',', StringSplitOptions.TrimEntries);
        if (
            names.Any(n => n.Length == 0)
            || names.Distinct(StringComparer.Ordinal).Count() < names.Length
            || names.Length > AnalysisLimits.ColumnsMax
        )
            throw Invalid(
                "columns",
                $"columns must be 1 to {AnalysisLimits.ColumnsMax} unique names separated by commas, or the number of columns."
            );
        return names;
    }

    static AnalysisException Invalid(string name, string message) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidRequest, message, "/" + NearNames.Shown(name)));

    /// <param name="values">The values in column-major order.</param>
    public AnalysisRequest WithValues(ReadOnlyMemory<double> values)
    {
        if (Columns is null)
            return Request with { Input = new ValuesInput(values) };
        var rows = values.Length / Columns.Count;
        return Request with
        {
            Input = new ColumnsInput(Columns, [.. Columns.Select((_, i) => values.Slice(i * rows, rows))]),
        };
    }
}
