using System.Buffers;
using System.Buffers.Text;

namespace Pipeline.Contracts;

/// <summary>
/// The Kafka header that describes how an event was received. Its ASCII format is
/// <c>1;received_at;tenant;batch_id;position;sent_at;tool;version</c>. Strings are percent-encoded, times are Unix
/// milliseconds, and absent fields are empty. The fields share one header because each header costs the Kafka client
/// 0.5–1 µs per event.
/// </summary>
sealed record IngestHeader(
    long ReceivedAtMs,
    string Tenant,
    string? BatchId,
    int Position,
    long? SentAtMs,
    string? Tool,
    string? Version
)
{
    const int FieldCount = 8;

    /// <summary>Without a batch id, this position marks an event of a mapped topic. Ingest always sets a batch id.</summary>
    const int MappedPosition = 9999;

    /// <summary>Whether a transform made the event. Its id alone then identifies it, because the file can change.</summary>
    public bool IsMapped => BatchId is null && Position == MappedPosition;

    public static IngestHeader ForMapped(long receivedAtMs, string tenant) =>
        new(receivedAtMs, tenant, null, MappedPosition, null, null, null);

    /// <summary>128 code points of up to two UTF-16 code units each.</summary>
    const int MaxTextLength = Events.EventLimits.KeyCharactersMax * 2;

    /// <summary>Writes the headers of one batch, encoding their shared fields only once.</summary>
    public sealed class Template(
        long receivedAtMs,
        string tenant,
        string? batchId,
        long? sentAtMs,
        string? tool,
        string? version
    )
    {
        readonly byte[] _prefix = Encoding.ASCII.GetBytes($"1;{receivedAtMs};{Escape(tenant)};{Escape(batchId)};");
        readonly byte[] _suffix = Encoding.ASCII.GetBytes($";{sentAtMs};{Escape(tool)};{Escape(version)}");

        public int Length(int position) => _prefix.Length + CountDigits(position) + _suffix.Length;

        public void Write(int position, Span<byte> destination)
        {
            _prefix.CopyTo(destination);
            Utf8Formatter.TryFormat(position, destination[_prefix.Length..], out var written);
            _suffix.CopyTo(destination[(_prefix.Length + written)..]);
        }

        static int CountDigits(int value) =>
            value < 10 ? 1
            : value < 100 ? 2
            : value < 1000 ? 3
            : value.ToString(CultureInfo.InvariantCulture).Length;
    }

    /// <summary>
    /// Parses consecutive headers. Headers from the same batch differ only in the position, so the other fields are
    /// parsed once and cached.
    /// </summary>
    public sealed class Parser
    {
        readonly ArrayBufferWriter<byte> _prefix = new(),
            _suffix = new();
        IngestHeader? _last;

        public bool TryParse(ReadOnlySpan<byte> value, out IngestHeader? header)
        {
            ReadOnlySpan<byte> prefix = _prefix.WrittenSpan,
                suffix = _suffix.WrittenSpan;
            if (
                _last is not null
                && value.Length > prefix.Length + suffix.Length
                && value.StartsWith(prefix)
                && value.EndsWith(suffix)
                && value[prefix.Length] != '+'
                && Utf8Parser.TryParse(value[prefix.Length..^suffix.Length], out int position, out var bytesConsumed)
                && bytesConsumed == value.Length - prefix.Length - suffix.Length
                && position >= 0
            )
            {
                header = _last with { Position = position };
                return true;
            }
            if (!IngestHeader.TryParse(value, _last, out header))
                return false;
            Cache(value, header!);
            return true;
        }

        void Cache(ReadOnlySpan<byte> value, IngestHeader header)
        {
            var start = 0;
            for (var separators = 0; separators < 4; start++)
                separators += value[start] == ';' ? 1 : 0;
            var length = value[start..].IndexOf((byte)';');
            if (length == 0)
                return;
            _prefix.ResetWrittenCount();
            _prefix.Write(value[..start]);
            _suffix.ResetWrittenCount();
            _suffix.Write(value[(start + length)..]);
            _last = header;
        }
    }

    public byte[] Encode()
    {
        var template = new Template(ReceivedAtMs, Tenant, BatchId, SentAtMs, Tool, Version);
        var bytes = new byte[template.Length(Position)];
        template.Write(Position, bytes);
        return bytes;
    }

    /// <summary>Parses a version 1 header. A record with an invalid header is dead-lettered.</summary>
    public static bool TryParse(ReadOnlySpan<byte> value, out IngestHeader? header) =>
        TryParse(value, null, out header);

    /// <param name="previous">The previous header, whose strings are reused if they match.</param>
    static bool TryParse(ReadOnlySpan<byte> value, IngestHeader? previous, out IngestHeader? header)
    {
        header = null;
        Span<Range> parts = stackalloc Range[FieldCount + 1];
        Span<char> characters = stackalloc char[Math.Min(value.Length, 8192)];
        ReadOnlySpan<char> text = characters;
        if (
            Ascii.ToUtf16(value, characters, out _) != OperationStatus.Done
            || text.Split(parts, ';') != FieldCount
            || text[parts[0]] is not "1"
            || !TryParseNumber(text[parts[1]], MaxReceivedAtMs, out var receivedAt)
            || receivedAt is null
            || !TryParseNumber(text[parts[4]], int.MaxValue, out var position)
            || position < 0
            || !TryParseNumber(text[parts[5]], MaxSentAtMs, out var sentAt)
        )
            return false;
        for (var i = 2; i < FieldCount; i++)
            if (!IsValidText(text[parts[i]]))
                return false;
        header = new IngestHeader(
            receivedAt.Value,
            Unescape(text[parts[2]], previous?.Tenant) ?? Topics.DefaultTenant,
            Unescape(text[parts[3]]),
            (int)(position ?? 0),
            sentAt,
            Unescape(text[parts[6]], previous?.Tool),
            Unescape(text[parts[7]], previous?.Version)
        );
        return true;
    }

    /// <summary>
    /// The year 9000. An event's timestamp may be up to a day after its arrival, and must still be a valid date.
    /// </summary>
    const long MaxReceivedAtMs = 221_845_392_000_000;

    /// <summary>
    /// This limit is later than any RFC 3339 time, so the parser never rejects a send time that Ingest accepted. The
    /// limit still fits in a long when converted to microseconds.
    /// </summary>
    internal const long MaxSentAtMs = 1_000_000_000_000_000;

    /// <summary>Parses an integer without white space or a plus sign. An empty field is null.</summary>
    static bool TryParseNumber(ReadOnlySpan<char> text, long maxMagnitude, out long? value)
    {
        value = null;
        if (text.Length == 0)
            return true;
        if (
            text[0] == '+'
            || !long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            || number > maxMagnitude
            || number < -maxMagnitude
        )
            return false;
        value = number;
        return true;
    }

    /// <summary>
    /// Checks that a field is within the length limit and has no control characters or invalid escapes. An invalid
    /// escape leaves an extra percent sign in the decoded text.
    /// </summary>
    static bool IsValidText(ReadOnlySpan<char> text)
    {
        var decoded = text.Contains('%') ? Unescape(text) : text;
        return decoded.Length <= MaxTextLength
            && decoded.IndexOfAnyInRange('\0', '\x1F') < 0
            && !decoded.Contains('\x7F')
            && decoded.Count('%') == text.Count("%25");
    }

    static string Escape(string? text) => text is null ? "" : Uri.EscapeDataString(text);

    static string? Unescape(ReadOnlySpan<char> text, string? previous = null) =>
        text.Length == 0 ? null
        : text.SequenceEqual(previous) && !text.Contains('%') ? previous
        : Uri.UnescapeDataString(text);
}
