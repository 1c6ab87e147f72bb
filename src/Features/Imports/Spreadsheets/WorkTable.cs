using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>The sheets that one import reads as work. A text file has one.</summary>
sealed record WorkTable(IReadOnlyList<(ImportFile File, TablePlan Plan)> Sheets)
{
    public TimeZoneInfo Zone => Sheets[0].Plan.Formats.Zone;

    /// <summary>Reads all rows in order. Every pass gives the same rows and keys.</summary>
    public async IAsyncEnumerable<ReadRow> ReadAsync(
        WorkTimeline timeline,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var keys = new RowKeys();
        foreach (var (file, plan) in Sheets)
        {
            var reader = new TableReader(plan, keys, timeline);
            await foreach (var row in plan.ReadAsync(file, cancellationToken))
                // A sheet's name may be a person's, so it isn't stored.
                yield return reader.Read(
                    Sheets.Count > 1
                        ? row with
                        {
                            Location = $"{row.Location} of sheet {plan.Mapping.Sheet?.Number}",
                        }
                        : row
                );
        }
    }
}
