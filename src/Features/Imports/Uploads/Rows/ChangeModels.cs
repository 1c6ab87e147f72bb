using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>How a file differs from earlier uploads. Only tables have changed and missing rows.</summary>
/// <param name="MissingRows">
/// The number of rows that a replacement would remove, because the replaced uploads have them and this file doesn't.
/// </param>
/// <param name="MissingEvents">
/// The number of stored events that the replacement removes and that this file doesn't add again. Null without
/// <c>replace</c>.
/// </param>
/// <param name="Replaces">
/// The uploads in the parameter <c>replace</c>. Without it, the uploads that this file should probably replace.
/// </param>
/// <param name="Rows">The first changed, missing and new rows. Empty if the file only adds rows.</param>
/// <param name="Conflicts">The causes of the conflicts that <c>replace</c> doesn't settle.</param>
sealed record ImportChanges(
    int NewRows,
    int UnchangedRows,
    int ChangedRows,
    int MissingRows,
    int? MissingEvents,
    IReadOnlyList<ListedImport> Replaces,
    IReadOnlyList<RowChange> Rows,
    IReadOnlyList<string> Conflicts
);

/// <param name="Change"><c>changed</c>, <c>missing</c> or <c>new</c>.</param>
/// <param name="Where">The row in this file, or in the earlier one if it is missing.</param>
/// <param name="HoursBefore">Null for a new row, and for one that no listed upload stored.</param>
/// <param name="HoursIfKept">
/// The hours that would count with <c>keep_both</c>, for the earlier and the new version together. Null if the earlier
/// version belongs to no listed upload.
/// </param>
sealed record RowChange(
    string Change,
    string Where,
    string UserId,
    string ProjectId,
    DateOnly Date,
    double? Hours,
    int? Objects,
    double? HoursBefore,
    int? ObjectsBefore,
    double? HoursIfKept,
    int? ObjectsIfKept
)
{
    internal static RowChange Of(string change, UploadRow? now, UploadRow? before)
    {
        var row = (now ?? before)!;
        (double? Hours, int? Objects) ifKept = (now, before) switch
        {
            ({ IsUnlisted: true }, _) => (null, null),
            (not null, not null) when now.RowId != before.RowId || now.HasFixedId => (
                now.HoursWith(before),
                now.Objects + before.Objects
            ),
            _ => ((before ?? row).Hours, (before ?? row).Objects),
        };
        return new(
            change,
            row.Location,
            row.UserId,
            row.ProjectId,
            row.Day,
            now?.Hours,
            now?.Objects,
            before?.Hours,
            before?.Objects,
            ifKept.Hours,
            ifKept.Objects
        );
    }
}
