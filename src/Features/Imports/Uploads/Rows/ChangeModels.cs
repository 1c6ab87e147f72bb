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
/// <param name="HoursIfKept">
/// The hours that would count, for the earlier and the new version together, if the file is imported without
/// <c>replace</c>. Null if that is unknown: the file may add an unknown amount to the earlier version, or that version
/// belongs to no listed upload.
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
    /// <param name="isAdded">
    /// Whether the row has a new key, so that it counts in addition to its earlier version.
    /// </param>
    internal static RowChange Of(string change, UploadRow? now, UploadRow? before, bool isAdded)
    {
        var row = (now ?? before)!;
        (double? Hours, int? Objects) ifKept = (now, before) switch
        {
            (null or { IsLeftOut: true }, _) => (before?.Hours ?? 0, before?.Objects ?? 0),
            (_, null) => isAdded ? (row.Hours, row.Objects) : (null, null),
            _ when isAdded => (row.HoursWith(before), row.Objects + before.Objects),
            _ when row.Hours <= before.Hours && row.Objects == before.Objects => (before.Hours, before.Objects),
            _ => (null, Math.Max(row.Objects, before.Objects)),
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
