namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>An earlier upload with the file's time or totals, and what the comparison has found about it.</summary>
/// <param name="HasSameName">It has the file's name, and overlaps it in time.</param>
/// <param name="SuppliedRow">For an entry, the row without hours whose hours it supplies.</param>
sealed record NeighborUpload(Guid ImportId, bool HasSameName, int Rows, DateOnly? LastDay, Guid? SuppliedRow)
{
    /// <summary>People rarely work longer than this on each of two projects on the same day.</summary>
    const double HalfDayHoursMax = 6;

    /// <summary>Its rows that the file lacks, except for those that have rolled out.</summary>
    public int Lacking { get; set; }

    /// <summary>Those of the lacking rows whose person and day the file covers.</summary>
    public int Covered { get; set; }

    /// <summary>Those in whose place the file has the same amount of work, under another name, project or date.</summary>
    public int Edited { get; set; }

    /// <summary>The new rows that repeat its rows, in their places, for another person, project or month.</summary>
    public List<(UploadRow Row, bool HasOtherProject)> Moved { get; } = [];

    /// <summary>The file repeats it for another person, project or month, and a coincidence is unlikely.</summary>
    public bool IsMoved =>
        Rows > 0
        && Moved.Count == Rows
        && (
            UploadRow.AreDistinctive(Moved.Select(m => m.Row))
            || Moved.Count(m => m.HasOtherProject && m.Row.Hours > HalfDayHoursMax) * 2 > Rows
        );

    /// <summary>The file starts and ends later, as an export of the last 30 days does. The older days must stay.</summary>
    public bool IsRolling { get; set; }

    /// <summary>A name alone proves nothing, because everyone's own sheet may have the same one.</summary>
    /// <param name="matched">Its rows that the file has, changed or not.</param>
    public bool IsEarlierVersion(int matched, bool hasChanges) =>
        HasSameName
            ? (matched + Covered) * 2 >= Rows
            : (hasChanges && matched * 2 > Rows) || (matched > 0 && (matched + Edited) * 3 > Rows * 2);
}
