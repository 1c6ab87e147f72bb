using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Reads one JSON-MIN, CSV or TSV export. Each row is an annotation with the same id and times as in the JSON export,
/// so it produces the same event ids.
/// </summary>
/// <param name="project">The project's id, which these formats don't include. It may be null only in a dry run.</param>
sealed class LabelStudioFlatExport(string? project, ImportSession session)
{
    public const string MissingProjectWarning = "missing_project";

    const int ColumnsShownMax = 200,
        CharactersShownMax = 60;

    const string ProjectAdvice =
        "Set default_project_id to the project's number, such as default_project_id=7 for /projects/7 in Label "
        + "Studio. Or choose the export format JSON, which is more complete.";

    /// <summary>The other columns hold the task's data and the labels.</summary>
    public static readonly string[] RequiredColumns = ["id", "annotation_id", "annotator", "created_at", "lead_time"];

    static readonly Dictionary<string, (string ReadAs, string How)> Columns = new()
    {
        ["id"] = ("task_id", "the task"),
        ["annotation_id"] = ("id", "the annotation, which is one object"),
        ["annotator"] = ("user_id", "the user in Label Studio"),
        ["created_at"] = ("timestamp", "when it was submitted"),
        ["updated_at"] = ("timestamp", "when it was last edited"),
        ["lead_time"] = ("duration", "seconds, including edits"),
    };

    bool _hasAnnotations,
        _hasMicroseconds;

    /// <summary>
    /// The error for an import without a project. A placeholder project isn't safe: the events would keep it
    /// permanently, and the next edit in the real project would count the annotation's whole time again.
    /// </summary>
    public static Problem MissingProject(string format) =>
        new(
            400,
            "missing_column",
            $"This is a Label Studio {format} export, which doesn't include the project. {ProjectAdvice}"
        );

    /// <summary>Label Studio names an export like <c>project-7-at-2026-12-01-09-30-1a2b3c4d.csv</c>.</summary>
    /// <returns>Null for any other name.</returns>
    public static string? ProjectInFileName(string name) =>
        Regex.Match(name, @"^project-([0-9]+)-at-[0-9]{4}(-[0-9]{2}){4}-") is { Success: true } match
            ? match.Groups[1].Value
            : null;

    public static bool IsRow(LabelStudioObject item) => RequiredColumns.All(c => item.Has(c) || item.IsNull(c));

    /// <summary>Reads CSV or TSV. A cell may be far longer than in a spreadsheet, because it can hold masks.</summary>
    public async Task ReadTextAsync(Stream utf8, CancellationToken cancellationToken)
    {
        await using var bounded = new ItemLimitStream(utf8);
        using var csv = CsvText.Read(new StreamReader(bounded));
        (string Name, int Index)[]? columns = null;
        string[] names = [];
        for (; csv.Read(); bounded.StartNextItem())
        {
            var cells = csv.Record!;
            var location = $"row {csv.Row}";
            // A title may come before the header, and files that were joined repeat the header.
            if (FindColumns(cells) is { } header)
                (columns, names) = (header, cells);
            else if (columns is null || cells.All(string.IsNullOrWhiteSpace))
                continue;
            else if (CsvText.HasOpenQuote(csv))
                session.Reject(location, "unreadable_row", "A quote (\") is never closed. Export the file again.");
            else if (columns.Any(c => c.Index >= cells.Length))
                session.Reject(location, "unreadable_row", "The row has too few cells. Export the file again.");
            else
            {
                if (session.Columns is null)
                    ReportColumns(names.Zip(cells), columns);
                foreach (var e in Read(ToObject(columns, cells), location))
                    await session.AddAsync(e, cancellationToken);
            }
        }
        Finish();
    }

    /// <param name="row">The first row.</param>
    /// <param name="used">Where the known columns are. By default, they have their exact names.</param>
    public void ReportColumns(IEnumerable<(string Name, string Text)> row, (string Name, int Index)[]? used = null)
    {
        static string Short(string text) => text.Length > CharactersShownMax ? NearNames.Shown(text) : text;
        session.Columns =
        [
            .. row.Select(
                    (cell, index) =>
                        Columns.TryGetValue(
                            used is null ? cell.Name : used.FirstOrDefault(c => c.Index == index).Name ?? "",
                            out var known
                        )
                            ? new ColumnReport(Short(cell.Name), known.ReadAs, Short(cell.Text), known.How)
                            : new ColumnReport(Short(cell.Name), null, null, "not used: the task's data or a label")
                )
                .Where((column, index) => index < ColumnsShownMax || column.ReadAs is not null),
        ];
    }

    public IEnumerable<ImportedEvent> Read(LabelStudioObject row, string location)
    {
        if (row.IsBlank("annotation_id") && row.IsBlank("created_at"))
        {
            session.Ignore(new FileRow(location), "tasks without annotations");
            return [];
        }
        var id = row.Required("annotation_id", row.Id("annotation_id"));
        var factory = new LabelStudioEventFactory(session, project ?? "unknown", row.Required("id", row.Id("id")));
        var created = row.Required("created_at", row.Time("created_at"));
        var updated = row.Time("updated_at") ?? created;
        var total = row.IsBlank("lead_time") ? null : row.Milliseconds("lead_time");
        // The annotator of a deleted account is exported as Python's None.
        var annotator = (row.Text("annotator") == "None" ? null : row.User("annotator", session)) ?? session.SystemUser;
        var stated = factory.Row(location, annotator, created, total, isSkipped: false);
        if (row.RejectIfInvalid(stated, session))
            return [];
        _hasAnnotations = true;
        _hasMicroseconds |= created.Microsecond != 0;
        // The editor always reports a lead time, so an annotation without one wasn't made by a person.
        var isAutomatic = row.IsBlank("lead_time");
        var isEdited = !isAutomatic && updated - created >= LabelStudioAnnotation.SameSaveWindow;
        return new LabelStudioAnnotation(factory, id, created)
        {
            Annotator = annotator,
            Edit = isEdited ? (updated, annotator) : null,
            TotalMs = total,
            IsAutomatic = isAutomatic,
        }
            .Events()
            .Select(e => e with { Row = stated });
    }

    /// <summary>Warns about the information that this file lacks. Call it after the last row.</summary>
    public void Finish()
    {
        if (project is null)
            session.Warn(
                MissingProjectWarning,
                $"This format doesn't include the project, and the import needs one. {ProjectAdvice}"
            );
        session.Warn(
            "incomplete_format",
            "This format lacks skips, drafts, reviews, open tasks and annotation types. Edits count for the annotator, "
                + "and so do imported annotations that have a lead_time. The JSON export has all of this, but it "
                + "can't correct annotations that were imported from this file."
        );
        if (session.Labels is not null)
            session.Warn(
                "labels_need_json",
                "No labels were read, because this format doesn't distinguish classes from free text. In Label "
                    + "Studio, choose the export format JSON."
            );
        if (_hasAnnotations && !_hasMicroseconds)
            session.Warn(
                "imprecise_times",
                "Label Studio writes created_at with microseconds, but this file has none. If the same annotations "
                    + "also arrive in another way, their submissions count twice. Use the file as it was exported."
            );
    }

    /// <returns>Null if the row isn't a header.</returns>
    static (string Name, int Index)[]? FindColumns(string[] cells)
    {
        var names = Array.ConvertAll(cells, cell =>
            cell.Length > 100 ? "" : cell.Trim().ToLowerInvariant().Replace(' ', '_')
        );
        // The task's data may have a column such as ID beside Label Studio's id.
        int IndexOf(string name) =>
            Array.IndexOf(cells, name) is >= 0 and var exact ? exact : Array.IndexOf(names, name);
        return RequiredColumns.All(names.Contains)
            ? [.. Columns.Keys.Select(name => (name, Index: IndexOf(name))).Where(c => c.Index >= 0)]
            : null;
    }

    static LabelStudioObject ToObject((string Name, int Index)[] columns, string[] cells)
    {
        var fields = new Dictionary<string, string>();
        foreach (var (name, index) in columns)
            if (CsvText.Unescape(cells[index].Trim()) is { Length: > 0 } text)
                // A spreadsheet program may have saved the seconds with a decimal comma.
                fields[name] = name == "lead_time" ? text.Replace(',', '.') : text;
        return new LabelStudioObject(JsonSerializer.SerializeToElement(fields));
    }
}
