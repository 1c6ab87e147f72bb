using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Imports the rows of a table whose reading is settled.</summary>
sealed class WorkImport(WorkTable table, ImportSession session)
{
    readonly RowDoubts _doubts = new();
    readonly WorkTimeline _scanned = new(table.Zone, session.ReceivedAt);

    /// <summary>The first pass. Read it to the end before <see cref="RunAsync"/>. It stores nothing.</summary>
    public IAsyncEnumerable<ReadRow> ScanAsync(CancellationToken cancellationToken) =>
        table.ReadAsync(_scanned, cancellationToken).Select(_doubts.Scan);

    /// <returns>Null, or why nothing was imported.</returns>
    public async Task<Problem?> RunAsync(CancellationToken cancellationToken)
    {
        var timeline = new WorkTimeline(table.Zone, session.ReceivedAt, _scanned.WorkedToday);
        var writer = new RowWriter(table.Zone, session);
        await foreach (var row in table.ReadAsync(timeline, cancellationToken))
            await writer.AddAsync(_doubts.Check(row), cancellationToken);
        await writer.CompleteAsync(cancellationToken);
        return null;
    }
}
