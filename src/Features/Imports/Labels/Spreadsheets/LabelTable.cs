using System.Runtime.CompilerServices;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <param name="Question">What the sender must settle first, if anything.</param>
/// <param name="WriteAsync">Adds the labels to the session.</param>
sealed record ScannedLabels(ImportQuestion? Question, Func<Task> WriteAsync);

/// <summary>A table's rows and columns as they are read for labels.</summary>
/// <param name="Work">Null if the table has only labels.</param>
sealed record LabelTable(ImportFile File, TableMapping Mapping, TablePlan? Work, TableRows Rows, LabelColumns Columns)
{
    /// <exception cref="InvalidDataException">The file can't be read as a table.</exception>
    public static async Task<LabelTable> OpenAsync(
        ImportFile file,
        TableMapping mapping,
        TablePlan? work,
        CancellationToken cancellationToken
    )
    {
        var rows = work?.Rows.Header is null
            ? await TableRows.OpenAsync(
                file,
                mapping.HeaderRow,
                names => new LabelColumns(names, mapping, null).Count,
                keepsLists: true,
                cancellationToken
            )
            : work.Rows;
        mapping = mapping.WithZoneOf(rows.Columns);
        var table = new LabelTable(
            file,
            mapping,
            work,
            rows with
            {
                KeepsUncleaned = true,
            },
            new(rows.Columns, mapping, work)
        );
        if (await table.IsGoldAFlagAsync(cancellationToken))
            table.Columns.ReadGoldAsFlag();
        return table;
    }

    /// <summary>Reads all rows once, and stores nothing.</summary>
    /// <returns>Either the scanned labels, or why they can't be read.</returns>
    public async Task<(ScannedLabels?, Problem?)> ScanAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var (times, problem) = await ScanTimesAsync(cancellationToken);
        problem ??= await FreeText.CheckAsync(this, cancellationToken);
        if (problem is not null)
            return (null, problem);
        var reader = new LabelRowReader(Columns, Mapping, times, session);
        IAsyncEnumerable<RowLabel> Read(bool reports) =>
            ReadAsync(session.ReceivedAt, cancellationToken)
                .SelectMany((r, position) => reader.Read(r.Row, position, r.Work, reports));
        var writer = new LabelRowWriter(
            session,
            session.Labels!,
            Columns.Kind,
            Mapping.Given.GetValueOrDefault("label_separator", "")
        );
        await writer.ScanAsync(Read(reports: false), cancellationToken);
        var questions = await LabelQuestions.CreateAsync(this, session, cancellationToken);
        var question = questions.AboutColumns() ?? questions.AboutRows(writer.Contradictions, reader.RowsWithoutWork);
        return (new(question, () => writer.WriteAsync(Read(reports: true), cancellationToken)), null);
    }

    async IAsyncEnumerable<(TableRow Row, ReadRow? Work)> ReadAsync(
        DateTimeOffset now,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (Work is null)
        {
            await foreach (var row in DataRowsAsync(cancellationToken))
                yield return (row, null);
            yield break;
        }
        var reader = new TableReader(Work, new RowKeys(), new WorkTimeline(Mapping.Zone, now));
        // Each row is read both ways. In JSON, arrays are columns for labels but are skipped for work, so the two sets
        // of cells differ.
        await foreach (
            var (row, cells) in Rows.ReadAsync(File, cancellationToken).Zip(Work.ReadAsync(File, cancellationToken))
        )
            if (reader.Read(cells) is { Ignored: not IgnoredRows.Headings } work)
                yield return (row, work);
    }

    /// <summary>Skips repeats of the header, which occur if several files were concatenated.</summary>
    IAsyncEnumerable<TableRow> DataRowsAsync(CancellationToken cancellationToken)
    {
        string[] header = [.. Rows.Columns.Select(CellText.Clean)];
        return Rows.ReadAsync(File, cancellationToken).Where(row => !row.Cells.SequenceEqual(header));
    }

    /// <summary>
    /// Whether a column named gold flags the rows that are gold, instead of holding the correct answer. It does if it
    /// has only yes and no values that don't occur as answers.
    /// </summary>
    async Task<bool> IsGoldAFlagAsync(CancellationToken cancellationToken)
    {
        if (
            !Columns.Has(LabelColumns.Gold)
            || !Columns.Has(Columns.Answer)
            || Columns.Has(LabelColumns.IsGold)
            || Mapping.LabelColumns.ContainsKey(LabelColumns.Gold)
        )
            return false;
        HashSet<string> marks = [],
            classes = [];
        var hasOtherClasses = false;
        await foreach (var row in DataRowsAsync(cancellationToken))
        {
            var (gold, answer) = (row.At(Columns.IndexOf(LabelColumns.Gold)), row.At(Columns.IndexOf(Columns.Answer)));
            if (gold.Length > 0)
                marks.Add(LabelCells.ToClass(gold));
            if (LabelCells.ToFlag(answer) is null)
                hasOtherClasses = true;
            else if (answer.Length > 0)
                classes.Add(LabelCells.ToClass(answer));
            if (LabelCells.ToFlag(gold) is null || marks.Overlaps(classes))
                return false;
        }
        // If the only answer is a value such as 0, a gold value such as 1 may be the other class and not a flag.
        return marks.Count > 0 && (hasOtherClasses || classes.Count > 1);
    }

    async Task<(RowTimes?, Problem?)> ScanTimesAsync(CancellationToken cancellationToken)
    {
        if (Work is not null || !Columns.Has(LabelColumns.Time))
            return default;
        var scan = new TimeScan(Columns.Fields, Mapping);
        TableField[] fields = [.. TableFields.All.Where(f => f.IsTime() && Columns.Fields.Has(f))];
        await foreach (var row in DataRowsAsync(cancellationToken))
        foreach (var field in fields)
            if (Columns.Fields.Cell(field, row.Cells) is { Length: > 0 } text)
                scan.Add(field, text, row.Location);
        var problem = scan.Resolve(out var order);
        var formats = new TableFormats(
            order,
            scan.FieldsWithTimeOfDay(),
            default,
            null,
            Mapping.Zone,
            new HashSet<TableField>()
        )
        {
            NamingZone = Mapping.NamingZone,
        };
        return (new(Columns.Fields, formats), problem);
    }
}
