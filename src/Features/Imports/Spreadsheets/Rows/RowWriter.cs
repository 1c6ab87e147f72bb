using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Adds the events of rows to the session, one chunk at a time.</summary>
sealed class RowWriter(TimeZoneInfo zone, ImportSession session)
{
    const int ChunkRowsMax = 1000,
        ChunkCharactersMax = 4 * 1024 * 1024;

    static readonly LeftOutReason Corrected = new("corrected_by_hand", "An entry has corrected this row.", false),
        Settled = new("settled", "A lead has dismissed these rows, or entered the right work instead.", false);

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
        // 1. Reserve time for new rows. After a crash, sending the file again finds the same reservations.
        var rows = await _days.PlaceAsync(_chunk, cancellationToken);
        // 2. Add the events. Those that are stored already are skipped on delivery.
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
        if (row.Plan?.Fields is { } fields)
        {
            session.SetName(NamedKind.User, work.UserId, fields.Cell(TableField.UserName, row.Source.Cells));
            session.SetName(NamedKind.Project, work.ProjectId, fields.Cell(TableField.ProjectName, row.Source.Cells));
        }
        if (!row.Counts)
            return LeaveOut(row, stated);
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

    /// <returns>The status of a corrected row's task, because a correction covers only hours and objects.</returns>
    List<ImportedEvent> LeaveOut(ReadRow row, FileRow stated)
    {
        if (row.HeldFor is { } reason)
            session.Hold(stated, reason);
        else if (row.Has(RowFacts.Repeated))
            session.Account.LeaveOut(stated, stated.Repetition);
        else if (row.Has(RowFacts.Settled))
            session.Ignore(stated, Settled.Code, Settled);
        else
        {
            session.Ignore(stated, Corrected.Code, Corrected);
            session.Warn(
                Corrected.Code,
                "Rows that a manual entry has corrected are left out. To use the file's version, undo that entry and "
                    + "send the file again."
            );
            return [.. row.Events(session).Where(e => e.Type == EventType.TaskStatus)];
        }
        return [];
    }
}
