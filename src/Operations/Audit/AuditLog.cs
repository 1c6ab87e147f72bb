using System.Data;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Audit;

/// <summary>A change that an operator requested.</summary>
/// <param name="Status">The HTTP status. Null while the request runs, or if the host exited before it finished.</param>
sealed record AuditEntry(
    long Id,
    DateTime At,
    string MadeBy,
    string Method,
    string Path,
    string Query,
    string? Body,
    int? Status
);

sealed record NewAuditEntry(string MadeBy, string Method, string Path, string Query)
{
    /// <summary>
    /// Methods for entries that are not API requests: commands that access the database, and failed logins.
    /// </summary>
    public const string Command = "COMMAND",
        Login = "LOGIN";

    /// <summary>The user that the change concerns, from <see cref="AuditLog.HashUserAsync"/>.</summary>
    public byte[]? UserHash { get; init; }

    /// <summary>Null if <see cref="AuditLog.RecordOutcomeAsync"/> will record it later.</summary>
    public int? Status { get; init; }
}

/// <summary>The append-only table <c>control.audit</c>, which records who changed what.</summary>
sealed class AuditLog(NpgsqlDataSource database, AuditKeys keys)
{
    const string List = $"""
        SELECT e.id, e.at, e.made_by, e.method, e.path, e.query,
            coalesce(o.body, e.body) AS body, coalesce(o.status, e.status) AS status
        FROM control.audit e LEFT JOIN control.audit o ON o.kind = '{AuditRow.Outcome}' AND o.about = e.id
        WHERE e.kind = '{AuditRow.Change}' AND ($1::bigint IS NULL OR e.id < $1)
            AND ($3::bytea IS NULL OR e.user_hash = $3)
        ORDER BY e.id DESC LIMIT $2
        """;

    /// <summary>Older entries are removed when new ones are recorded.</summary>
    internal TimeSpan Retention { get; init; } = TimeSpan.FromDays(400);

    /// <returns>The entry's id.</returns>
    /// <exception cref="AuditKeyMissingException">The log is chained, but this host has no key.</exception>
    public Task<long> RecordAsync(NewAuditEntry entry, CancellationToken cancellationToken) =>
        AppendAsync(ToRow(entry), cancellationToken);

    /// <summary>Records in the session's transaction, so the change and its entry commit together.</summary>
    public async Task RecordAsync(NpgsqlConnection session, NewAuditEntry entry, CancellationToken cancellationToken) =>
        await (await AuditAppender.BeginAsync(session, keys, cancellationToken)).AppendAsync(
            ToRow(entry),
            cancellationToken
        );

    /// <summary>Records one entry for all rejected keys and tokens with the same address and reason.</summary>
    public Task RecordFailedLoginsAsync(
        string address,
        string reason,
        long count,
        CancellationToken cancellationToken
    ) =>
        RecordAsync(
            new NewAuditEntry(address, NewAuditEntry.Login, reason, $"?count={count}") { Status = 401 },
            cancellationToken
        );

    public Task<bool> HasRecentAsync(NewAuditEntry entry, TimeSpan age, CancellationToken cancellationToken) =>
        database
            .Command(
                """
                SELECT EXISTS (SELECT FROM control.audit
                    WHERE at > now() - $1 AND (made_by, method, path, query) = ($2, $3, $4, $5))
                """,
                age,
                entry.MadeBy,
                entry.Method,
                entry.Path,
                entry.Query
            )
            .SingleAsync<bool>(cancellationToken);

    public Task RecordOutcomeAsync(long id, int status, string? body, CancellationToken cancellationToken) =>
        AppendAsync(
            new AuditRow(AuditRow.Outcome, "", "", "", "")
            {
                About = id,
                Status = status,
                Body = body,
            },
            cancellationToken
        );

    /// <summary>The log identifies users by the same hash as tombstones, so it can be searched by user id.</summary>
    public async Task<byte[]> HashUserAsync(string tenant, string userId, CancellationToken cancellationToken)
    {
        var key = await database
            .Command("SELECT key FROM control.tombstone_state")
            .SingleAsync<byte[]>(cancellationToken);
        return Tombstones.Hash(key, tenant, userId);
    }

    /// <summary>Lists changes with their outcomes, newest first.</summary>
    /// <param name="before">Only entries with a lower id.</param>
    /// <param name="userHash">Only entries that concern this user.</param>
    public Task<List<AuditEntry>> ListAsync(
        int limit,
        long? before,
        byte[]? userHash,
        CancellationToken cancellationToken
    ) => database.Command(List, before, limit, userHash).ToListAsync<AuditEntry>(cancellationToken);

    static AuditRow ToRow(NewAuditEntry entry) =>
        new(AuditRow.Change, entry.MadeBy, entry.Method, entry.Path, entry.Query)
        {
            UserHash = entry.UserHash,
            Status = entry.Status,
        };

    async Task<long> AppendAsync(AuditRow row, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(
            IsolationLevel.ReadCommitted,
            cancellationToken
        );
        var appender = await AuditAppender.BeginAsync(session, keys, cancellationToken);
        var id = await appender.AppendAsync(row, cancellationToken);
        if (row.Kind == AuditRow.Change)
            await appender.RemoveExpiredAsync(Retention, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return id;
    }
}
