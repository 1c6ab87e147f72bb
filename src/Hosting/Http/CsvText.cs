using CsvHelper;
using CsvHelper.Configuration;

namespace Pipeline.Hosting.Http;

/// <param name="Number">The row number that a spreadsheet program shows. Empty rows count too.</param>
readonly record struct CsvRow(int Number, string[] Cells);

/// <summary>Reads CSV as spreadsheet programs save it: with any separator, and possibly a <c>sep=</c> line.</summary>
static class CsvText
{
    /// <summary>The maximum length of a cell in spreadsheet programs.</summary>
    public const int MaxCellLength = 32_767;

    const int SampleCharacters = 64 * 1024,
        SampleLines = 30;

    static readonly char[] Separators = [',', ';', '\t', '|'];

    /// <summary>Returns all rows that aren't empty.</summary>
    /// <exception cref="InvalidDataException">A row is malformed. The message says which one and why.</exception>
    public static IEnumerable<CsvRow> ReadRows(TextReader text)
    {
        using var csv = Read(new LineLimitReader(text), MaxCellLength);
        for (var line = 1; ReadNextRow(csv); line = csv.RawRow + 1)
        {
            if (HasOpenQuote(csv))
                throw new InvalidDataException(
                    $"A quote (\") on line {line} is never closed, so lines {line} to {csv.RawRow} would become "
                        + "one cell. Close or remove the quote."
                );
            if (csv.Record is { } cells && !cells.All(string.IsNullOrWhiteSpace))
                yield return new CsvRow(csv.Row, cells);
        }
    }

    /// <summary>Returns whether an unclosed quote pulled the following lines into a cell.</summary>
    public static bool HasOpenQuote(CsvParser rows) =>
        rows.Record!.Any(cell => cell.AsSpan().ContainsAny('\n', '\r')) && rows.RawRecord.Count(c => c == '"') % 2 == 1;

    static bool ReadNextRow(CsvParser csv)
    {
        try
        {
            return csv.Read();
        }
        catch (MaxFieldSizeException)
        {
            throw new InvalidDataException(
                $"Row {csv.Row} has a cell of more than {MaxCellLength} characters. The usual cause is a "
                    + "quote (\") that is never closed."
            );
        }
    }

    /// <summary>Removes the apostrophe that stops a spreadsheet from reading text as a number or formula.</summary>
    public static string Unescape(string cell) =>
        cell is ['\'', .. var rest] && (char.IsAsciiDigit(rest.FirstOrDefault()) || Formulas.Escape(rest) == cell)
            ? rest
            : cell;

    /// <param name="text">Must be positioned at its start.</param>
    /// <param name="maxCellLength">A longer cell causes an exception. 0 means no limit.</param>
    public static CsvParser Read(TextReader text, int maxCellLength = 0)
    {
        var buffer = new char[SampleCharacters];
        var head = new string(buffer, 0, text.ReadBlock(buffer, 0, buffer.Length)).TrimStart('\uFEFF');
        // A sep= line is left empty instead of removed, so that row numbers don't change.
        var separator = TakeSeparatorHint(ref head) ?? DetectSeparator(head);
        return new CsvParser(
            new PrefixedReader(head, text),
            new CsvConfiguration(CultureInfo.InvariantCulture)
            {
                Delimiter = separator.ToString(),
                TrimOptions = TrimOptions.Trim,
                BadDataFound = null,
                MaxFieldSize = maxCellLength,
            }
        );
    }

    /// <summary>Reads and removes a line such as <c>sep=;</c>, which spreadsheets put before the header.</summary>
    static char? TakeSeparatorHint(ref string head)
    {
        var start = head.Length - head.TrimStart(' ', '\r', '\n').Length;
        var end = head.IndexOfAny(['\r', '\n'], start);
        var line = (end < 0 ? head[start..] : head[start..end]).Trim(' ', '"');
        if (line.Length != 5 || !line.StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
            return null;
        head = end < 0 ? "" : head[..start] + head[end..];
        return line[4];
    }

    /// <summary>
    /// Picks the separator whose count per line is the same in the largest number of lines. Punctuation in titles, free
    /// text and decimal numbers occurs irregularly, so it scores lower. CsvHelper's <c>DetectDelimiter</c> falls back
    /// to the comma if the file starts with a title.
    /// </summary>
    static char DetectSeparator(string head)
    {
        var lines = CountSeparators(head).Where(l => l.Any(n => n > 0)).Take(SampleLines).ToList();
        return Separators
            .Select(
                (s, i) =>
                    (
                        Separator: s,
                        MostCommon: lines
                            .Where(l => l[i] > 0)
                            .CountBy(l => l[i])
                            .Select(n => (Lines: n.Value, PerLine: n.Key))
                            .DefaultIfEmpty()
                            .Max()
                    )
            )
            .MaxBy(s => s.MostCommon)
            .Separator;
    }

    /// <summary>Counts each separator in each line, outside quotes.</summary>
    static IEnumerable<int[]> CountSeparators(string head)
    {
        var (counts, isQuoted, isCellStart) = (new int[Separators.Length], false, true);
        for (var i = 0; i < head.Length; i++)
        {
            var c = head[i];
            if (isQuoted)
                isQuoted = c != '"';
            else if (c == '"' && (isCellStart || (i > 0 && head[i - 1] == '"')))
                isQuoted = true;
            else if (c is '\n' or '\r')
            {
                yield return counts;
                (counts, isCellStart) = (new int[Separators.Length], true);
            }
            else if (Array.IndexOf(Separators, c) is >= 0 and var separator)
                (counts[separator], isCellStart) = (counts[separator] + 1, true);
            else if (c != ' ')
                isCellStart = false;
        }
        yield return counts;
    }

    /// <summary>Puts the text that has already been read back in front of a reader.</summary>
    sealed class PrefixedReader(string prefix, TextReader rest) : TextReader
    {
        int _position;

        public override int Peek() => _position < prefix.Length ? prefix[_position] : rest.Peek();

        public override int Read() => _position < prefix.Length ? prefix[_position++] : rest.Read();

        public override int Read(char[] buffer, int index, int count)
        {
            if (_position >= prefix.Length)
                return rest.Read(buffer, index, count);
            var length = Math.Min(count, prefix.Length - _position);
            prefix.CopyTo(_position, buffer, index, length);
            _position += length;
            return length;
        }

        protected override void Dispose(bool disposing) => rest.Dispose();
    }
}

/// <summary>Throws if a line is too long to hold in memory. A file without line breaks isn't a table.</summary>
sealed class LineLimitReader(TextReader text) : TextReader
{
    public const int MaxLineLength = 1024 * 1024;

    int _length,
        _line = 1;

    public override int Peek() => text.Peek();

    public override int Read()
    {
        var c = text.Read();
        if (c >= 0)
            Count((char)c);
        return c;
    }

    public override int Read(char[] buffer, int index, int count)
    {
        var length = text.Read(buffer, index, count);
        foreach (var c in buffer.AsSpan(index, length))
            Count(c);
        return length;
    }

    void Count(char c)
    {
        if (c is '\n' or '\r')
            (_length, _line) = (0, c == '\n' ? _line + 1 : _line);
        else if (++_length > MaxLineLength)
            throw new InvalidDataException(
                $"Line {_line} has more than {MaxLineLength} characters. Check that the file is a table with "
                    + "one row per line."
            );
    }

    protected override void Dispose(bool disposing) => text.Dispose();
}
