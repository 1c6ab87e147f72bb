using System.IO.Compression;
using System.Xml;
using Pipeline.Features.Imports.Files;
using static Pipeline.Features.Imports.Workbooks.WorkbookLimits;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>Streams the XML parts of a workbook, and enforces the limits that apply to all parts.</summary>
sealed class WorkbookArchive : IDisposable
{
    readonly ZipArchive _zip;
    readonly long _bytesMax;
    readonly CancellationToken _cancellationToken;
    long _bytes;
    int _layoutItems;

    public WorkbookArchive(Stream file, long bytesMax, CancellationToken cancellationToken)
    {
        (_bytesMax, _cancellationToken) = (Math.Min(bytesMax, ExpandedBytes), cancellationToken);
        // The number of entries that a ZIP file declares may be false, so the limit applies to the bytes read.
        var directory = new DirectoryLimitStream(file);
        _zip = new ZipArchive(directory);
        Names = [.. _zip.Entries.Select(e => e.FullName.Replace('\\', '/'))];
        directory.IsLimited = false;
    }

    public IReadOnlyList<string> Names { get; }

    /// <summary>Finds an entry in the same way as the library, so that both read the same one.</summary>
    public ZipArchiveEntry? Find(string path) =>
        _zip.Entries.Where((_, i) => Names[i].Equals(path, StringComparison.OrdinalIgnoreCase)).FirstOrDefault();

    /// <summary>Counts bytes towards the expanded size.</summary>
    public void Expand(long bytes) => Check(_bytes += bytes, _bytesMax, "bytes after decompression");

    /// <returns>The reader at each node of the part. Nothing if the part is missing.</returns>
    public IEnumerable<XmlReader> Read(string path, int bytesMax = ExpandedBytes)
    {
        if (Find(path) is not { } entry)
            yield break;
        // ZipArchive inflates no more than the declared length, and reads an uncompressed entry to its stored length.
        var length = Math.Max(entry.Length, entry.CompressedLength);
        Check(length, bytesMax, $"bytes in {Contracts.NearNames.Shown(path)} after decompression");
        Expand(length);
        using var inflated = entry.Open();
        using var item = new ItemStream(inflated, _cancellationToken);
        using var xml = XmlReader.Create(item, new XmlReaderSettings { NameTable = new BoundedNameTable() });
        for (var runs = 0; xml.Read(); )
        {
            if (xml.NodeType == XmlNodeType.Element)
            {
                if (xml.Depth == 1 || (xml.Depth == 2 && xml.LocalName is not ("t" or "r" or "rPh" or "phoneticPr")))
                {
                    item.Bytes = 0;
                    if (xml.LocalName is not ("row" or "si"))
                        Check(++_layoutItems, LayoutItems, "merged ranges, column widths and styles");
                }
                if (xml.LocalName is "c" or "si")
                    runs = 0;
                else if (xml.LocalName == "t")
                    Check(++runs, TextRuns, "differently formatted parts in one cell");
            }
            yield return xml;
        }
    }

    /// <inheritdoc cref="Read"/>
    public IEnumerable<XmlReader> Elements(string path) =>
        Read(path, MetadataBytes).Where(xml => xml.NodeType == XmlNodeType.Element);

    public void Dispose() => _zip.Dispose();

    /// <summary>
    /// Limits the bytes read for one row or text. That also limits a single XML node, which the parser holds in memory.
    /// </summary>
    sealed class ItemStream(Stream inner, CancellationToken cancellationToken) : ForwardingStream(inner)
    {
        public long Bytes { get; set; }

        protected override int OnRead(int bytes)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Check(Bytes += bytes, ItemBytes, "bytes in one row or text");
            return bytes;
        }
    }

    sealed class DirectoryLimitStream(Stream file) : ForwardingStream(file)
    {
        readonly Stream _file = file;
        long _bytes;

        public bool IsLimited { get; set; } = true;
        public override bool CanSeek => true;
        public override long Length => _file.Length;
        public override long Position
        {
            get => _file.Position;
            set => _file.Position = value;
        }

        public override long Seek(long offset, SeekOrigin origin) => _file.Seek(offset, origin);

        protected override int OnRead(int bytes) =>
            IsLimited && (_bytes += bytes) > DirectoryBytes
                ? throw TooLarge("too many files in its ZIP archive")
                : bytes;
    }

    sealed class BoundedNameTable : NameTable
    {
        long _characters;

        public override string Add(char[] key, int start, int len) => Get(key, start, len) ?? Add(new(key, start, len));

        public override string Add(string key)
        {
            if (Get(key) is null)
                Check(_characters += key.Length, NameCharacters, "characters in XML names");
            return base.Add(key);
        }
    }
}
