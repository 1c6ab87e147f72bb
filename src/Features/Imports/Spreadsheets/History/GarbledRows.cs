using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Finds rows that were imported before their file's encoding was supported. Their names were garbled, so they are
/// stored under different keys.
/// </summary>
/// <param name="columns">The columns under each reading.</param>
sealed class GarbledRows(TableMapping mapping, IReadOnlyList<TableColumns> columns, ImportSession session)
{
    const string Advice = "To correct the names, take back the earlier import, and send the file again.";

    /// <summary>Sets <see cref="ReadRow.Legacy"/> of each row that is stored with garbled names.</summary>
    public async Task MarkAsync(List<ReadRow> rows, CancellationToken cancellationToken)
    {
        if (session.Encoding?.Garble is not { } garble)
            return;
        var candidates = (
            from row in rows.Index()
            let cells = row.Item.Source.Uncleaned?.Select(cell => CellText.Clean(garble(cell))).ToArray()
            from reading in row.Item.Earlier.Prepend(row.Item)
            where reading.Work is not null
            from fields in cells is null ? columns.Take(1) : columns
            let garbled = Garble(reading, garble, field => fields.Cell(field, cells ?? []))
            where garbled.Work != reading.Work
            select (
                row.Index,
                Row: garbled,
                HasOwnKey: garbled.Key != reading.Key,
                Ids: garbled.ProbeIds(session.Source)
            )
        ).ToList();
        var stored = await session.TableHistory.FindEventsAsync(
            session,
            [.. candidates.SelectMany(c => c.Ids)],
            cancellationToken
        );
        foreach (
            var (index, garbled, hasOwnKey, _) in candidates
                .Where(c => c.Ids.Any(stored.Contains))
                .DistinctBy(c => c.Index)
        )
        {
            // A row with an id may have the same key whether or not its names were garbled. The stored key then doesn't
            // show how the row was read.
            if (hasOwnKey)
                rows[index] = rows[index] with { Legacy = garbled };
            session.Warn(
                "earlier_encoding_kept",
                hasOwnKey
                    ? $"Some rows were imported with the wrong encoding, and keep their garbled names. {Advice}"
                    : $"Some rows were imported before. If Pipeline 0.2 or earlier did that, their names are garbled. {Advice}"
            );
        }
    }

    /// <param name="garbledCell">
    /// Returns a field's cell as the earlier release read it: garbled first, and then cleaned. Cleaning then didn't
    /// remove a dash or a full-width space, because it was garbled too. The result may be empty.
    /// </param>
    ReadRow Garble(ReadRow row, Func<string, string> garble, Func<TableField, string> garbledCell)
    {
        // A parameter's value doesn't come from the file.
        string? Text(TableField field, string? text) =>
            garbledCell(field) is var cell && !Ascii.IsValid(cell) ? cell
            : text is null || text == mapping.DefaultOf(field) ? text
            : CellText.Clean(garble(text));
        var work = row.Work!;
        work = work with
        {
            UserId = Text(TableField.UserId, work.UserId)!,
            ProjectId = Text(TableField.ProjectId, work.ProjectId)!,
            Id = Text(TableField.Id, work.Id),
            TaskId = Text(TableField.TaskId, work.TaskId),
            AnnotationType = Text(TableField.AnnotationType, work.AnnotationType),
            SubmissionId = Text(TableField.SubmissionId, work.SubmissionId),
        };
        return row with { Work = work, Key = RowKeys.Alternate(row.Key, work), AlternateKey = null };
    }
}
