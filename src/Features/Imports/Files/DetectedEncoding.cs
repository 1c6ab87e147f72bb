using System.Buffers;

namespace Pipeline.Features.Imports.Files;

/// <summary>The encoding of a text file.</summary>
/// <param name="Encoding">Null for valid UTF-8.</param>
/// <param name="BomLength">The length of the byte order mark.</param>
readonly record struct DetectedEncoding(Encoding? Encoding, int BomLength)
{
    const string Advice =
        "If names look wrong, choose another encoding, or save the file as CSV UTF-8. If the file is already "
        + "imported, undo that import first.";

    static readonly Encoding Utf8 = new UTF8Encoding(false);

    static Encoding Windows1252 => LegacyEncodings.Windows1252;

    public string Name => EncodingNames.Of(Encoding ?? Utf8);

    /// <summary>Set if the encoding may be the wrong one.</summary>
    public ImportWarning? Warning { get; private init; }

    /// <summary>
    /// Garbles a string from the file in the same way as releases up to 0.2, which supported only Unicode and
    /// Windows-1252. It is used to find rows that they stored. Null if they would have used the same encoding.
    /// </summary>
    public Func<string, string>? Garble { get; private init; }

    /// <summary>
    /// Decodes a string from the file as UTF-8 instead. Null unless the file is treated as Windows-1252 although it
    /// contains some valid UTF-8 sequences.
    /// </summary>
    public Func<string, string>? ReinterpretAsUtf8 { get; private init; }

    /// <summary>
    /// Detects UTF-16, UTF-8 or a legacy encoding. The majority decides: a UTF-8 file may contain a few truncated
    /// characters, and Windows-1252 text such as <c>ß…</c> can be valid UTF-8 by chance.
    /// </summary>
    /// <param name="requested">
    /// The user's choice. It is ignored if a byte order mark shows that the file is Unicode.
    /// </param>
    /// <exception cref="DecoderFallbackException">The file isn't valid in the requested encoding.</exception>
    public static async Task<DetectedEncoding> DetectAsync(
        Stream file,
        byte[] head,
        Encoding? requested,
        CancellationToken cancellationToken
    )
    {
        var hasUtf16Bom = head is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..];
        if ((requested is null || hasUtf16Bom) && Pipeline.Hosting.Http.BodyEncodings.DetectUtf16(head) is { } utf16)
            return new DetectedEncoding(utf16, hasUtf16Bom ? 2 : 0);
        var (valid, invalid) = await CountAsync(file, cancellationToken);
        var bomLength = head is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0;
        if (invalid == 0 && (requested is null || bomLength > 0))
            return new DetectedEncoding(null, bomLength);
        var isUtf8 = invalid == 0 || valid > invalid || (valid > 0 && bomLength > 0);
        file.Position = bomLength;
        if (requested is not null)
            await ValidateAsync(file, requested, cancellationToken);
        var (encoding, doubt) =
            requested is not null
                ? (
                    requested,
                    valid > 0 && invalid == 0 && requested is not UTF8Encoding ? "It looks like utf-8." : null
                )
            : isUtf8 ? (Utf8, $"Invalid characters ({invalid}) were replaced with \uFFFD.")
            : await LegacyEncodings.GuessAsync(file, cancellationToken);
        var former = isUtf8 ? Utf8 : Windows1252;
        return new DetectedEncoding(encoding, bomLength)
        {
            Warning = doubt is null
                ? null
                : new("uncertain_encoding", $"The file was read as {EncodingNames.Of(encoding)}. {doubt} {Advice}"),
            Garble =
                encoding.CodePage == former.CodePage || encoding is UnicodeEncoding
                    ? null
                    : text => former.GetString(encoding.GetBytes(text)),
            ReinterpretAsUtf8 =
                valid > 0 && !isUtf8 && encoding.CodePage == former.CodePage
                    ? text => Utf8.GetString(encoding.GetBytes(text))
                    : null,
        };
    }

    static async Task ValidateAsync(Stream file, Encoding encoding, CancellationToken cancellationToken)
    {
        await using var text = Encoding.CreateTranscodingStream(file, encoding, Utf8, leaveOpen: true);
        await text.CopyToAsync(Stream.Null, cancellationToken);
    }

    /// <returns>
    /// The number of valid non-ASCII characters, excluding the byte order mark, and of invalid sequences.
    /// </returns>
    static async Task<(long Valid, long Invalid)> CountAsync(Stream file, CancellationToken cancellationToken)
    {
        file.Position = 0;
        var buffer = new byte[64 * 1024];
        long valid = 0,
            invalid = 0;
        for (int carried = 0, read = -1; read != 0; )
        {
            read = await file.ReadAsync(buffer.AsMemory(carried), cancellationToken);
            carried = Count(buffer.AsSpan(0, carried + read), isLast: read == 0, ref valid, ref invalid);
        }
        return (valid, invalid);
    }

    /// <returns>
    /// The length of an incomplete character at the end. Its bytes are moved to the front of the buffer.
    /// </returns>
    static int Count(Span<byte> text, bool isLast, ref long valid, ref long invalid)
    {
        var rest = text;
        while (rest.IndexOfAnyExceptInRange((byte)0, (byte)127) is >= 0 and var next)
        {
            rest = rest[next..];
            var status = Rune.DecodeFromUtf8(rest, out var rune, out var length);
            if (status == OperationStatus.NeedMoreData && !isLast)
            {
                rest.CopyTo(text);
                return rest.Length;
            }
            if (status != OperationStatus.Done)
                invalid++;
            else if (rune.Value != '\uFEFF')
                valid++;
            rest = rest[length..];
        }
        return 0;
    }
}
