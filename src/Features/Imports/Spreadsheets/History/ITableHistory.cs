namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>The time that earlier imports have reserved. User ids are those of the file.</summary>
interface ITableHistory
{
    /// <summary>
    /// Reads the time that is reserved on these days, and records the rows that <paramref name="decide"/> returns. A
    /// lock keeps the tenant's other imports from doing the same meanwhile. It calls <paramref name="decide"/> exactly
    /// once. A dry run records nothing.
    /// </summary>
    Task RecordAsync(
        ImportSession session,
        IReadOnlyList<UserDay> days,
        Func<Dictionary<UserDay, StoredDay>, List<RecordedRow>> decide,
        CancellationToken cancellationToken
    );
}

/// <param name="Morning">When work without a time of day starts, in the table's time zone.</param>
readonly record struct UserDay(string UserId, DateOnly Date, DateTimeOffset Morning);

sealed record RecordedRow(Guid Id, string UserId, DateOnly Date, RowPlace Place);

/// <summary>The history of an empty database.</summary>
sealed class NoTableHistory : ITableHistory
{
    public Task RecordAsync(
        ImportSession session,
        IReadOnlyList<UserDay> days,
        Func<Dictionary<UserDay, StoredDay>, List<RecordedRow>> decide,
        CancellationToken cancellationToken
    ) => Task.FromResult(decide([]));
}
