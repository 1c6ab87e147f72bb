using Pipeline.Features.Imports.Publishing;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>Reads the history of table imports from the ledger, <c>activity</c> and <c>imported_rows</c>.</summary>
sealed class TableHistoryStore(NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    public ITableHistory Open(bool isDryRun) => new PostgresTableHistory(database, pseudonyms, isDryRun);
}

/// <summary>The history for one import.</summary>
sealed class PostgresTableHistory(NpgsqlDataSource database, Pseudonyms pseudonyms, bool isDryRun) : ITableHistory
{
    /// <summary>A numeric user id is looked up with leading zeros up to this length.</summary>
    const int DigitsMax = 12;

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
        SELECT @tenant, @receivedAt, row_id, user_id, day, begins_at, ends_at, is_reservation,
            string_to_array(pauses, ',')::timestamptz[]
        FROM unnest(@rowIds::uuid[], @userIds::text[], @days::date[], @beginsAt::timestamptz[], @endsAt::timestamptz[],
            @isReservation::bool[], @pauses::text[])
            AS r (row_id, user_id, day, begins_at, ends_at, is_reservation, pauses)
        ON CONFLICT DO NOTHING
        """;

    const string SelectSums = """
        WITH people AS MATERIALIZED (
            SELECT p.name, m.user_id, m.project_id FROM unnest(@names::text[], @userIds::text[]) AS p (name, user_id)
            JOIN pipeline.members m ON m.tenant = @tenant AND m.user_id = p.user_id
        )
        SELECT r.number::int - 1, sum(a.events)::bigint, coalesce(sum(a.duration_us), 0)::float8 / 1000, min(a.first_at)
        FROM unnest(@rangeNames::text[], @projectIds::text[], @since::timestamptz[], @until::timestamptz[])
            WITH ORDINALITY AS r (name, project_id, since, until, number)
        JOIN people p ON p.name = r.name AND ltrim(p.project_id, '0') = ltrim(r.project_id, '0')
        CROSS JOIN LATERAL (
            SELECT events, duration_us, first_at FROM pipeline.activity
            WHERE tenant = @tenant AND user_id = p.user_id AND project_id = p.project_id AND bucket >= r.since
                AND bucket < r.until AND tool = ANY (@tools) AND events > 0
            OFFSET 0
        ) a
        GROUP BY 1
        """;

    readonly Tombstones _tombstones = new();
    bool _isUnavailable;

    public Task<HashSet<Guid>> FindEventsAsync(
        ImportSession session,
        Guid[] ids,
        CancellationToken cancellationToken
    ) => TryAsync(session, ids.Length, async () =>
        {
            var stored = await new StoredEventIds(database).FindAsync(session.Tenant, ids, cancellationToken);
            session.Upload?.RemoveFreed(stored);
            return stored;
        });

    public Task<HashSet<Guid>> FindRowsAsync(ImportSession session, Guid[] ids, CancellationToken cancellationToken) =>
        TryAsync<HashSet<Guid>>(session, ids.Length, async () =>
            [
                .. await database
                    .Command(
                        "SELECT row_id FROM control.imported_rows WHERE row_id = ANY ($1) AND tenant = $2",
                        ids,
                        session.Tenant
                    )
                    .ToListAsync<Guid>(cancellationToken),
            ]
        );

    public Task<Dictionary<WorkRange, StoredWork>> SumAsync(
        ImportSession session,
        IReadOnlyList<WorkRange> ranges,
        CancellationToken cancellationToken
    ) => TryAsync(session, ranges.Count, async () =>
        {
            var people = (
                from name in ranges.Select(r => r.UserId).Distinct()
                from spelling in WithAnyLeadingZeros(name)
                from id in pseudonyms.StoredIds(session.Tenant, spelling)
                select (Name: name, Id: id)
            ).ToList();
            var sums = await database
                .NamedCommand(
                    SelectSums,
                    new
                    {
                        session.Tenant,
                        tools = ToolsOf(session),
                        names = people.Select(p => p.Name).ToArray(),
                        userIds = people.Select(p => p.Id).ToArray(),
                        rangeNames = ranges.Select(r => r.UserId).ToArray(),
                        projectIds = ranges.Select(r => r.ProjectId).ToArray(),
                        since = ranges.Select(r => r.From.UtcDateTime).ToArray(),
                        until = ranges.Select(r => r.To.UtcDateTime).ToArray(),
                    }
                )
                .ToListAsync<(int Index, long Events, double Milliseconds, DateTime First)>(cancellationToken);
            return sums.ToDictionary(s => ranges[s.Index], s => new StoredWork(s.Events, s.Milliseconds, s.First));
        });

    public async Task RecordAsync(
        ImportSession session,
        IReadOnlyList<UserDay> days,
        Func<Dictionary<UserDay, StoredDay>, List<RecordedRow>> decide,
        CancellationToken cancellationToken
    )
    {
        List<RecordedRow>? rows = null;
        await TryAsync(session, 1, async () =>
        {
            await using var connection = await database.OpenConnectionAsync(cancellationToken);
            var stored = days.ToDictionary(day => day, _ => new StoredDay());
            List<(UserDay Day, string Id)> users =
            [
                .. days.SelectMany(day => pseudonyms.StoredIds(session.Tenant, day.UserId).Select(id => (day, id))),
            ];
            await StoredMornings.AddAsync(
                connection,
                session.Tenant,
                ToolsOf(session),
                users,
                stored,
                cancellationToken
            );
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
                .ToListAsync<(int Index, Guid RowId, DateTime Begin, DateTime[] Pauses, DateTime End)>(
                    cancellationToken
                );
            foreach (var (index, rowId, begin, pauses, end) in reservations)
            {
                var (day, place) = (stored[users[index].Day], RowPlace.Of(begin, pauses, end));
                if (session.Upload?.IsFreed(rowId) == true)
                    day.Release(place.Parts);
                else
                    day.Take((day.Rows[rowId] = place).Parts);
            }
            rows = decide(stored);
            if (!isDryRun && rows.Count > 0)
                await InsertAsync(connection, session, rows, cancellationToken);
            await transaction.CommitAsync(cancellationToken);
            return rows;
        });
        if (rows is null)
            decide([]);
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
                    isReservation = rows.Select(r => r.IsReservation).ToArray(),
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

    static IEnumerable<string> WithAnyLeadingZeros(string id) =>
        id.All(char.IsAsciiDigit)
            ? Enumerable.Range(1, DigitsMax).Select(n => id.TrimStart('0').PadLeft(n, '0')).Append(id).Distinct()
            : [id];

    /// <summary>After one failure, the rest of the import doesn't wait for PostgreSQL.</summary>
    /// <param name="items">The number of items to look up. If it is 0, the query is skipped.</param>
    async Task<T> TryAsync<T>(ImportSession session, int items, Func<Task<T>> query)
        where T : new()
    {
        try
        {
            return items == 0 || _isUnavailable ? new T() : await query();
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            _isUnavailable = true;
            session.Warn(
                "history_unavailable",
                "PostgreSQL is unavailable, so this file wasn't compared with earlier imports. Hours without a time "
                    + "of day may overlap earlier ones, and rows that an earlier release read differently may count "
                    + "twice. Check the timesheet for these days."
            );
            return new T();
        }
    }
}
