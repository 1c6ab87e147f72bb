using System.Buffers.Text;
using System.Text.Unicode;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.Events.Packing;

/// <summary>
/// Compresses an event's JSON into a format string for PostgreSQL's <c>format()</c>. Placeholders replace common field
/// names and the values that are also stored in columns. The view <c>unpacked_events</c> restores the JSON.
/// </summary>
/// <remarks>
/// The replaced parts and their order are a storage format, and must match the arguments in that view. A part is
/// replaced only if its bytes match exactly, so JSON with another layout shrinks less but is still restored exactly.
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

    /// <summary>Enough for the longest part, which has two ids.</summary>
    const int MaxPartBytes = (2 * 4 * EventLimits.KeyCharactersMax) + 64;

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
        Span<byte> part = stackalloc byte[MaxPartBytes];
        scoped var packer = new EventPacker(value, buffer);
        packer.Replace("{\"event_id\":\""u8);
        row.EventId.TryFormat(part, out var length);
        packer.Replace(part[..length]);
        Utf8.TryWrite(part, $"\",\"event_type\":\"{row.Type.Name()}\",\"timestamp\":\"", out length);
        packer.Replace(part[..length]);
        UnixTime.FromUs(row.OccurredAtUs).TryFormat(part, out _, "O");
        packer.Replace(part[.."2026-01-01T00:00:00.000".Length]);
        Utf8.TryWrite(part, $"Z\",\"user_id\":\"{row.UserId}\",\"project_id\":\"{row.ProjectId}", out length);
        packer.Replace(part[..length]);
        Utf8.TryWrite(part, $"\",\"task_id\":\"{row.AnnotationTaskId}", out length);
        packer.Replace(part[..length]);
        packer.Replace("\",\"session_id\":\""u8);
        Utf8.TryWrite(part, $"\",\"tool\":\"{row.Tool}\",\"data\":{{\"", out length);
        packer.Replace(part[..length]);
        packer.Replace("\",\"annotationType\":\""u8);
        packer.Replace("\",\"duration\":"u8);
        packer.Replace(",\"success\":true"u8);
        packer.Replace(",\"objectId\":\""u8);
        packer.Escape(packer._remaining);
        return packer._length;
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
