using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Appends events as JSON to one growing buffer. Simulated strings never need escaping, so this is several times as
/// fast as a writer that checks them.
/// </summary>
sealed class EventText
{
    /// <summary>An upper bound on a simulated event's size, so that capacity is checked only once per event.</summary>
    const int EventBytesMax = 2048;
    const int IdBytes = 36;
    const long DayMs = 24 * 3600 * 1000;

    readonly byte[] _date = new byte[11];
    byte[] _buffer = new byte[1024 * 1024];
    long _dateOf = -1;
    bool _first;
    (ulong High, ulong Low) _id;
    int _idAt,
        _contentAt;

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Slice(int start, int length) => _buffer.AsMemory(start, length);

    public void Cut(int length) => Length = length;

    /// <summary>Writes the start of an event, up to and including the opening brace of <c>data</c>.</summary>
    /// <param name="context">The shared JSON from the closing quote of <c>timestamp</c> to that brace.</param>
    /// <param name="id">Random bits of the event's id.</param>
    public EventText Begin(
        (ulong High, ulong Low) id,
        ReadOnlySpan<byte> type,
        long timestampMs,
        ReadOnlySpan<byte> context
    )
    {
        if (_buffer.Length - Length < EventBytesMax)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        Raw("{\"event_id\":\""u8);
        (_id, _idAt) = (id, Length);
        Length += IdBytes;
        Raw("\",\"event_type\":\""u8);
        Raw(type);
        Raw("\",\"timestamp\":\""u8);
        Time(timestampMs);
        _contentAt = Length;
        Raw(context);
        _first = true;
        return this;
    }

    public EventText Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Name(name);
        Byte('"');
        Raw(value);
        Byte('"');
        return this;
    }

    /// <summary>Writes a string that ends in two numbers, such as <c>sim-task-12-7</c>.</summary>
    public EventText Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> prefix, int one, int other)
    {
        Name(name);
        Byte('"');
        Raw(prefix);
        Digits(one);
        Byte('-');
        Digits(other);
        Byte('"');
        return this;
    }

    public EventText Number(ReadOnlySpan<byte> name, long value)
    {
        Name(name);
        Digits(value);
        return this;
    }

    /// <summary>Writes a number with one decimal place, which is omitted if it is 0.</summary>
    public EventText Number(ReadOnlySpan<byte> name, double value)
    {
        var tenths = (long)((value * 10) + 0.5);
        Number(name, tenths / 10);
        if (tenths % 10 is var rest and > 0)
        {
            Byte('.');
            Byte((char)('0' + rest));
        }
        return this;
    }

    public EventText Truth(ReadOnlySpan<byte> name, bool value)
    {
        Name(name);
        Raw(value ? "true"u8 : "false"u8);
        return this;
    }

    public EventText Null(ReadOnlySpan<byte> name)
    {
        Name(name);
        Raw("null"u8);
        return this;
    }

    /// <param name="atMs">The time of the event, without clock skew.</param>
    /// <param name="metadata">A JSON object, or empty to omit the field.</param>
    public void End(long atMs, ReadOnlySpan<byte> metadata = default)
    {
        Byte('}');
        if (!metadata.IsEmpty)
        {
            Raw(",\"metadata\":"u8);
            Raw(metadata);
        }
        Byte('}');
        WriteId(atMs);
    }

    /// <summary>
    /// Mixes the event's time and content into its id. A run with other dates or options uses the same random numbers
    /// for different events, and a reused id with different content would be a conflict.
    /// </summary>
    void WriteId(long atMs)
    {
        const ulong odd = 0x9E3779B97F4A7C15;
        var hash = (ulong)atMs * odd;
        var content = _buffer.AsSpan(_contentAt, Length - _contentAt);
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(content))
            hash = BitOperations.RotateLeft((hash ^ word) * odd, 29);
        foreach (var rest in content[^(content.Length % sizeof(ulong))..])
            hash = BitOperations.RotateLeft((hash ^ rest) * odd, 29);
        Id(_id.High ^ hash, _id.Low ^ (hash * odd));
    }

    void Name(ReadOnlySpan<byte> name)
    {
        if (!_first)
            Byte(',');
        _first = false;
        Byte('"');
        Raw(name);
        Byte('"');
        Byte(':');
    }

    void Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer.AsSpan(Length));
        Length += bytes.Length;
    }

    void Byte(char character) => _buffer[Length++] = (byte)character;

    void Digits(long value)
    {
        Utf8Formatter.TryFormat(value, _buffer.AsSpan(Length), out var written);
        Length += written;
    }

    /// <summary>
    /// Writes a version 4 UUID (RFC 9562) as browsers do, so the ledger receives ids in random order.
    /// </summary>
    void Id(ulong high, ulong low)
    {
        var id = new Guid(
            (uint)(high >> 32),
            (ushort)(high >> 16),
            (ushort)((high & 0x0FFF) | 0x4000),
            (byte)((low >> 56 & 0x3F) | 0x80),
            (byte)(low >> 48),
            (byte)(low >> 40),
            (byte)(low >> 32),
            (byte)(low >> 24),
            (byte)(low >> 16),
            (byte)(low >> 8),
            (byte)low
        );
        id.TryFormat(_buffer.AsSpan(_idAt, IdBytes), out _);
    }

    void Time(long ms)
    {
        if (ms / DayMs is var day && day != _dateOf)
        {
            var date = DateOnly.FromDayNumber((int)(day + DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber));
            Encoding.ASCII.GetBytes(date.ToString("yyyy-MM-dd'T'", CultureInfo.InvariantCulture), _date);
            _dateOf = day;
        }
        Raw(_date);
        var rest = (int)(ms % DayMs);
        Pair(rest / 3_600_000);
        Byte(':');
        Pair(rest / 60_000 % 60);
        Byte(':');
        Pair(rest / 1000 % 60);
        Byte('.');
        Byte((char)('0' + (rest / 100 % 10)));
        Pair(rest % 100);
        Byte('Z');
    }

    void Pair(int value)
    {
        Byte((char)('0' + (value / 10)));
        Byte((char)('0' + (value % 10)));
    }
}
