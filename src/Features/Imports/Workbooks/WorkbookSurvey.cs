using System.Xml;
using static Pipeline.Features.Imports.Workbooks.WorkbookLimits;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// Checks a workbook before the library opens it, because the library has no limits of its own. It streams every part
/// that the library will read (ECMA-376, part 1, section 18).
/// </summary>
/// <param name="Date1904">Whether dates count from 1904 instead of 1900.</param>
sealed record WorkbookSurvey(IReadOnlyList<SheetSurvey> Sheets, bool Date1904)
{
    const string WorkbookPart = "xl/workbook.xml";

    public const string Relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships",
        StrictNamespace = "http://purl.oclc.org/ooxml/spreadsheetml/main";

    /// <exception cref="WorkbookException">The file isn't a workbook, or it exceeds a limit.</exception>
    public static WorkbookSurvey Of(WorkbookArchive archive)
    {
        if (archive.Find(WorkbookPart) is null)
            throw WorkbookException.Unsupported(OtherFormats.DescribeZip(archive.Names));
        var parts = ReadRelationships(archive, "xl/", "workbook.xml");
        if (
            ReadRelationships(archive, "", "").Exists(r => r.Type == "officeDocument" && r.Path != WorkbookPart)
            || parts.Exists(r => r.Type is "worksheet" or "styles" or "sharedStrings" && !r.IsPlainXml)
        )
            throw WorkbookException.Damaged();
        var paths = parts.ToDictionary(r => r.Id, r => r.Path);
        var sharedLengths = ReadSharedLengths(archive, PathOf("sharedStrings"));
        var formats = archive.Elements(PathOf("styles")).Count(xml => xml.LocalName == "numFmt");
        Check(formats, NumberFormats, "number formats");

        var sheets = new List<(SheetSurvey Survey, string? Id)>();
        string? date1904 = null;
        foreach (var xml in archive.Elements(WorkbookPart))
            if (xml.NamespaceURI == StrictNamespace)
                throw WorkbookException.Unsupported(OtherFormats.Strict);
            else if (xml.LocalName == "workbookPr" && xml.Depth == 1)
                date1904 = xml.GetAttribute("date1904");
            else if (xml.LocalName == "sheet")
            {
                var isHidden = xml.GetAttribute("state") is "hidden" or "veryHidden";
                var sheet = new SheetSurvey(sheets.Count + 1, xml.GetAttribute("name") ?? "", isHidden);
                sheets.Add((sheet, xml.GetAttribute("id", Relationships)));
                Check(sheets.Count, WorkbookLimits.Sheets, "sheets");
            }
        // A macro module is listed as a sheet without an id.
        foreach (var (sheet, id) in sheets.Where(s => s.Id != "" || paths.ContainsKey("")))
        {
            if (id is null || !paths.TryGetValue(id, out var path) || archive.Find(path) is null)
                throw WorkbookException.Damaged();
            sheet.Read(archive, path, sharedLengths);
            Check(sheets.Sum(s => s.Survey.Area), Cells, "cells, counted from A1 to the last used or formatted cell");
            Check(sheets.Sum(s => s.Survey.Errors.Count), ErrorCells, "cells with errors");
        }
        return new WorkbookSurvey([.. sheets.Select(s => s.Survey)], date1904 is "1" or "true");

        // Without its relationship, the library would ignore the part, and lose texts or read times as numbers.
        string PathOf(string type) =>
            parts.SingleOrDefault(r => r.Type == type)?.Path
            ?? (archive.Find($"xl/{type}.xml") is null ? "" : throw WorkbookException.Damaged());
    }

    /// <summary>The library finds every part through these, so the survey must too.</summary>
    static List<Relationship> ReadRelationships(WorkbookArchive archive, string folder, string file) =>
        [
            .. from xml in archive.Elements($"{folder}_rels/{file}.rels")
            where xml.LocalName == "Relationship"
            let target = xml.GetAttribute("Target") ?? ""
            select new Relationship(
                xml.GetAttribute("Id") ?? "",
                (xml.GetAttribute("Type") ?? "").Split('/')[^1],
                target is ['/', .. var rooted] ? rooted : folder + target
            ),
        ];

    static List<int> ReadSharedLengths(WorkbookArchive archive, string path)
    {
        var lengths = new List<int>();
        foreach (var xml in archive.Read(path, SharedStringBytes))
            // The library reserves memory for the declared number.
            if (xml is { NodeType: XmlNodeType.Element, LocalName: "sst" })
                Check(
                    long.TryParse(xml.GetAttribute("uniqueCount"), CultureInfo.InvariantCulture, out var declared)
                        ? declared
                        : 0,
                    SharedStrings,
                    "different texts"
                );
            else if (xml is { NodeType: XmlNodeType.Element, LocalName: "si" })
            {
                lengths.Add(0);
                Check(lengths.Count, SharedStrings, "different texts");
            }
            else if (xml.Depth > 2 && xml.HasValue && lengths.Count > 0)
                lengths[^1] += xml.Value.Length;
        return lengths;
    }

    sealed record Relationship(string Id, string Type, string Path)
    {
        /// <summary>The library could take another path for a different file, or for a binary part.</summary>
        public bool IsPlainXml =>
            Path.EndsWith(".xml", StringComparison.Ordinal)
            && !Path.ContainsAny('%', '\\')
            && !Path.Split('/').Any(segment => segment is "" or "." or "..");
    }
}
