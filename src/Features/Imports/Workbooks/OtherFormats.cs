namespace Pipeline.Features.Imports.Workbooks;

/// <summary>Names the files that look like a workbook but can't be read, so that users know what to do.</summary>
static class OtherFormats
{
    const string SaveAs = "Save it as XLSX or CSV.";

    public const string Strict =
        "The file is a Strict Open XML spreadsheet. Save it as an ordinary Excel workbook (XLSX) or as CSV.";

    /// <param name="names">The entries of a ZIP file that has no XLSX workbook.</param>
    public static string DescribeZip(IReadOnlyList<string> names) =>
        names.Contains("content.xml") && names.Contains("mimetype")
            ? $"The file is an OpenDocument file, such as an ODS spreadsheet. {SaveAs}"
        : names.Any(n =>
            n.EndsWith(".iwa", StringComparison.Ordinal) || n.EndsWith("Index.zip", StringComparison.Ordinal)
        )
            ? "The file is an Apple Numbers document. Export it as Excel (XLSX) or CSV."
        : names.Contains("xl/workbook.bin") ? $"The file is a binary Excel workbook (XLSB). {SaveAs}"
        : "The file is a ZIP archive, not a workbook. Unzip it, and send each file on its own. It contains: "
            + $"{string.Join(", ", names.Take(5).Select(NearNames.Shown))}{(names.Count > 5 ? ", …" : ".")}";

    /// <summary>
    /// An XLS workbook and an encrypted XLSX workbook are both compound files. The latter has a stream named
    /// EncryptedPackage (MS-OFFCRYPTO, 2.3.4.4).
    /// </summary>
    public static string DescribeCompoundFile(Stream file)
    {
        var name = Encoding.Unicode.GetBytes("EncryptedPackage");
        // Directory entries are aligned to 128 bytes, so a name never spans two blocks.
        var block = new byte[64 * 1024];
        file.Position = 0;
        while (file.ReadAtLeast(block, block.Length, throwOnEndOfStream: false) is > 0 and var length)
            if (block.AsSpan(0, length).IndexOf(name) >= 0)
                return "The workbook is protected with a password. Save a copy without the password, and send that.";
        return $"The file is an Excel 97-2003 workbook (XLS) or another old Office document. {SaveAs}";
    }
}
