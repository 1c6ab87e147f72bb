namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Reads each row as an earlier release did, to find those that it may have stored differently.</summary>
sealed class EarlierReader(TablePlan plan, TableReader reader)
{
    /// <summary>
    /// The content hashes of the rows that this earlier reading drops, but that the current reading accepts.
    /// </summary>
    readonly HashSet<UInt128> _newlyAccepted = [];

    /// <param name="source">The row as it is written.</param>
    /// <param name="current">The same row under the current reading.</param>
    /// <returns>Null if this reading gives the same work or none.</returns>
    public ReadRow? Read(TableRow source, ReadRow current)
    {
        if (source.Number <= plan.Rows.Header || reader.Read(source, current.Zone) is not { Work: { } work } old)
        {
            if (current.Work is { } accepted)
                _newlyAccepted.Add(RowKeys.Digest(accepted.Identity));
            return null;
        }
        // The key of a row without an id includes its number among identical rows. If the earlier reading dropped one
        // of those, the dropped row now gets number 1 and is taken for the stored row. This row must then count as new,
        // although it is the one that was stored, so that the total is right.
        var isSame =
            work == current.Work
            && (old.Key == current.Key || (work.Id is null && _newlyAccepted.Contains(RowKeys.Digest(work.Identity))));
        return isSame ? null : old with { Source = source with { Cells = [] } };
    }
}
