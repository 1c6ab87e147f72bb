using Pipeline.Features.Imports.Labels.Spreadsheets;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Pipeline.Cli.Commands.Imports;

/// <summary>Prints the report of an import, so that users can see whether their file was read correctly.</summary>
static class ImportListing
{
    const int Width = 80,
        MaxNameWidth = 24;

    /// <summary>Writes the summary line. Scripts read it, so it must come first and is never wrapped.</summary>
    public static void WriteSummary(JsonNode report) => Console.WriteLine(GetText(report, "message"));

    public static void WriteDetails(JsonNode report)
    {
        if (GetText(report, "format") is { Length: > 0 } format)
            Write(Console.Out, null, new Text($"Recognized as: {format}"));
        WriteColumns(GetArray(report, "columns"));
        if (report["ignored"] is JsonObject { Count: > 0 } ignored)
            WriteList("Ignored", ignored.Select(kind => TerminalText.Escape($"{kind.Key} ({kind.Value})")));
        if (GetArray(report, "totals") is { Count: > 0 } totals)
            Write(Console.Out, "Totals per person", BuildTotals(totals));
        if (
            report["reconciliation"] is { } reconciliation
            && !GetText(report, "format").StartsWith(LabelTableImport.Format, StringComparison.Ordinal)
        )
            Write(Console.Out, "What counts", Bullets(DescribeReconciliation(reconciliation)));
        if (report["labels"] is { } labels && labels["in_file"] is not null)
            WriteBullets(Console.Out, "Labels", DescribeLabels(labels));
        var question = OpenQuestion.Of(report);
        if (question is null && report["changes"] is { } changes)
            WriteChanges(Console.Out, changes);
        if (GetArray(report, "warnings") is { Count: > 0 } warnings)
            Write(Console.Out, "Warnings", Bullets(warnings.Select(w => GetText(w, "detail"))));
        SuggestedMapping.Of(report)?.Write(Console.Out);
        question?.Write(Console.Out);
    }

    /// <summary>Whether doubtful rows of the file wait until a lead counts or dismisses them.</summary>
    public static bool HasHeldRows(JsonNode report) =>
        report["reconciliation"] is { } reconciliation
        && GetArray(reconciliation, "left_out")
            .Any(part =>
                GetText(part, "reason") is "paid_time_off" or "status_not_used" or "stray_date" or "shared_rows"
            );

    public static void WriteText(TextWriter output, string heading, string text) =>
        Write(output, heading, new Text(TerminalText.Escape(text)));

    public static void WriteBullets(TextWriter output, string heading, IEnumerable<string> lines) =>
        Write(output, heading, Bullets(lines));

    /// <summary>Writes the rejections to standard error, as text for people or as NDJSON for scripts.</summary>
    public static void WriteRejections(JsonNode report, bool asJson)
    {
        var rejections = report["refusals"]!.AsArray();
        if (asJson || Console.IsErrorRedirected)
            foreach (var rejection in rejections)
                Console.Error.WriteLine(TerminalText.Escape(rejection!.ToJsonString()));
        else if (rejections.Count > 0)
            Write(
                Console.Error,
                (int?)report["refused"] > rejections.Count ? $"Rejected (the first {rejections.Count})" : "Rejected",
                Bullets(rejections.Select(r => $"{GetText(r, "where")}: {GetText(r, "detail")}"))
            );
    }

    static IEnumerable<string> DescribeReconciliation(JsonNode reconciliation)
    {
        static string FormatAmounts(JsonNode? work) =>
            string.Join(
                ", ",
                from unit in (string[])["row", "hour", "object"]
                let amount = FormatSum([work], $"{unit}s")
                select $"{amount} {unit}{(amount == "1" ? "" : "s")}"
            );
        yield return $"In the file: {FormatAmounts(reconciliation["in_file"])}";
        yield return $"Counted: {FormatAmounts(reconciliation["counted"])}";
        foreach (var part in GetArray(reconciliation, "left_out"))
            yield return $"Left out: {FormatAmounts(part)}"
                + (GetText(part, "where") is { Length: > 0 } where ? $" ({where})" : "")
                + $". {GetText(part, "detail")}";
    }

    /// <summary>The summary line has the labels that are accepted, known or rejected.</summary>
    static IEnumerable<string> DescribeLabels(JsonNode labels) =>
        GetArray(labels, "left_out")
            .Select(part => $"Left out: {(int)part!["labels"]!} ({GetText(part, "where")}). {GetText(part, "detail")}")
            .Prepend($"In the file: {(int)labels["in_file"]!}");

    public static void WriteChanges(TextWriter output, JsonNode changes)
    {
        string FormatCount(string kind) => $"{(int)changes[$"{kind}_rows"]!} {kind}";
        static string FormatWork(JsonNode row, string suffix) =>
            row[$"hours{suffix}"] is { } hours
                ? $"{(double)hours:0.##} h, {(int)row[$"objects{suffix}"]!} objects"
                : "-";
        var rows = GetArray(changes, "rows")
            .Where(row => GetText(row, "change") != "new")
            .Select(row =>
                $"{GetText(row, "change")}: {GetText(row, "where")} ({GetText(row, "user_id")}, {GetText(row, "project_id")}, "
                + $"{GetText(row, "date")}): {FormatWork(row!, "_before")} -> {FormatWork(row!, "")}"
            );
        if ((int)changes["changed_rows"]! + (int)changes["missing_rows"]! > 0)
            Write(
                output,
                "Changes",
                Bullets([
                    $"Rows: {FormatCount("new")}, {FormatCount("unchanged")}, {FormatCount("changed")}, {FormatCount("missing")}",
                    .. rows,
                ])
            );
        if (GetArray(changes, "replaces") is { Count: > 0 } uploads)
            Write(
                output,
                changes["missing_events"] is { } missingEvents
                    ? $"Replaces (the file lacks {(int)missingEvents} of their events)"
                    : "To correct the earlier work, name these imports with --replace",
                Bullets(uploads.Select(upload => $"{GetText(upload, "id")} {GetText(upload, "file")}"))
            );
    }

    static void WriteColumns(JsonArray columns)
    {
        var used = columns.Where(c => c!["read_as"] is not null || c["column"] is null).ToList();
        if (used.Count > 0)
        {
            string NameOf(JsonNode? column) => column!["column"] is null ? "(all rows)" : GetText(column, "column");
            var grid = new Grid()
                .AddColumn(new GridColumn { Width = WidthOf(used.Select(NameOf)) })
                .AddColumn(new GridColumn { Width = WidthOf(used.Select(c => GetText(c, "read_as"))) })
                .AddColumn();
            foreach (var column in used)
                grid.AddRow(
                    new Text(NameOf(column)),
                    new Text(GetText(column, "read_as")),
                    new Text(DescribeColumn(column))
                );
            Write(Console.Out, "Columns", grid);
        }
        if (columns.Except(used).Select(c => GetText(c, "column")).ToList() is { Count: > 0 } unused)
            WriteList("Columns not used", unused.Select(name => name.Length > 0 ? name : "(no name)"));
    }

    /// <summary>Formats a column's example value and how it was interpreted.</summary>
    static string DescribeColumn(JsonNode? column) =>
        GetText(column, "example") is { Length: > 0 } example
            ? $"{example} -> {GetText(column, "how")}"
            : GetText(column, "how");

    static Grid BuildTotals(JsonArray totals)
    {
        // Show the "new" columns only if they differ from the totals.
        var hasKnownEvents = totals.Any(t => t!["new"] is { } part && (int)part["events"]! != (int)t["events"]!);
        (string Head, string Field)[] numberColumns =
        [
            ("hours", "hours"),
            ("objects", "objects"),
            ("tasks", "tasks"),
            ("events", "events"),
            .. hasKnownEvents ? new[] { ("new hours", "new.hours"), ("new events", "new.events") } : [],
        ];
        string FormatPerson(JsonNode? total) =>
            total!["user_id"] is null ? "(all others)"
            : GetText(total, "name") is { Length: > 0 } name ? $"{name} ({GetText(total, "user_id")})"
            : GetText(total, "user_id");
        var grid = new Grid().AddColumn();
        foreach (var _ in numberColumns)
            grid.AddColumn(new GridColumn { NoWrap = true, Alignment = Justify.Right });
        void AddRow(string person, Func<(string Head, string Field), string> cell) =>
            grid.AddRow([new Text(person), .. numberColumns.Select(n => new Text(cell(n)))]);
        AddRow("person", n => n.Head);
        foreach (var total in totals)
            AddRow(FormatPerson(total), n => FormatSum([total], n.Field));
        if (totals.Count > 1)
            AddRow("(total)", n => FormatSum(totals, n.Field));
        return grid;
    }

    static string FormatSum(IEnumerable<JsonNode?> totals, string field) =>
        totals
            .Sum(t => double.Parse(Listing.Text(t, field), CultureInfo.InvariantCulture))
            .ToString(field.EndsWith("hours", StringComparison.Ordinal) ? "0.00" : "0", CultureInfo.InvariantCulture);

    static Grid Bullets(IEnumerable<string> lines)
    {
        var grid = new Grid().AddColumn(new GridColumn { Width = 1, Padding = new Padding(0, 0, 1, 0) }).AddColumn();
        foreach (var line in lines)
            grid.AddRow(new Text("-"), new Text(line));
        return grid;
    }

    static void WriteList(string heading, IEnumerable<string> items) =>
        Write(Console.Out, heading, new Text(string.Join(", ", items)));

    /// <summary>Writes a section as plain text, indented below its heading.</summary>
    static void Write(TextWriter output, string? heading, IRenderable content)
    {
        var indent = heading is null ? "" : "  ";
        using var text = new StringWriter();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Ansi = AnsiSupport.No,
                ColorSystem = ColorSystemSupport.NoColors,
                Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
                Out = new AnsiConsoleOutput(text),
            }
        );
        console.Profile.Width = Width - indent.Length;
        console.Write(content);
        output.WriteLine();
        if (heading is not null)
            output.WriteLine($"{heading}:");
        foreach (var line in text.ToString().TrimEnd().Split('\n'))
            output.WriteLine(indent + line.TrimEnd());
    }

    static int WidthOf(IEnumerable<string> texts) => Math.Clamp(texts.Max(t => t.GetCellWidth()), 2, MaxNameWidth);

    static JsonArray GetArray(JsonNode report, string field) => report[field] as JsonArray ?? [];

    /// <summary>Returns a field's text, escaped for the terminal because it may come from the imported file.</summary>
    static string GetText(JsonNode? item, string field) => TerminalText.Escape((string?)item![field] ?? "");
}
