using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads.Rows;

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
/// <param name="HoursIfKept">
/// What counts of both versions together if the file is imported without <c>replace</c>. Null if the file may add an
/// unknown part to the earlier version, or if that version isn't listed.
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
    /// <param name="isAdded">Whether the row has a new key, so that it counts next to its earlier version.</param>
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
