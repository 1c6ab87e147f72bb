using Pipeline.Importers.Uploads.Api;

namespace Pipeline.Importers.Uploads.Rows;

/// <summary>How a file differs from earlier uploads. Only tables have changed and missing rows.</summary>
/// <param name="MissingRows">The rows that the file lacks, and that would go with the replaced uploads.</param>
/// <param name="MissingEvents">With <c>replace</c>: the stored events that go and that the file lacks.</param>
/// <param name="Replaces">The uploads in <c>replace</c>, or else those that should be replaced.</param>
/// <param name="Rows">The first changed, missing and new rows. Empty if the file only adds rows.</param>
sealed record ImportChanges(
    int NewRows,
    int UnchangedRows,
    int ChangedRows,
    int MissingRows,
    int? MissingEvents,
    IReadOnlyList<ListedImport> Replaces,
    IReadOnlyList<RowChange> Rows
);

/// <param name="Change"><c>changed</c>, <c>missing</c> or <c>new</c>.</param>
/// <param name="Where">The row in this file, or in the earlier one if it is missing.</param>
/// <param name="HoursBefore">Null for a new row, and for one that no listed upload stored.</param>
sealed record RowChange(
    string Change,
    string Where,
    string UserId,
    string ProjectId,
    DateOnly Date,
    double? Hours,
    int? Objects,
    double? HoursBefore,
    int? ObjectsBefore
)
{
    internal static RowChange Of(string change, UploadRow? now, UploadRow? before)
    {
        var row = (now ?? before)!;
        return new(
            change,
            row.Location,
            row.UserId,
            row.ProjectId,
            row.Day,
            now?.Hours,
            now?.Objects,
            before?.Hours,
            before?.Objects
        );
    }
}
