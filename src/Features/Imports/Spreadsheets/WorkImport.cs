using Pipeline.Features.Imports.Spreadsheets.Doubts;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Imports the rows of a table whose reading is settled.</summary>
sealed class WorkImport(WorkTable table, ImportSession session)
{
    const int ChunkRows = 1000;

    readonly RowDoubts _doubts = new();
    readonly WorkTimeline _scanned = new(table.Zone, session.ReceivedAt);

    /// <summary>The first pass. Read it to the end before <see cref="RunAsync"/>. It stores nothing.</summary>
    public IAsyncEnumerable<ReadRow> ScanAsync(CancellationToken cancellationToken) =>
        table.ReadAsync(_scanned, cancellationToken).Select(_doubts.Scan);

    /// <returns>Null, or why nothing was imported.</returns>
    public async Task<Problem?> RunAsync(CancellationToken cancellationToken)
    {
        // 1. Compare the rows with those that are stored. A session without an upload must not look any up.
        var review = session.Upload?.Review;
        if (review is not null && await ReviewAsync(cancellationToken) is { } problem)
            return problem;

        // 2. Import them.
        var writer = new RowWriter(table.Zone, session);
        await foreach (var row in ReadAsync(cancellationToken))
            await writer.AddAsync(row.Work is null ? row : review?.Apply(row, session) ?? row, cancellationToken);
        await writer.CompleteAsync(cancellationToken);
        return null;
    }

    async Task<Problem?> ReviewAsync(CancellationToken cancellationToken)
    {
        var review = session.Upload!.Review;
        // A chunk of wide rows would be large, so only the cells that the comparison needs are kept.
        var rows = ReadAsync(cancellationToken)
            .Where(row => row.Work is not null)
            .Select(row => row with { Source = row.Source with { Cells = [.. row.Source.Cells.Where(MayBeRange)] } });
        await foreach (var chunk in rows.Chunk(ChunkRows))
            await review.AddAsync(session, chunk, cancellationToken);
        if (!session.Upload.Request.CanBeCorrected && review.FirstHeld is { } held)
        {
            var detail =
                $"A lead would have to decide about {held.Source.Location}, and nobody can here. {held.HeldFor!.Detail} "
                + $"Fix or delete such rows. {CorrectionAccess.TurnOn}";
            if (session.Ask(new("operations_disabled", null, detail, []), 403) is { } refusal)
                return refusal;
        }
        return await review.CompleteAsync(session, table.Sheets[0].Plan, cancellationToken);
    }

    static bool MayBeRange(string cell) => Cells.ClockText.MisreadRange(cell) is not null;

    IAsyncEnumerable<ReadRow> ReadAsync(CancellationToken cancellationToken) =>
        table
            .ReadAsync(new WorkTimeline(table.Zone, session.ReceivedAt, _scanned.WorkedToday), cancellationToken)
            .Select(_doubts.Check);
}
