using System.Buffers;
using System.Buffers.Text;
using System.Text.Unicode;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.Events.Packing;

/// <summary>
/// Compresses an event's JSON into a format string for PostgreSQL's <c>format()</c>. Placeholders replace common field
/// names and the values that are also stored in columns. The view <c>unpacked_events</c> restores the JSON.
/// </summary>
/// <remarks>
/// A part of <see cref="PackedColumns"/> is replaced only if its bytes match exactly, so JSON with another layout
/// shrinks less but is still restored exactly.
/// <para>
/// Compact JSON with the fields in the tracker's order saves the most. Compressed blocks of 200 events would be smaller
/// still. But a typical batch has only a few events, and each erasure or lookup would have to unpack a whole block.
/// </para>
/// </remarks>
ref struct EventPacker
{
    /// <summary>Larger events aren't packed, because packing saves only about 250 bytes at any size.</summary>
    const int MaxValueBytes = 2000;

    /// <summary>Enough for an event that consists of percent signs, which are doubled.</summary>
    public const int BufferBytes = 2 * MaxValueBytes;

    readonly Span<byte> _packed;
    ReadOnlySpan<byte> _remaining;
    int _length,
        _partNumber,
        _lastUsedNumber;

    EventPacker(ReadOnlySpan<byte> value, Span<byte> packed)
    {
        _remaining = value;
        _packed = packed;
    }

    /// <param name="buffer">The destination, with a length of <see cref="BufferBytes"/>.</param>
    /// <returns>The length of the packed event, or 0 if it must be stored as it is.</returns>
    public static int Pack(EventRow row, Span<byte> buffer)
    {
        var value = row.Value.AsSpan();
        // Events with an assignee stay unpacked, because an erasure searches and rewrites them in SQL. Packed events
        // are stored as text, so they must be valid UTF-8 without NUL.
        if (
            value.Length > MaxValueBytes
            || Assignees.MayBePresent(row.Value)
            || value.Contains((byte)0)
            || !Utf8.IsValid(value)
        )
            return 0;
        Span<byte> part = stackalloc byte[PackedColumns.PartBytesMax];
        scoped var packer = new EventPacker(value, buffer);
        var columns = new PackedColumns(
            row.EventId,
            row.Type,
            row.OccurredAtUs,
            row.UserId,
            row.ProjectId,
            row.AnnotationTaskId,
            row.Tool
        );
        for (var number = 1; number <= PackedColumns.PartCount; number++)
            packer.Replace(columns.GetPart(number, part));
        packer.Escape(packer._remaining);
        return packer._length;
    }

    /// <summary>Restores an event as the view does, for readers of many rows. It takes PostgreSQL three times as long.</summary>
    public static void Unpack(ReadOnlySpan<byte> packed, in PackedColumns columns, IBufferWriter<byte> value)
    {
        Span<byte> part = stackalloc byte[PackedColumns.PartBytesMax];
        var number = 0;
        while (packed.IndexOf((byte)'%') is >= 0 and var index)
        {
            value.Write(packed[..index]);
            packed = packed[(index + 1)..];
            if (packed[0] == '%')
                value.Write("%"u8);
            else if (packed[0] == 's')
                value.Write(columns.GetPart(++number, part));
            else
            {
                _ = Utf8Parser.TryParse(packed, out number, out var digits);
                packed = packed[(digits + 1)..];
                value.Write(columns.GetPart(number, part));
            }
            packed = packed[1..];
        }
        value.Write(packed);
    }

    /// <summary>
    /// An SQL condition on column <c>packed</c> that rules out most events of other objects without unpacking them. An
    /// object's id follows the last placeholder, unless the field's name wasn't replaced or something is escaped.
    /// </summary>
    /// <param name="ids">An SQL array of object ids.</param>
    public static string MayContainObjectSql(string ids) =>
        $"""
            (packed IS NULL OR strpos(packed, 'objectId') + strpos(packed, chr(92)) + strpos(packed, '%%') > 0
                OR substr(ltrim(split_part(split_part(packed, '%', -1), '"', 1), '12$'), 2) = ANY ({ids}))
            """;

    /// <summary>Replaces the next part, if it occurs after the previous one.</summary>
    /// <param name="part">Empty if it didn't fit into its buffer.</param>
    void Replace(scoped ReadOnlySpan<byte> part)
    {
        _partNumber++;
        if (part.IsEmpty || _remaining.IndexOf(part) is not (>= 0 and var index))
            return;
        Escape(_remaining[..index]);
        _remaining = _remaining[(index + part.Length)..];
        _packed[_length++] = (byte)'%';
        // A placeholder without a position takes the argument after the last one that was used.
        if (_partNumber != _lastUsedNumber + 1)
        {
            Utf8Formatter.TryFormat(_partNumber, _packed[_length..], out var digits);
            _length += digits;
            _packed[_length++] = (byte)'$';
        }
        _packed[_length++] = (byte)'s';
        _lastUsedNumber = _partNumber;
    }

    void Escape(ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            var percent = text.IndexOf((byte)'%');
            var count = percent < 0 ? text.Length : percent + 1;
            text[..count].CopyTo(_packed[_length..]);
            _length += count;
            text = text[count..];
            if (percent >= 0)
                _packed[_length++] = (byte)'%';
        }
    }
}
