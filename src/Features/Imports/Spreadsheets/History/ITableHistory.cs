namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// What a table import must know about earlier ones. User ids are those of the file. If the store is unavailable, the
/// methods warn and behave as if nothing were stored.
/// </summary>
interface ITableHistory
{
    /// <returns>Those of the event ids that are stored.</returns>
    Task<HashSet<Guid>> FindEventsAsync(ImportSession session, Guid[] ids, CancellationToken cancellationToken);

    /// <returns>Those of the row ids that <see cref="RecordAsync"/> has recorded.</returns>
    Task<HashSet<Guid>> FindRowsAsync(ImportSession session, Guid[] ids, CancellationToken cancellationToken);

    /// <summary>Sums up the stored events of tables. Leading zeros of user and project ids don't matter.</summary>
    /// <returns>The ranges that have any events.</returns>
    Task<Dictionary<WorkRange, StoredWork>> SumAsync(
        ImportSession session,
        IReadOnlyList<WorkRange> ranges,
        CancellationToken cancellationToken
    );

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

/// <param name="From">The start of a 15-minute bucket.</param>
readonly record struct WorkRange(string UserId, string ProjectId, DateTimeOffset From, DateTimeOffset To);

/// <param name="Milliseconds">The sum of the durations that aren't outliers.</param>
sealed record StoredWork(long Events, double Milliseconds, DateTimeOffset First);

/// <param name="Morning">When work without a time of day starts, in the table's time zone.</param>
readonly record struct UserDay(string UserId, DateOnly Date, DateTimeOffset Morning);

/// <param name="IsReservation">Whether the row has only a date, so that other such rows must avoid its time.</param>
sealed record RecordedRow(Guid Id, string UserId, DateOnly Date, RowPlace Place, bool IsReservation);

/// <summary>The history of an empty database.</summary>
sealed class NoTableHistory : ITableHistory
{
    public Task<HashSet<Guid>> FindEventsAsync(
        ImportSession session,
        Guid[] ids,
        CancellationToken cancellationToken
    ) => Task.FromResult<HashSet<Guid>>([]);

    public Task<HashSet<Guid>> FindRowsAsync(ImportSession session, Guid[] ids, CancellationToken cancellationToken) =>
        Task.FromResult<HashSet<Guid>>([]);

    public Task<Dictionary<WorkRange, StoredWork>> SumAsync(
        ImportSession session,
        IReadOnlyList<WorkRange> ranges,
        CancellationToken cancellationToken
    ) => Task.FromResult<Dictionary<WorkRange, StoredWork>>([]);

    public Task RecordAsync(
        ImportSession session,
        IReadOnlyList<UserDay> days,
        Func<Dictionary<UserDay, StoredDay>, List<RecordedRow>> decide,
        CancellationToken cancellationToken
    ) => Task.FromResult(decide([]));
}
