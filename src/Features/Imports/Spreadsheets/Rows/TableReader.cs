using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Layout;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Reads the rows of a table in order, because a row's key and time depend on the rows before it.</summary>
sealed class TableReader(TablePlan plan, RowKeys keys, WorkTimeline timeline)
{
    readonly RowReader _reader = new(plan);
    readonly RowLayout _layout = new(plan.Names, plan.Fields, plan.Mapping);
    readonly MissingTimeCheck _missingTime = new(plan);
    (TimeSpan Start, TimeSpan Length)? _range;

    public ReadRow Read(TableRow written)
    {
        var zone = plan.Formats.Zone;
        var (source, ignored) = _layout.Read(written);
        var row = new ReadRow(source) { Plan = plan, Zone = zone };
        if (source.Error is not null)
            return row with { Error = new RowError("unreadable_row", source.Error) };
        if (plan.Fields.Cell(TableField.Duration, written.Cells) is var duration && !Shorthand.IsDitto(duration))
            _range = InformalDurations.RangeOf(duration);
        var work = _reader.Read(source.Cells, _range, out var error);
        row = row with { Stated = _reader.Stated, Ignored = ignored };
        // The default count applies only to rows of work.
        if (row.Ignored is not null)
            return plan.Fields.Cell(TableField.Count, source.Cells).Length > 0
                ? row
                : row with
                {
                    Stated = row.Stated with { Objects = null },
                };
        if (plan.RowError is not null)
            return row with { Error = plan.RowError, Stated = row.Stated with { Objects = null } };
        if (work is null)
            return row with { Error = error };
        if (timeline.Place(work, zone, out var time) is { } misplaced)
            return row with { Error = misplaced };
        var key = keys.Next(work);
        row = row with
        {
            Work = work,
            Warning = _reader.Warning,
            Time = time,
            WrittenStart = work.Start?.In(zone),
            Key = key,
            WrittenId = plan.Fields.Cell(TableField.Id, source.Cells) is { Length: > 0 } id ? id : null,
            AlternateKey = FindAlternateKey(work, key),
            UnusedStatus = _layout.FindUnusedStatus(source),
        };
        return _missingTime.LacksTime(row) ? row with { LacksTime = true } : row;
    }

    /// <summary>
    /// A new row can change whether the table's other rows are objects. A row that was imported the other way has this
    /// key, and must not count again.
    /// </summary>
    string? FindAlternateKey(WorkEntry work, string key) =>
        plan.Defaults.NeedsTime && work.ObjectsInKey != plan.Defaults.Objects
            ? RowKeys.Alternate(key, work with { ObjectsInKey = plan.Defaults.Objects })
            : null;
}
