using System.Buffers.Binary;
using System.Text.Unicode;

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
    const long PostgresEpochUs = 946_684_800_000_000;

    static readonly byte[] Signature = [.. "PGCOPY\n"u8, 0xFF, (byte)'\r', (byte)'\n', 0, 0, 0, 0, 0, 0, 0, 0, 0];

    byte[] _bytes = new byte[64 * 1024];
    int _length;
    NpgsqlRawCopyStream? _stream;

    /// <param name="sql">A <c>COPY … FROM STDIN (FORMAT binary)</c> statement with the rows' columns.</param>
    public async Task StartAsync(NpgsqlConnection session, string sql, CancellationToken cancellationToken)
    {
        _length = 0;
        Signature.CopyTo(Allocate(Signature.Length));
        _stream = await session.BeginRawBinaryCopyAsync(sql, cancellationToken);
    }

    /// <summary>Sends the buffer if it is full. Call it after each row.</summary>
    public ValueTask EndRowAsync(CancellationToken cancellationToken) =>
        _length < FlushBytes ? ValueTask.CompletedTask : SendAsync(cancellationToken);

    /// <summary>Sends the remaining rows and completes the COPY.</summary>
    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        // The file trailer: a row of -1 columns.
        BeginRow(-1);
        await SendAsync(cancellationToken);
        await _stream!.DisposeAsync();
        _stream = null;
        // Shrink the buffer if a very large event made it grow.
        if (_bytes.Length > 4 * FlushBytes)
            _bytes = new byte[64 * 1024];
    }

    /// <summary>Sends all buffered data to the server.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        await SendAsync(cancellationToken);
        await _stream!.FlushAsync(cancellationToken);
    }

    async ValueTask SendAsync(CancellationToken cancellationToken)
    {
        await _stream!.WriteAsync(_bytes.AsMemory(0, _length), cancellationToken);
        _length = 0;
    }

    public void BeginRow(short columns) => BinaryPrimitives.WriteInt16BigEndian(Allocate(2), columns);

    public void WriteNull() => BinaryPrimitives.WriteInt32BigEndian(Allocate(4), -1);

    public void WriteSmallInt(short value) => BinaryPrimitives.WriteInt16BigEndian(AllocateValue(2), value);

    public void WriteInt(int value) => BinaryPrimitives.WriteInt32BigEndian(AllocateValue(4), value);

    public void WriteBigInt(long value) => BinaryPrimitives.WriteInt64BigEndian(AllocateValue(8), value);

    public void WriteBigInt(long? value)
    {
        if (value is { } number)
            WriteBigInt(number);
        else
            WriteNull();
    }

    public void WriteBoolean(bool? value)
    {
        if (value is { } flag)
            AllocateValue(1)[0] = flag ? (byte)1 : (byte)0;
        else
            WriteNull();
    }

    /// <summary>Writes Unix microseconds as a timestamptz.</summary>
    public void WriteTimestamp(long unixUs) => WriteBigInt(unixUs - PostgresEpochUs);

    public void WriteUuid(Guid value) => value.TryWriteBytes(AllocateValue(16), bigEndian: true, out _);

    /// <summary>Writes a bit(270) value: the number of bits, followed by the bits.</summary>
    public void WriteBits(in Pipeline.Metrics.SlotBits value)
    {
        BinaryPrimitives.WriteInt32BigEndian(Allocate(4), 4 + Pipeline.Metrics.SlotBits.Bytes);
        BinaryPrimitives.WriteInt32BigEndian(Allocate(4), Pipeline.Metrics.SlotBits.Count);
        value.Write(Allocate(Pipeline.Metrics.SlotBits.Bytes));
    }

    /// <summary>Begins a composite value. Call <see cref="BeginField"/> before writing each field.</summary>
    /// <returns>The start position to pass to <see cref="EndComposite"/>.</returns>
    public int BeginComposite(int fields)
    {
        var start = _length;
        Allocate(4);
        BinaryPrimitives.WriteInt32BigEndian(Allocate(4), fields);
        return start;
    }

    /// <param name="typeOid">The OID of the field's type, from pg_type.dat. Built-in OIDs never change.</param>
    public void BeginField(int typeOid) => BinaryPrimitives.WriteInt32BigEndian(Allocate(4), typeOid);

    public void EndComposite(int start) =>
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(start), _length - start - 4);

    /// <summary>Writes an integer, or NULL if the value is 0.</summary>
    public void WriteIntOrNull(long value)
    {
        if (value == 0)
            WriteNull();
        else
            WriteInt((int)value);
    }

    /// <summary>Writes a bigint, or NULL if the value is 0.</summary>
    public void WriteBigIntOrNull(long value)
    {
        if (value == 0)
            WriteNull();
        else
            WriteBigInt(value);
    }

    public void WriteTimestampOrNull(long? unixUs)
    {
        if (unixUs is { } us)
            WriteTimestamp(us);
        else
            WriteNull();
    }

    public void WriteBytesOrNull(byte[]? value)
    {
        if (value is null)
            WriteNull();
        else
            WriteBytes(value);
    }

    /// <summary>Writes a bytea, or text that is already encoded as UTF-8.</summary>
    public void WriteBytes(ReadOnlySpan<byte> value) => value.CopyTo(AllocateValue(value.Length));

    /// <summary>Writes a jsonb value: the format's version, followed by the JSON text.</summary>
    public void WriteJsonb(ReadOnlySpan<byte> json)
    {
        var value = AllocateValue(1 + json.Length);
        value[0] = 1;
        json.CopyTo(value[1..]);
    }

    public void WriteText(string? value)
    {
        if (value is null)
        {
            WriteNull();
            return;
        }
        // A UTF-16 character takes at most three bytes.
        EnsureCapacity(4 + (3 * value.Length));
        Utf8.FromUtf16(value, _bytes.AsSpan(_length + 4), out _, out var written);
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(_length), written);
        _length += 4 + written;
    }

    Span<byte> AllocateValue(int length)
    {
        BinaryPrimitives.WriteInt32BigEndian(Allocate(4), length);
        return Allocate(length);
    }

    Span<byte> Allocate(int length)
    {
        EnsureCapacity(length);
        _length += length;
        return _bytes.AsSpan(_length - length, length);
    }

    void EnsureCapacity(int length)
    {
        if (_bytes.Length - _length < length)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _length + length));
    }
}
