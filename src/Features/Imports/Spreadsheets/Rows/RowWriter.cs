using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Compares rows with earlier imports, one chunk at a time, and adds their events to the session.</summary>
sealed class RowWriter(TimeZoneInfo zone, ImportSession session)
{
    const int ChunkRowsMax = 1000,
        ChunkCharactersMax = 4 * 1024 * 1024;

    readonly DayPlanner _days = new(zone, session);
    readonly List<ReadRow> _chunk = [];
    int _characters;

    public async ValueTask AddAsync(ReadRow row, CancellationToken cancellationToken)
    {
        _chunk.Add(row);
        _characters += row.Source.Cells.Sum(cell => cell.Length);
        if (_chunk.Count == ChunkRowsMax || _characters > ChunkCharactersMax)
            await FlushAsync(cancellationToken);
    }

    public Task CompleteAsync(CancellationToken cancellationToken) => FlushAsync(cancellationToken);

    async Task FlushAsync(CancellationToken cancellationToken)
    {
        // 1. Find out which rows are stored, and under which reading.
        var states = await RowStates.FindAsync(_chunk, session, cancellationToken);
        // 2. Reserve time for new rows. After a crash, sending the file again finds the same reservations.
        var rows = await _days.PlaceAsync(_chunk, states, cancellationToken);
        // 3. Add the events. Those that are stored already are skipped on delivery.
        foreach (var row in rows)
        foreach (var e in Accept(row))
            await session.AddAsync(e, cancellationToken);
        _chunk.Clear();
        _characters = 0;
    }

    List<ImportedEvent> Accept(ReadRow row)
    {
        var stated = TableAccounting.Describe(row, zone);
        if (row.Error is { } error)
            session.Reject(stated, error.Reason, error.Detail);
        else if (row.Ignored is { } kind)
            session.Ignore(stated, kind, TableAccounting.WhyIgnored(row));
        if (row.Work is not { } work)
            return [];
        var plan = row.Plan!;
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
}
