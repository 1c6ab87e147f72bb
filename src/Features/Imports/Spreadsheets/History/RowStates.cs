using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

enum RowState
{
    New,

    /// <summary>Stored under the current reading. It may still have new events, such as more objects.</summary>
    Stored,

    /// <summary>Stored under an earlier <see cref="TableReading"/>, which differs from the current one.</summary>
    StoredByLegacy,
}

/// <summary>Looks up rows under their current keys and under the keys of earlier readings.</summary>
static class RowStates
{
    /// <summary>
    /// Also points each row's <see cref="ReadRow.Legacy"/> at the earlier reading that is stored, if any.
    /// </summary>
    public static async Task<RowState[]> FindAsync(
        IList<ReadRow> rows,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var history = session.TableHistory;
        var events = await history.FindEventsAsync(
            session,
            [.. rows.SelectMany(r => r.Earlier.Prepend(r)).SelectMany(r => r.ProbeIds(session.Source))],
            cancellationToken
        );
        var recorded = await history.FindRowsAsync(
            session,
            [.. rows.Where(SharesKeyWithLegacy).Select(r => IdOf(r, session))],
            cancellationToken
        );
        bool IsStored(ReadRow reading) => events.Count > 0 && reading.ProbeIds(session.Source).Any(events.Contains);
        var states = new RowState[rows.Count];
        for (var i = 0; i < rows.Count; i++)
        {
            var (row, isOwnStored) = (rows[i], IsStored(rows[i]));
            var kept = row.Earlier.FirstOrDefault(old =>
                IsStored(old) && (old.Key == row.Key ? !recorded.Contains(IdOf(row, session)) : !isOwnStored)
            );
            states[i] =
                kept is not null ? RowState.StoredByLegacy
                : isOwnStored ? RowState.Stored
                : RowState.New;
            if (kept is not null)
                rows[i] = row with { Legacy = kept };
        }
        return states;
    }

    /// <summary>
    /// Whether the row has the same key under an earlier reading, as a row with an id does. Its stored events then
    /// don't show which reading was used. So such a row is recorded in <c>imported_rows</c> when it is imported under
    /// the current reading.
    /// </summary>
    public static bool SharesKeyWithLegacy(ReadRow row) => row.Earlier.Any(old => old.Key == row.Key);

    /// <summary>
    /// The id under which a row is recorded in <c>imported_rows</c>. Release 0.2.0 (<see cref="TableReading.Second"/>)
    /// recorded rows too. If it read this row differently under the same key, the id gets a suffix, so that the two
    /// records can be distinguished.
    /// </summary>
    public static Guid IdOf(ReadRow row, ImportSession session) =>
        EventIdentity.OfSource(
            session.Source,
            row.Earlier.Any(old => old.Key == row.Key)
                ? $"{row.Key}\nreading 3"
                : row.Key
        );
}
