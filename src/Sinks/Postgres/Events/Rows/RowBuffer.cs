using System.Buffers.Binary;
using System.Text.Unicode;
using Pipeline.Metrics;

namespace Pipeline.Sinks.Postgres.Events.Rows;

/// <summary>
/// Writes rows in PostgreSQL's binary format, for a COPY or as one array per column. Both encode a value as its length
/// and its bytes (see "Binary Format" in the COPY documentation). Npgsql's importer needs an asynchronous call for each
/// value, which costs more than parsing and validating the event.
/// </summary>
sealed class RowBuffer
{
    /// <summary>The buffer is sent at the end of a row once it holds this many bytes.</summary>
    const int FlushBytes = 48 * 1024;

    /// <summary>2000-01-01, from which PostgreSQL counts microseconds.</summary>
    const long PostgresEpochUs = 946_684_800_000_000;

    static readonly byte[] Signature = [.. "PGCOPY\n"u8, 0xFF, (byte)'\r', (byte)'\n', 0, 0, 0, 0, 0, 0, 0, 0, 0];

    byte[] _bytes = new byte[64 * 1024];
    int _length;

    /// <summary>Whether the rows go to a COPY. If not, bits, arrays and composite values are written as text.</summary>
    public bool IsCopying { get; private set; }

    /// <param name="write">Writes one value for each column of the layout.</param>
    public async Task CopyAsync<T>(
        NpgsqlConnection session,
        RowLayout layout,
        IReadOnlyCollection<T> rows,
        Action<RowBuffer, T> write,
        CancellationToken cancellationToken
    )
    {
        if (rows.Count == 0)
            return;
        (_length, IsCopying) = (0, true);
        Signature.CopyTo(Allocate(Signature.Length));
        var stream = await session.BeginRawBinaryCopyAsync(layout.CopySql, cancellationToken);
        foreach (var row in rows)
        {
            BinaryPrimitives.WriteInt16BigEndian(Allocate(2), (short)layout.Names.Length);
            write(this, row);
            if (_length < FlushBytes)
                continue;
            await stream.WriteAsync(_bytes.AsMemory(0, _length), cancellationToken);
            _length = 0;
        }
        // The file trailer: a row of -1 columns.
        BinaryPrimitives.WriteInt16BigEndian(Allocate(2), -1);
        await stream.WriteAsync(_bytes.AsMemory(0, _length), cancellationToken);
        await stream.DisposeAsync();
        Shrink();
    }

    /// <summary>Returns a command whose parameters are the rows' columns, as arrays.</summary>
    public NpgsqlBatchCommand ToCommand<T>(
        string sql,
        RowLayout layout,
        IEnumerable<T> rows,
        Action<RowBuffer, T> write
    )
    {
        (_length, IsCopying) = (0, false);
        var rowCount = 0;
        foreach (var row in rows)
        {
            write(this, row);
            rowCount++;
        }
        var command = ColumnArrays.CreateCommand(sql, layout, _bytes, rowCount);
        Shrink();
        return command;
    }

    /// <summary>Replaces the buffer if a very large event or many rows made it grow.</summary>
    void Shrink()
    {
        if (_bytes.Length > 4 * FlushBytes)
            _bytes = new byte[64 * 1024];
    }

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

    /// <summary>Writes a bit(270) value: the number of bits and the bits, or as text in hexadecimal.</summary>
    public void WriteBits(in SlotBits value)
    {
        Span<byte> bits = stackalloc byte[4 + SlotBits.Bytes];
        BinaryPrimitives.WriteInt32BigEndian(bits, SlotBits.Count);
        value.Write(bits[4..]);
        if (IsCopying)
            WriteBytes(bits);
        else
            WriteText($"x{Convert.ToHexString(bits[4..])}");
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

    /// <summary>Writes an integer[].</summary>
    public void WriteArray(int[] values)
    {
        if (IsCopying)
            WriteArray(values, typeOid: 23, sizeof(int), BinaryPrimitives.WriteInt32BigEndian);
        else
            WriteText($"{{{string.Join(',', values)}}}");
    }

    /// <summary>Writes a float8[] or NULL, for a COPY.</summary>
    public void WriteArray(double[]? values) =>
        WriteArray(values, typeOid: 701, sizeof(double), BinaryPrimitives.WriteDoubleBigEndian);

    /// <summary>Writes a smallint[] or NULL, for a COPY.</summary>
    public void WriteArray(short[]? values) =>
        WriteArray(values, typeOid: 21, sizeof(short), BinaryPrimitives.WriteInt16BigEndian);

    /// <summary>Writes a text[], or NULL if it is empty, for a COPY.</summary>
    public void WriteArray(string[] values)
    {
        if (values is [])
        {
            WriteNull();
            return;
        }
        var start = BeginArray(values.Length, typeOid: 25);
        foreach (var value in values)
            WriteText(value);
        EndComposite(start);
    }

    void WriteArray<T>(T[]? values, int typeOid, int size, Action<Span<byte>, T> write)
    {
        if (values is null)
        {
            WriteNull();
            return;
        }
        var start = BeginArray(values.Length, typeOid);
        var bytes = Allocate(values.Length * (4 + size));
        foreach (var value in values)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes, size);
            write(bytes[4..], value);
            bytes = bytes[(4 + size)..];
        }
        EndComposite(start);
    }

    /// <summary>Writes room for the length, and then: one dimension, no nulls, the type, the count, and the first index.</summary>
    int BeginArray(int count, int typeOid)
    {
        var start = _length;
        foreach (var number in (ReadOnlySpan<int>)[0, 1, 0, typeOid, count, 1])
            BinaryPrimitives.WriteInt32BigEndian(Allocate(4), number);
        return start;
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
