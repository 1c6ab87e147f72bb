namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Reads each row as an earlier release did, to find those that it may have stored differently.</summary>
sealed class EarlierReader(TablePlan plan, TableReader reader)
{
    /// <summary>The content of the rows that this reading drops, but that count today.</summary>
    readonly HashSet<UInt128> _gained = [];

    /// <param name="source">The row as it is written.</param>
    /// <param name="current">The same row under today's reading.</param>
    /// <returns>Null if this reading gives the same work or none.</returns>
    public ReadRow? Read(TableRow source, ReadRow current)
    {
        if (source.Number <= plan.Rows.Header || reader.Read(source, current.Zone) is not { Work: { } work } old)
        {
            if (current.Work is { } gained)
                _gained.Add(RowKeys.Digest(gained.Identity));
            return null;
        }
        // Identical rows are numbered. If a gained row has taken this one's number, it passes for the stored row, so this
        // one must count in its place.
        var isSame =
            work == current.Work
            && (old.Key == current.Key || (work.Id is null && _gained.Contains(RowKeys.Digest(work.Identity))));
        return isSame ? null : old with { Source = source with { Cells = [] } };
    }
}
