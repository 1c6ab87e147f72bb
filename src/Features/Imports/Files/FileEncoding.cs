namespace Pipeline.Features.Imports.Files;

/// <summary>The encoding of a text file: that of its byte order mark, else the requested one, else UTF-8.</summary>
/// <param name="Encoding">Throws for invalid bytes.</param>
/// <param name="BomLength">The length of the byte order mark.</param>
sealed record FileEncoding(Encoding Encoding, int BomLength)
{
    const int BufferBytes = 64 * 1024;

    public static FileEncoding Utf8 { get; } = new(new UTF8Encoding(false, throwOnInvalidBytes: true), 0);

    public string Name => EncodingNames.Of(Encoding);

    /// <param name="head">The first four bytes of the file.</param>
    public static FileEncoding Of(byte[] head, Encoding? requested)
    {
        // Latin-1 has no byte order mark, so the reader keeps it only if the file has none.
        using var reader = new StreamReader(new MemoryStream(head), Encoding.Latin1);
        reader.Peek();
        if (reader.CurrentEncoding is not { Preamble.Length: > 0 } marked)
            return requested is null ? Utf8 : new(requested, 0);
        var strict = Encoding.GetEncoding(marked.CodePage, marked.EncoderFallback, DecoderFallback.ExceptionFallback);
        return new(strict, marked.Preamble.Length);
    }

    /// <summary>Decodes the whole file, so that nothing is imported from one that fails further on.</summary>
    /// <returns>Null if the file is valid.</returns>
    public async Task<Problem?> CheckAsync(Stream file, CancellationToken cancellationToken)
    {
        var (decoder, lineEnd) = (Encoding.GetDecoder(), Encoding.GetBytes("\n"));
        var bytes = new byte[Math.Min(BufferBytes, file.Length)];
        var text = new char[Encoding.GetMaxCharCount(bytes.Length)];
        var line = 1L;
        long LineAt(int index) => line + bytes.AsSpan(0, Math.Clamp(index, 0, bytes.Length)).Count(lineEnd);
        for (var read = -1; read != 0; line = LineAt(read))
        {
            read = await file.ReadAsync(bytes, cancellationToken);
            // UTF-16 and binary data can be valid in another encoding, but only they have zero bytes.
            if (BomLength == 0 && lineEnd.Length == 1 && bytes.AsSpan(0, read).IndexOf((byte)0) is >= 0 and var zero)
                return NotText(LineAt(zero));
            try
            {
                decoder.GetChars(bytes, 0, read, text, 0, flush: read == 0);
            }
            catch (DecoderFallbackException e)
            {
                return Invalid(LineAt(Math.Min(e.Index, read)));
            }
        }
        return null;
    }

    Problem Invalid(long line) =>
        new(
            400,
            "invalid_encoding",
            $"The file isn't valid {Name} in line {line}. "
                + (
                    BomLength > 0
                        ? "Its byte order mark names that encoding, so the file is damaged. Save or export it again."
                        : "If it is text, save it as UTF-8, or name its encoding with the parameter encoding, such as "
                            + "windows-1252 or gb18030."
                )
        )
        {
            Parameter = "encoding",
        };

    static Problem NotText(long line) =>
        new ImportQuestion(
            "invalid_encoding",
            "encoding",
            $"The file has a zero byte in line {line}, so it is binary, damaged, or UTF-16 without a byte order mark. "
                + "Save it as CSV UTF-8 or XLSX. If it is UTF-16, you can instead add the parameter encoding=utf-16.",
            [
                new("UTF-16", new Dictionary<string, string> { ["encoding"] = "utf-16" }),
                new("UTF-16, big-endian", new Dictionary<string, string> { ["encoding"] = "utf-16be" }),
            ]
        ).ToProblem(400);
}
