using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <param name="Morning">When work without a time of day starts, in the table's time zone.</param>
readonly record struct UserDay(string UserId, DateOnly Date, DateTimeOffset Morning);

sealed record RecordedRow(Guid Id, string UserId, DateOnly Date, RowPlace Place);

/// <summary>The time that imports have reserved in <c>imported_rows</c>. User ids are those of the file.</summary>
sealed class TableHistory(NpgsqlDataSource database, Pseudonyms pseudonyms, bool isDryRun)
{
    /// <summary>Blocks other reservations of time in the tenant until the transaction ends.</summary>
    public const string Lock = "SELECT pg_advisory_xact_lock(hashtextextended('pipeline.imported_rows.' || $1, 0))";

    const string SelectReservations = """
        SELECT d.index, r.row_id, r.begins_at, r.pauses, r.ends_at
        FROM unnest($2::int[], $3::text[], $4::date[]) AS d (index, user_id, day)
        JOIN control.imported_rows r ON r.tenant = $1 AND r.user_id = d.user_id AND r.day = d.day AND r.is_reservation
        """;

    const string Insert = """
        INSERT INTO control.imported_rows
            (tenant, received_at, row_id, user_id, day, begins_at, ends_at, is_reservation, pauses)
        SELECT @tenant, @receivedAt, row_id, user_id, day, begins_at, ends_at, true,
            string_to_array(pauses, ',')::timestamptz[]
        FROM unnest(@rowIds::uuid[], @userIds::text[], @days::date[], @beginsAt::timestamptz[], @endsAt::timestamptz[],
            @pauses::text[])
            AS r (row_id, user_id, day, begins_at, ends_at, pauses)
        ON CONFLICT DO NOTHING
        """;

    readonly Tombstones _tombstones = new();

    /// <summary>
    /// Reads the time that is reserved on these days, and records the rows that <paramref name="decide"/> returns. A
    /// lock keeps the tenant's other imports from doing the same meanwhile. It calls <paramref name="decide"/> exactly
    /// once. A dry run records nothing.
    /// </summary>
    public async Task RecordAsync(
        ImportSession session,
        IReadOnlyList<UserDay> days,
        Func<Dictionary<UserDay, StoredDay>, List<RecordedRow>> decide,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        var stored = days.ToDictionary(day => day, _ => new StoredDay());
        List<(UserDay Day, string Id)> users =
        [
            .. days.SelectMany(day => pseudonyms.StoredIds(session.Tenant, day.UserId).Select(id => (day, id))),
        ];
        await StoredMornings.AddAsync(connection, session.Tenant, ToolsOf(session), users, stored, cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        if (!isDryRun)
            await connection.Command(Lock, session.Tenant).RunAsync(cancellationToken);
        var reservations = await connection
            .Command(
                SelectReservations,
                session.Tenant,
                Enumerable.Range(0, users.Count).ToArray(),
                users.Select(u => u.Id).ToArray(),
                users.Select(u => u.Day.Date).ToArray()
            )
            .ToListAsync<(int Index, Guid RowId, DateTime Begin, DateTime[] Pauses, DateTime End)>(cancellationToken);
        foreach (var (index, rowId, begin, pauses, end) in reservations)
        {
            var (day, place) = (stored[users[index].Day], RowPlace.Of(begin, pauses, end));
            if (session.Upload?.IsFreed(rowId) == true)
                day.Release(place.Parts);
            else
                day.Take((day.Rows[rowId] = place).Parts);
        }
        var rows = decide(stored);
        if (!isDryRun && rows.Count > 0)
            await InsertAsync(connection, session, rows, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    /// <summary>Inserts the rows, except those of people who were erased while the import was running.</summary>
    async Task InsertAsync(
        NpgsqlConnection connection,
        ImportSession session,
        List<RecordedRow> rows,
        CancellationToken cancellationToken
    )
    {
        var version = await connection.Command(Tombstones.ReadVersion).SingleAsync<long>(cancellationToken);
        await _tombstones.RefreshAsync(connection, version, cancellationToken);
        static long Us(DateTimeOffset time) => time.ToUnixTimeMilliseconds() * 1000;
        rows =
        [
            .. rows.Select(r =>
                    r with
                    {
                        UserId = session.Upload?.StoredId(r.UserId)
                            ?? pseudonyms.Pseudonymize(session.Tenant, r.UserId),
                    }
                )
                .Where(r => !_tombstones.Covers(session.Tenant, r.UserId, Us(session.ReceivedAt), Us(r.Place.End))),
        ];
        await connection
            .NamedCommand(
                Insert,
                new
                {
                    session.Tenant,
                    receivedAt = session.ReceivedAt.UtcDateTime,
                    rowIds = rows.Select(r => r.Id).ToArray(),
                    userIds = rows.Select(r => r.UserId).ToArray(),
                    days = rows.Select(r => r.Date).ToArray(),
                    beginsAt = rows.Select(r => r.Place.Begin.UtcDateTime).ToArray(),
                    endsAt = rows.Select(r => r.Place.End.UtcDateTime).ToArray(),
                    pauses = rows.Select(r => string.Join(',', r.Place.Pauses.Select(time => $"{time:o}"))).ToArray(),
                }
            )
            .RunAsync(cancellationToken);
    }

    /// <summary>
    /// The tools whose events come from tables. An imported event's tool is its source name. Tables with other source
    /// names are missed, because their names can't be distinguished from those of real tools.
    /// </summary>
    static string[] ToolsOf(ImportSession session) => [ImporterCatalog.Table.Name, session.Source];
}
