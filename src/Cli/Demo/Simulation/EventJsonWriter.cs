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
sealed class EventJsonWriter
{
    /// <summary>An upper bound on a simulated event's size, so that capacity is checked only once per event.</summary>
    const int MaxEventBytes = 2048;
    const int IdBytes = 36;
    const long DayMs = 24 * 3600 * 1000;

    readonly byte[] _date = new byte[11];
    byte[] _buffer = new byte[1024 * 1024];
    long _cachedDay = -1;
    bool _isFirstField;
    (ulong High, ulong Low) _id;
    int _idOffset,
        _contentOffset;

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Slice(int start, int length) => _buffer.AsMemory(start, length);

    public void Truncate(int length) => Length = length;

    /// <summary>Writes the start of an event, up to and including the opening brace of <c>data</c>.</summary>
    /// <param name="context">Prebuilt JSON from the timestamp's closing quote through <c>"data":{</c>.</param>
    /// <param name="id">Random bits of the event's id.</param>
    public EventJsonWriter Begin(
        (ulong High, ulong Low) id,
        ReadOnlySpan<byte> type,
        long timestampMs,
        ReadOnlySpan<byte> context
    )
    {
        if (_buffer.Length - Length < MaxEventBytes)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        WriteRaw("{\"event_id\":\""u8);
        (_id, _idOffset) = (id, Length);
        Length += IdBytes;
        WriteRaw("\",\"event_type\":\""u8);
        WriteRaw(type);
        WriteRaw("\",\"timestamp\":\""u8);
        WriteTimestamp(timestampMs);
        _contentOffset = Length;
        WriteRaw(context);
        _isFirstField = true;
        return this;
    }

    public EventJsonWriter Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        WriteName(name);
        WriteByte('"');
        WriteRaw(value);
        WriteByte('"');
        return this;
    }

    /// <summary>Writes a string that ends in two numbers, such as <c>sim-task-12-7</c>.</summary>
    public EventJsonWriter Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> prefix, int first, int second)
    {
        WriteName(name);
        WriteByte('"');
        WriteRaw(prefix);
        WriteDigits(first);
        WriteByte('-');
        WriteDigits(second);
        WriteByte('"');
        return this;
    }

    public EventJsonWriter Number(ReadOnlySpan<byte> name, long value)
    {
        WriteName(name);
        WriteDigits(value);
        return this;
    }

    /// <summary>Writes a number with one decimal place, which is omitted if it is 0.</summary>
    public EventJsonWriter Number(ReadOnlySpan<byte> name, double value)
    {
        var tenths = (long)((value * 10) + 0.5);
        Number(name, tenths / 10);
        if (tenths % 10 is var digit and > 0)
        {
            WriteByte('.');
            WriteByte((char)('0' + digit));
        }
        return this;
    }

    public EventJsonWriter Bool(ReadOnlySpan<byte> name, bool value)
    {
        WriteName(name);
        WriteRaw(value ? "true"u8 : "false"u8);
        return this;
    }

    public EventJsonWriter Null(ReadOnlySpan<byte> name)
    {
        WriteName(name);
        WriteRaw("null"u8);
        return this;
    }

    /// <param name="atMs">The time of the event, without clock skew.</param>
    /// <param name="metadata">A JSON object, or empty to omit the field.</param>
    public void End(long atMs, ReadOnlySpan<byte> metadata = default)
    {
        WriteByte('}');
        if (!metadata.IsEmpty)
        {
            WriteRaw(",\"metadata\":"u8);
            WriteRaw(metadata);
        }
        WriteByte('}');
        WriteId(atMs);
    }

    /// <summary>
    /// Mixes the event's time and content into its id. Otherwise, a run with other dates or options would reuse the
    /// same ids for different events, which would be rejected as conflicts.
    /// </summary>
    void WriteId(long atMs)
    {
        const ulong multiplier = 0x9E3779B97F4A7C15;
        var hash = (ulong)atMs * multiplier;
        var content = _buffer.AsSpan(_contentOffset, Length - _contentOffset);
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(content))
            hash = BitOperations.RotateLeft((hash ^ word) * multiplier, 29);
        foreach (var tailByte in content[^(content.Length % sizeof(ulong))..])
            hash = BitOperations.RotateLeft((hash ^ tailByte) * multiplier, 29);
        WriteUuid(_id.High ^ hash, _id.Low ^ (hash * multiplier));
    }

    void WriteName(ReadOnlySpan<byte> name)
    {
        if (!_isFirstField)
            WriteByte(',');
        _isFirstField = false;
        WriteByte('"');
        WriteRaw(name);
        WriteByte('"');
        WriteByte(':');
    }

    void WriteRaw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer.AsSpan(Length));
        Length += bytes.Length;
    }

    void WriteByte(char character) => _buffer[Length++] = (byte)character;

    void WriteDigits(long value)
    {
        Utf8Formatter.TryFormat(value, _buffer.AsSpan(Length), out var written);
        Length += written;
    }

    /// <summary>Writes a version 4 UUID (RFC 9562) as browsers do, so the ledger gets ids in random order.</summary>
    void WriteUuid(ulong high, ulong low)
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
        id.TryFormat(_buffer.AsSpan(_idOffset, IdBytes), out _);
    }

    void WriteTimestamp(long ms)
    {
        if (ms / DayMs is var day && day != _cachedDay)
        {
            var date = DateOnly.FromDayNumber((int)(day + DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber));
            Encoding.ASCII.GetBytes(date.ToString("yyyy-MM-dd'T'", CultureInfo.InvariantCulture), _date);
            _cachedDay = day;
        }
        WriteRaw(_date);
        var msOfDay = (int)(ms % DayMs);
        WriteTwoDigits(msOfDay / 3_600_000);
        WriteByte(':');
        WriteTwoDigits(msOfDay / 60_000 % 60);
        WriteByte(':');
        WriteTwoDigits(msOfDay / 1000 % 60);
        WriteByte('.');
        WriteByte((char)('0' + (msOfDay / 100 % 10)));
        WriteTwoDigits(msOfDay % 100);
        WriteByte('Z');
    }

    void WriteTwoDigits(int value)
    {
        WriteByte((char)('0' + (value / 10)));
        WriteByte((char)('0' + (value % 10)));
    }
}
