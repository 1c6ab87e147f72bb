using System.Text.Json;

namespace Pipeline.Features.Imports.Uploads.Rows;

enum ConflictCause
{
    ChangedRows,
    AddsToEarlierRows,
    SameAmounts,
    MissingRows,
    UnlistedWork,
    OwnTimesheet,
}

/// <summary>Collects a file's conflicts with stored rows, and asks the sender about those that are open.</summary>
sealed class Conflicts(UploadRequest request)
{
    public const string Code = "conflicting_rows";

    const int UploadsShownMax = 10;

    readonly List<(ConflictCause Cause, UploadRow Row, Guid[] Uploads)> _open = [];

    /// <summary>All uploads that the file conflicts with and doesn't replace.</summary>
    public Guid[] KeptBeside { get; private set; } = [];

    /// <summary>The rows of the file, and the missing ones, that are in an open conflict.</summary>
    public IEnumerable<(ConflictCause Cause, UploadRow Row)> Open => _open.Select(c => (c.Cause, c.Row));

    /// <summary>The codes of the open conflicts' causes.</summary>
    public string[] Causes =>
        [
            .. _open
                .Select(c => c.Cause)
                .Distinct()
                .Order()
                .Select(c => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{c}")),
        ];

    /// <summary>Whether there were too many to record them all.</summary>
    public bool IsPartial => _open.Count >= RowComparison.RowsMax;

    /// <summary>Why the replacement wouldn't take effect, or null.</summary>
    public ImportWarning? HeldElsewhere { get; private set; }

    /// <param name="uploads">Those that have the stored row. Empty if it is unlisted.</param>
    public void Add(ConflictCause cause, UploadRow row, Guid[] uploads)
    {
        if (!IsPartial && (uploads is [] || uploads.Except(request.Replaces).Any()))
            _open.Add((cause, row, uploads));
    }

    /// <summary>Call it after the last conflict was added.</summary>
    /// <param name="accepted">The uploads that an earlier version of the file was kept beside.</param>
    public void Settle(HashSet<Guid> accepted)
    {
        KeptBeside = [.. _open.SelectMany(c => c.Uploads).Except(request.Replaces)];
        _open.RemoveAll(c => accepted.Overlaps(c.Uploads));
    }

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

    /// <param name="versions">The uploads that seem to be earlier versions of the file.</param>
    /// <returns>Null if no conflict is open.</returns>
    public ImportQuestion? Ask(IEnumerable<Guid> versions)
    {
        if (_open is [] || request.KeepsBoth)
            return null;
        Guid[] replaced = [.. request.Replaces.Union(versions)];
        List<ImportChoice> choices = HeldElsewhere is null
            ? [new("Keep both", new Dictionary<string, string> { ["keep_both"] = "true" })]
            : [];
        if (request.CanBeCorrected && replaced.Length > request.Replaces.Length)
            choices.Insert(
                0,
                new(
                    "Replace the earlier import",
                    new Dictionary<string, string> { ["replace"] = string.Join(',', replaced) }
                )
            );
        var causes = _open.GroupBy(c => c.Cause, c => c.Row).OrderBy(rows => rows.Key).Select(Describe);
        return HeldElsewhere is var (code, detail)
            ? new(code, "replace", detail, choices)
            : new(Code, "replace", $"{string.Join(' ', causes)} {Advise(replaced)}", choices);
    }

    string Advise(Guid[] versions)
    {
        const string KeepBoth = "If it is separate work, add keep_both=true (--keep-both), and both count.";
        if (!request.CanBeCorrected)
            return $"If this is a correction, the earlier work must be taken back. {Api.CorrectionAccess.TurnOn} {KeepBoth}";
        if (versions.Length > request.Replaces.Length)
            return $"If this is a correction, add replace={string.Join(',', versions)} (--replace). {KeepBoth}";
        var uploads = string.Join(", ", _open.SelectMany(c => c.Uploads).Distinct().Take(UploadsShownMax));
        return uploads.Length == 0
            ? KeepBoth
            : "If this is a correction, correct the earlier rows by hand, or replace their imports with a file that "
                + $"has all their rows: {uploads}. {KeepBoth}";
    }

    string Describe(IGrouping<ConflictCause, UploadRow> conflict)
    {
        var (first, count) = (conflict.First(), conflict.Count());
        var rows =
            $"{first.Location} ({NearNames.Shown(first.UserId)}, {first.Day:yyyy-MM-dd})"
            + (count > 1 ? $" and {count - 1} more" : "");
        return conflict.Key switch
        {
            ConflictCause.ChangedRows => $"An earlier import has another version of {rows}.",
            ConflictCause.AddsToEarlierRows =>
                $"An earlier import has other work for the same person and day as {rows}.",
            ConflictCause.SameAmounts => "An earlier import has the same hours and objects, row by row, for another "
                + "person, project or month.",
            ConflictCause.MissingRows => $"This file lacks rows of an earlier import: its {rows}.",
            ConflictCause.OwnTimesheet => $"This is Pipeline's own timesheet, and there already is work for {rows}.",
            _ => $"Work that no listed import has lies within a day of {rows}, and may be the same work. To take it "
                + $"back, run pipeline imports earlier, and then pipeline imports undo-earlier {request.Source}.",
        };
    }
}
