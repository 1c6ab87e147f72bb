namespace Pipeline.Features.Imports.Files;

/// <summary>The values of the <c>encoding</c> parameter and of the report's field.</summary>
static class EncodingNames
{
    public const string Examples = "utf-8, gb18030, big5, shift_jis, euc-kr, windows-1251 or windows-1252";

    /// <summary>
    /// Finds an encoding by name. As in browsers, a name selects the superset that Windows writes under that name. For
    /// example, <c>latin1</c> selects Windows-1252.
    /// </summary>
    /// <returns>Null if the name is unknown. The encoding throws for invalid bytes.</returns>
    public static Encoding? Find(string name)
    {
        var provider = CodePagesEncodingProvider.Instance;
        name = name.Trim().ToLowerInvariant();
        var page = name.Replace("-", "").Replace("_", "") switch
        {
            "utf8" or "utf8sig" => 65001,
            "utf16" or "utf16le" => 1200,
            "utf16be" => 1201,
            "latin1" or "iso88591" or "ascii" or "usascii" => 1252,
            ['c', 'p', .. var digits] when ushort.TryParse(digits, out var number) => number,
            _ => provider.GetEncoding(name)?.CodePage ?? 0,
        };
        var (encoder, decoder) = (EncoderFallback.ReplacementFallback, DecoderFallback.ExceptionFallback);
        return page switch
        {
            0 => null,
            65001 or 1200 or 1201 => Encoding.GetEncoding(page, encoder, decoder),
            51949 => provider.GetEncoding(949, encoder, decoder),
            _ => provider.GetEncoding(page, encoder, decoder),
        };
    }

    public static string Of(Encoding encoding) =>
        encoding.CodePage switch
        {
            936 => "gbk",
            949 => "euc-kr",
            _ => encoding.WebName.ToLowerInvariant(),
        };
}
