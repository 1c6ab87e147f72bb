using System.Xml;
using static Pipeline.Features.Imports.Workbooks.WorkbookLimits;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// Checks a workbook before the library opens it, because the library has no limits of its own. It streams every part
/// that the library will read (ECMA-376, part 1, section 18).
/// </summary>
/// <param name="Date1904">The attribute that says whether dates count from 1904 instead of 1900.</param>
sealed record WorkbookSurvey(IReadOnlyList<SheetSurvey> Sheets, string? Date1904)
{
    const string WorkbookPart = "xl/workbook.xml";

    public const string Relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships",
        StrictNamespace = "http://purl.oclc.org/ooxml/spreadsheetml/main";

    /// <exception cref="WorkbookException">The file isn't a workbook, or it exceeds a limit.</exception>
    public static WorkbookSurvey Of(WorkbookArchive archive)
    {
        if (archive.Find(WorkbookPart) is null)
            throw WorkbookException.Unsupported(OtherFormats.DescribeZip(archive.Names));
        var paths = ReadPaths(archive);
        var sharedLengths = ReadSharedLengths(archive);
        var formats = archive.Elements("xl/styles.xml").Count(xml => xml.LocalName == "numFmt");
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
        return new WorkbookSurvey([.. sheets.Select(s => s.Survey)], date1904);
    }

    /// <returns>The path of each part, by its relationship id.</returns>
    static Dictionary<string, string> ReadPaths(WorkbookArchive archive) =>
        archive
            .Elements("xl/_rels/workbook.xml.rels")
            .Where(xml => xml.LocalName == "Relationship")
            .Select(xml => (Id: xml.GetAttribute("Id") ?? "", Target: xml.GetAttribute("Target") ?? ""))
            .ToDictionary(
                r => r.Id,
                r => r.Target.StartsWith("/xl/", StringComparison.OrdinalIgnoreCase) ? r.Target[1..] : "xl/" + r.Target
            );

    static List<int> ReadSharedLengths(WorkbookArchive archive)
    {
        var lengths = new List<int>();
        foreach (var xml in archive.Read("xl/sharedStrings.xml", SharedStringBytes))
            if (xml is { NodeType: XmlNodeType.Element, LocalName: "si" })
            {
                lengths.Add(0);
                Check(lengths.Count, SharedStrings, "different texts");
            }
            else if (xml.Depth > 2 && xml.HasValue && lengths.Count > 0)
                lengths[^1] += xml.Value.Length;
        return lengths;
    }
}
