namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// An earlier upload that may be a version of this file, because it covers the same time or has the same totals. It
/// collects the results of the comparison.
/// </summary>
/// <param name="HasSameName">Whether the upload has the same file name, and overlaps this file in time.</param>
/// <param name="SuppliedRow">For a manual entry, the row whose missing hours it supplies.</param>
sealed record NeighborUpload(Guid ImportId, bool HasSameName, int Rows, DateOnly? LastDay, Guid? SuppliedRow)
{
    /// <summary>People rarely work longer than this on each of two projects on the same day.</summary>
    const double HalfDayHoursMax = 6;

    /// <summary>
    /// The number of the upload's rows that the file lacks, except for days that have dropped out of a rolling export.
    /// See <see cref="IsRolling"/>.
    /// </summary>
    public int Lacking { get; set; }

    /// <summary>
    /// The number of lacking rows whose person is in the file and whose day is within the file's range.
    /// </summary>
    public int Covered { get; set; }

    /// <summary>
    /// The number of lacking rows for which the file has the same hours and objects at the same row number, but with a
    /// different person, project or date.
    /// </summary>
    public int Edited { get; set; }

    /// <summary>
    /// The file's new rows that repeat the upload's row with the same number, for a different person, project or month.
    /// </summary>
    public List<(UploadRow Row, bool HasOtherProject)> Moved { get; } = [];

    /// <summary>
    /// Whether the file repeats the whole upload for a different person, project or month, and a coincidence is
    /// unlikely.
    /// </summary>
    public bool IsMoved =>
        Rows > 0
        && Moved.Count == Rows
        && (
            UploadRow.AreDistinctive(Moved.Select(m => m.Row))
            || Moved.Count(m => m.HasOtherProject && m.Row.Hours > HalfDayHoursMax) * 2 > Rows
        );

    /// <summary>
    /// Whether the file starts and ends later than the upload, as a newer export of the last 30 days does. Replacing
    /// the upload would lose its older days.
    /// </summary>
    public bool IsRolling { get; set; }

    /// <summary>
    /// Whether the upload is an earlier version of the file. The same file name isn't enough, because several people
    /// may give their own sheets the same name.
    /// </summary>
    /// <param name="matched">The number of the upload's rows that the file also has, changed or not.</param>
    public bool IsEarlierVersion(int matched, bool hasChanges) =>
        HasSameName
            ? (matched + Covered) * 2 >= Rows
            : (hasChanges && matched * 2 > Rows) || (matched > 0 && (matched + Edited) * 3 > Rows * 2);
}
