using System.Buffers;
using System.Buffers.Text;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Writes InfluxDB line protocol (docs.influxdata.com, "Line protocol") to a growable UTF-8 buffer. Special characters
/// are escaped, so that client data can't terminate a tag, a field or a line.
/// </summary>
sealed class LineProtocol
{
    readonly ArrayBufferWriter<byte> _buffer = new(64 * 1024);

    public ReadOnlyMemory<byte> Bytes => _buffer.WrittenMemory;

    public int Length => _buffer.WrittenCount;

    public void Clear() => _buffer.ResetWrittenCount();

    public void WriteRaw(ReadOnlySpan<byte> ascii)
    {
        ascii.CopyTo(_buffer.GetSpan(ascii.Length));
        _buffer.Advance(ascii.Length);
    }

    /// <summary>
    /// Writes a tag value. InfluxDB treats a comma, an equals sign or a space as escaped after any backslash, so
    /// backslashes aren't doubled.
    /// </summary>
    public void WriteTag(ReadOnlySpan<byte> text) => WriteEscaped(text, doubleBackslashes: false);

    /// <summary>
    /// Returns a tag value as InfluxDB stores it, for use in queries. <see cref="WriteTag"/> appends a space to a value
    /// that ends in a backslash.
    /// </summary>
    public static string TagAsStored(string text) => text.EndsWith('\\') ? text + " " : text;

    /// <summary>
    /// Writes a field key. InfluxDB parses backslashes in field keys in pairs, so those before a comma, an equals sign
    /// or a space are doubled. They stay doubled in query results.
    /// </summary>
    public void WriteFieldKey(ReadOnlySpan<byte> text) => WriteEscaped(text, doubleBackslashes: true);

    /// <remarks>
    /// A trailing backslash would escape the next separator, so a space is appended. Control characters are replaced
    /// with underscores.
    /// </remarks>
    void WriteEscaped(ReadOnlySpan<byte> text, bool doubleBackslashes)
    {
        var target = _buffer.GetSpan(text.Length * 2 + 2);
        if (!text.ContainsAny(SpecialBytes))
        {
            text.CopyTo(target);
            _buffer.Advance(text.Length);
            return;
        }
        int written = 0,
            backslashes = 0;
        foreach (var b in text)
        {
            if (b is (byte)',' or (byte)'=' or (byte)' ')
                EscapeNext(target);
            backslashes = b == '\\' ? backslashes + 1 : 0;
            target[written++] = b < 0x20 ? (byte)'_' : b;
        }
        if (backslashes > 0)
        {
            EscapeNext(target);
            target[written++] = (byte)' ';
        }
        _buffer.Advance(written);

        void EscapeNext(Span<byte> target)
        {
            var added = 1 + (doubleBackslashes ? backslashes : 0);
            target.Slice(written, added).Fill((byte)'\\');
            written += added;
        }
    }

    static readonly SearchValues<byte> SpecialBytes = SearchValues.Create([
        .. ",= \\"u8,
        .. Enumerable.Range(0, 0x20).Select(control => (byte)control),
    ]);

    /// <summary>Writes a quoted string field value.</summary>
    public void WriteString(ReadOnlySpan<byte> text)
    {
        var target = _buffer.GetSpan(text.Length * 2 + 2);
        var written = 0;
        target[written++] = (byte)'"';
        foreach (var b in text)
        {
            if (b is (byte)'"' or (byte)'\\')
                target[written++] = (byte)'\\';
            target[written++] = b;
        }
        target[written++] = (byte)'"';
        _buffer.Advance(written);
    }

    /// <summary>Writes a JSON number as a float. Short numbers without an exponent are copied as is.</summary>
    public void WriteFloat(ReadOnlySpan<byte> jsonNumber)
    {
        if (jsonNumber.Length <= 15 && !jsonNumber.ContainsAny((byte)'e', (byte)'E'))
            WriteRaw(jsonNumber);
        else
            WriteFloat(JsonNumbers.ToDouble(jsonNumber));
    }

    public void WriteFloat(double value)
    {
        Utf8Formatter.TryFormat(value, _buffer.GetSpan(32), out var written);
        _buffer.Advance(written);
    }

    public void WriteInteger(long value)
    {
        Utf8Formatter.TryFormat(value, _buffer.GetSpan(24), out var written);
        _buffer.Advance(written);
    }

    public void WriteInteger(Int128 value)
    {
        if (value == (long)value)
        {
            WriteInteger((long)value);
            return;
        }
        value.TryFormat(
            _buffer.GetSpan(48),
            out var written,
            default,
            System.Globalization.CultureInfo.InvariantCulture
        );
        _buffer.Advance(written);
    }

    public void WriteGuid(Guid id)
    {
        Utf8Formatter.TryFormat(id, _buffer.GetSpan(36), out var written, 'D');
        _buffer.Advance(written);
    }
}
