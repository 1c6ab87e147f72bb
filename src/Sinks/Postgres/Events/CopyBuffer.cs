using System.Buffers.Binary;
using System.Text.Unicode;
using Npgsql;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// Writes rows in PostgreSQL's binary COPY format (see "Binary Format" in the COPY documentation), using one small
/// buffer per session. Npgsql's importer needs an asynchronous call for each value, which costs more than parsing and
/// validating the event.
/// </summary>
sealed class CopyBuffer
{
    /// <summary>The buffer is sent at the end of a row once it holds this many bytes.</summary>
    const int FlushBytes = 48 * 1024;

    /// <summary>2000-01-01, from which PostgreSQL counts microseconds.</summary>
    const long EpochUs = 946_684_800_000_000;

    static readonly byte[] Signature = [.. "PGCOPY\n"u8, 0xFF, (byte)'\r', (byte)'\n', 0, 0, 0, 0, 0, 0, 0, 0, 0];

    byte[] _bytes = new byte[64 * 1024];
    int _length;
    NpgsqlRawCopyStream? _stream;

    /// <param name="sql">A <c>COPY … FROM STDIN (FORMAT binary)</c> statement with the rows' columns.</param>
    public async Task StartAsync(NpgsqlConnection session, string sql, CancellationToken stop)
    {
        _length = 0;
        Signature.CopyTo(Take(Signature.Length));
        _stream = await session.BeginRawBinaryCopyAsync(sql, stop);
    }

    /// <summary>Sends the buffer if it is full. Call it after each row.</summary>
    public ValueTask EndRowAsync(CancellationToken stop) =>
        _length < FlushBytes ? ValueTask.CompletedTask : WriteAsync(stop);

    /// <summary>Sends the remaining rows and completes the COPY.</summary>
    public async Task CompleteAsync(CancellationToken stop)
    {
        // The file trailer: a row of -1 columns.
        Row(-1);
        await WriteAsync(stop);
        await _stream!.DisposeAsync();
        _stream = null;
        // Shrink the buffer if a very large event made it grow.
        if (_bytes.Length > 4 * FlushBytes)
            _bytes = new byte[64 * 1024];
    }

    /// <summary>Sends all buffered data to the server.</summary>
    public async Task FlushAsync(CancellationToken stop)
    {
        await WriteAsync(stop);
        await _stream!.FlushAsync(stop);
    }

    async ValueTask WriteAsync(CancellationToken stop)
    {
        await _stream!.WriteAsync(_bytes.AsMemory(0, _length), stop);
        _length = 0;
    }

    public void Row(short columns) => BinaryPrimitives.WriteInt16BigEndian(Take(2), columns);

    public void Null() => BinaryPrimitives.WriteInt32BigEndian(Take(4), -1);

    public void SmallInt(short value) => BinaryPrimitives.WriteInt16BigEndian(Value(2), value);

    public void Int(int value) => BinaryPrimitives.WriteInt32BigEndian(Value(4), value);

    public void BigInt(long value) => BinaryPrimitives.WriteInt64BigEndian(Value(8), value);

    public void BigInt(long? value)
    {
        if (value is { } number)
            BigInt(number);
        else
            Null();
    }

    public void Boolean(bool? value)
    {
        if (value is { } truth)
            Value(1)[0] = truth ? (byte)1 : (byte)0;
        else
            Null();
    }

    /// <summary>Writes Unix microseconds as a timestamptz.</summary>
    public void Time(long unixUs) => BigInt(unixUs - EpochUs);

    public void Uuid(Guid value) => value.TryWriteBytes(Value(16), bigEndian: true, out _);

    /// <summary>Writes a bit(270) value: the number of bits, followed by the bits.</summary>
    public void Bits(in Pipeline.Metrics.SlotBits value)
    {
        BinaryPrimitives.WriteInt32BigEndian(Take(4), 4 + Pipeline.Metrics.SlotBits.Bytes);
        BinaryPrimitives.WriteInt32BigEndian(Take(4), Pipeline.Metrics.SlotBits.Count);
        value.Write(Take(Pipeline.Metrics.SlotBits.Bytes));
    }

    /// <summary>
    /// Begins a value of a composite type. Call <see cref="Field"/> before writing each of its fields.
    /// </summary>
    /// <returns>The start position to pass to <see cref="EndComposite"/>.</returns>
    public int BeginComposite(int fields)
    {
        var start = _length;
        Take(4);
        BinaryPrimitives.WriteInt32BigEndian(Take(4), fields);
        return start;
    }

    /// <param name="type">The OID of the field's type, from pg_type.dat. Built-in OIDs never change.</param>
    public void Field(int type) => BinaryPrimitives.WriteInt32BigEndian(Take(4), type);

    public void EndComposite(int start) =>
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(start), _length - start - 4);

    /// <summary>Writes an integer, or NULL if the value is 0.</summary>
    public void IntOrNull(long value)
    {
        if (value == 0)
            Null();
        else
            Int((int)value);
    }

    /// <summary>Writes a bigint, or NULL if the value is 0.</summary>
    public void BigIntOrNull(long value)
    {
        if (value == 0)
            Null();
        else
            BigInt(value);
    }

    public void TimeOrNull(long? unixUs)
    {
        if (unixUs is { } us)
            Time(us);
        else
            Null();
    }

    public void Bytea(byte[]? value)
    {
        if (value is null)
            Null();
        else
            Bytes(value);
    }

    /// <summary>Writes a bytea, or text that is already encoded as UTF-8.</summary>
    public void Bytes(ReadOnlySpan<byte> value) => value.CopyTo(Value(value.Length));

    public void Text(string? value)
    {
        if (value is null)
        {
            Null();
            return;
        }
        // A UTF-16 character takes at most three bytes.
        Reserve(4 + (3 * value.Length));
        Utf8.FromUtf16(value, _bytes.AsSpan(_length + 4), out _, out var written);
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(_length), written);
        _length += 4 + written;
    }

    Span<byte> Value(int length)
    {
        BinaryPrimitives.WriteInt32BigEndian(Take(4), length);
        return Take(length);
    }

    Span<byte> Take(int length)
    {
        Reserve(length);
        _length += length;
        return _bytes.AsSpan(_length - length, length);
    }

    void Reserve(int length)
    {
        if (_bytes.Length - _length < length)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _length + length));
    }
}
