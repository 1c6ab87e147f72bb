using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Compares rows with earlier imports, one chunk at a time, and adds their events to the session.</summary>
sealed class RowWriter(TablePlan plan, IReadOnlyList<TablePlan> legacy, RowDoubts doubts, ImportSession session)
{
    const int ChunkRowsMax = 1000,
        ChunkCharactersMax = 4 * 1024 * 1024;

    readonly DayPlanner _days = new(plan.Formats.Zone, session);
    readonly GarbledRows _garbled = new(plan.Mapping, [plan.Fields, .. legacy.Select(old => old.Fields)], session);
    readonly MissingTimeCheck _missingTime = new(plan);
    readonly LongRowCheck _longRows = new(plan);
    readonly MixedTimesCheck _mixedTimes = new();
    readonly Dictionary<ImportWarning, (string First, int Rows)> _warnings = [];
    readonly List<ReadRow> _chunk = [];
    int _characters;

    public async ValueTask AddAsync(ReadRow row, CancellationToken cancellationToken)
    {
        _chunk.Add(doubts.Check(row));
        _characters += row.Source.Cells.Sum(cell => cell.Length);
        if (_chunk.Count == ChunkRowsMax || _characters > ChunkCharactersMax)
            await FlushAsync(cancellationToken);
    }

    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        foreach (var ((reason, detail), (first, rows)) in _warnings)
            session.Warn(reason, $"{detail} This applies to {first}{(rows > 1 ? $" and {rows - 1} more" : "")}.");
        foreach (var (reason, detail) in doubts.Warnings.Concat(_longRows.Warnings()))
            session.Warn(reason, detail);
        if (_mixedTimes.Warning is { } mixed)
            session.Warn(mixed.Reason, mixed.Detail);
    }

    async Task FlushAsync(CancellationToken cancellationToken)
    {
        // 1. Find out which rows are stored, and under which reading.
        await _garbled.MarkAsync(_chunk, cancellationToken);
        var states = await RowStates.FindAsync(_chunk, session, cancellationToken);
        // 2. Reserve time for new rows. After a crash, sending the file again finds the same reservations.
        var rows = await _days.PlaceAsync(_chunk, states, cancellationToken);
        // 3. Add the events. Those that are stored already are skipped on delivery.
        foreach (var (row, state) in rows.Zip(states))
        foreach (var e in state == RowState.StoredByLegacy ? KeepLegacy(row) : Accept(row))
            await session.AddAsync(e, cancellationToken);
        _chunk.Clear();
        _characters = 0;
    }

    /// <summary>
    /// Handles a row that is stored under an earlier reading. Its work is skipped, but its task may still get a new
    /// status, such as a verdict.
    /// </summary>
    List<ImportedEvent> KeepLegacy(ReadRow row)
    {
        session.LegacyRows++;
        doubts.Report(row);
        Warn(
            row,
            new(
                "earlier_reading_kept",
                "Rows that an earlier release imported and read differently are skipped, and the earlier reading "
                    + "stays. To replace it, take back that import and send the file again."
            )
        );
        var events = (row.Legacy! with { IsStated = false })
            .Events(session)
            .ToLookup(e => e.Type == EventType.TaskStatus && plan.Fields.Has(TableField.Status));
        session.AlreadyKnown += events[false].Count();
        session.Totals.Add([.. events[false]]);
        var stated = TableAccounting.Describe(row, plan.Formats.Zone, isKept: true);
        if (!events.Contains(true))
            session.Account.LeaveOut(stated, LeftOutReason.AlreadyImported);
        return [.. events[true].Select(e => e with { Row = stated })];
    }

    List<ImportedEvent> Accept(ReadRow row)
    {
        row = row with { LacksTime = _missingTime.LacksTime(row) };
        var stated = TableAccounting.Describe(row, plan.Formats.Zone);
        if (row.Error is { } error)
            session.Reject(stated, error.Reason, error.Detail);
        else if (row.Ignored is { } kind)
            session.Ignore(stated, kind, TableAccounting.WhyIgnored(row));
        if (row.Work is not { } work)
            return [];
        doubts.Report(row);
        _longRows.Add(row);
        _mixedTimes.Add(row);
        if (row.Warning is { } warning)
            Warn(row, warning);
        session.SetName(NamedKind.User, work.UserId, plan.Fields.Cell(TableField.UserName, row.Source.Cells));
        session.SetName(NamedKind.Project, work.ProjectId, plan.Fields.Cell(TableField.ProjectName, row.Source.Cells));
        if (row.Time.End - row.Time.Begin > WorkTimeline.DurationMax)
            session.Ignore($"times of more than {WorkTimeline.DurationMax.TotalHours} h");
        var events = row.Events(session).Select(e => e with { Row = stated }).ToList();
        if (events.Count == 0)
            session.Ignore(
                stated,
                "rows without objects, time and task",
                stated.Milliseconds > 0 ? stated.Shortfall : stated.Omission
            );
        return events;
    }

    void Warn(ReadRow row, ImportWarning warning)
    {
        var (first, rows) = _warnings.GetValueOrDefault(warning, (row.Source.Location, 0));
        _warnings[warning] = (first, rows + 1);
    }
}
