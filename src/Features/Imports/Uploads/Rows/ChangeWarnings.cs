using Pipeline.Features.Imports.Spreadsheets.History;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Creates the warnings that explain what happens to changed and missing rows.</summary>
sealed class ChangeWarnings(UploadRequest request)
{
    public const string AddsCode = "adds_to_earlier_rows",
        SavedAgainCode = "saved_again";

    const string UnlistedAdvice =
        "If this is a correction, take back the earlier work by source, person and day, and send the file again.";

    const string ReplaceAdvice =
        "If this is a correction, correct the earlier row by hand, or replace its import with the whole corrected "
        + "file. To replace it, add replace=ID, or --replace ID.";

    readonly Dictionary<(bool IsAdded, bool IsUnlisted), (UploadRow First, int Rows)> _changes = [];
    bool _hasOverlap,
        _hasSameStart;

    /// <summary>
    /// The warning of <see cref="ResaveCheck"/>, if any. That check uses the stored sums, so it also covers work that
    /// belongs to no listed upload.
    /// </summary>
    public ImportWarning? Resemblance { get; set; }

    /// <summary>Whether the file repeats an upload for another person, project or month.</summary>
    public bool HasMovedRows { get; set; }

    /// <param name="isAdded">
    /// Whether the row has a new key, so that it counts in addition to its earlier version.
    /// </param>
    public void Add(UploadRow row, UploadRow? before, bool isAdded, bool isUnlisted)
    {
        if (isAdded && before is not null)
        {
            // A spreadsheet program may drop seconds when it saves a file, which moves a start by less than a minute.
            var isMoved = (row.BeginsAt - before.BeginsAt).Duration() >= TimeSpan.FromMinutes(1);
            var overlaps = row.HoursWith(before) < Math.Round(row.Hours + before.Hours, 6);
            _hasOverlap |= overlaps;
            _hasSameStart |= !(isMoved && overlaps);
        }
        var (first, rows) = _changes.GetValueOrDefault((isAdded, isUnlisted), (row, 0));
        _changes[(isAdded, isUnlisted)] = (first, rows + 1);
    }

    /// <summary>Why the replacement wouldn't take effect, or null.</summary>
    public ImportWarning? HeldElsewhere { get; private set; }

    /// <summary>
    /// Checks that the replacement would remove a changed or missing row. It wouldn't if the row also belongs to
    /// another upload, or was stored before imports were listed.
    /// </summary>
    public void CheckHolders(UploadRow row)
    {
        if (
            HeldElsewhere is not null
            || row is { Hours: 0, Objects: 0 }
            || !row.Uploads.Intersect(request.Replaces).Any()
        )
            return;
        var cause =
            row.IsUnlisted ? "it was stored before imports were listed. Take it back by source, person and day first."
            : row.Uploads.Except(request.Replaces).ToList() is [_, ..] others
                ? $"other imports have it too. Replace those as well: {string.Join(", ", others)}."
            : null;
        if (cause is not null)
            HeldElsewhere = new(
                "held_elsewhere",
                $"The earlier work of {NearNames.Shown(row.UserId)} on {row.Day:yyyy-MM-dd} can't be replaced, because {cause}"
            );
    }

    public void Report(ImportSession session, int missingRows, bool isPartial)
    {
        if (HeldElsewhere is not null)
            session.Warn(HeldElsewhere.Reason, HeldElsewhere.Detail);
        // Ignore that check in a replacement, because the stored sums still include the work that will be taken back.
        var resemblance = request.Freed.All.Count == 0 ? Resemblance : null;
        // The stored sums are per 15-minute bucket, so rows that merely overlap can look like a resaved copy. Don't
        // report a copy if the row comparison shows that they only overlap.
        var isSavedAgain = resemblance?.Reason == SavedAgainCode && (_hasSameStart || !_hasOverlap);
        if (resemblance is not null && (isSavedAgain || !_changes.Keys.Any(kind => kind.IsAdded)))
            session.Warn(resemblance.Reason, resemblance.Detail);
        foreach (var ((isAdded, isUnlisted), (first, count)) in _changes)
        {
            var rows =
                $"{first.Location} ({NearNames.Shown(first.UserId)}, {first.Day:yyyy-MM-dd})"
                + (count > 1 ? $" and {count - 1} more" : "");
            var advice = isUnlisted ? UnlistedAdvice : ReplaceAdvice;
            if (!isAdded)
                session.Warn(
                    "changed_rows",
                    $"An earlier import has another version of {rows}. That version stays, and this one can only add "
                        + $"to it. {advice}"
                );
            else if (!isSavedAgain)
                session.Warn(
                    AddsCode,
                    $"An earlier import has other work for the same person and day as {rows}. "
                        + (_hasOverlap ? "Both count, but time in which they overlap is paid once." : "Both count.")
                        + $" {advice}"
                );
        }
        if (HasMovedRows)
            session.Warn(
                "same_amounts",
                "An earlier import has the same hours and objects, row by row, for another person, project or month. "
                    + "Both count. If this file corrects that import, replace it. To replace it, add replace=ID, or "
                    + "--replace ID."
            );
        else if (missingRows > 0 && request.Replaces is [] && _changes.Count == 0 && resemblance is null)
            session.Warn(
                "missing_rows",
                $"This file lacks {missingRows} of the rows of an earlier import. They still count. {ReplaceAdvice}"
            );
        if (isPartial)
            session.Warn(
                "partly_compared",
                "These files are too large for a full comparison, so changed and missing rows may go unreported."
            );
    }
}
