namespace Pipeline.Operations.Audit;

/// <summary>
/// Appends entries in a transaction, under a lock that every host takes. The lock keeps the hash chain from forking and
/// the ids in commit order.
/// </summary>
sealed class AuditAppender(NpgsqlConnection session, AuditKeys keys, byte[]? previousChain)
{
    /// <summary>A host that hangs while it holds the lock loses its session, because all other hosts wait.</summary>
    const string Lock = """
        SET LOCAL idle_in_transaction_session_timeout = '10s';
        SELECT pg_advisory_xact_lock(hashtextextended('pipeline.audit', 0))
        """;

    const string Insert = """
        INSERT INTO control.audit
            (id, at, kind, made_by, method, path, query, body, status, about, user_hash, key, chain)
        OVERRIDING SYSTEM VALUE VALUES (@id, @at, @kind, @madeBy, @method, @path, @query, @body, @status, @about,
            @userHash, @key, @chain)
        """;

    /// <summary>
    /// Returns no row if nothing has expired. The cutoff is midnight, so a removal is recorded once a day instead of
    /// with every entry.
    /// </summary>
    const string Cutoff = """
        SELECT until FROM (SELECT date_trunc('day', clock_timestamp(), 'UTC') - $1 AS until) AS days
        WHERE (SELECT at FROM control.audit ORDER BY id LIMIT 1) < until
        """;

    /// <summary>The most expired entries that one new entry removes. Later entries remove the rest.</summary>
    const int RemovedMax = 500;

    /// <param name="session">Must be in a READ COMMITTED transaction, which holds the lock until it ends.</param>
    /// <exception cref="AuditKeyMissingException">The log is chained, but this host has no key.</exception>
    public static async Task<AuditAppender> BeginAsync(
        NpgsqlConnection session,
        AuditKeys keys,
        CancellationToken cancellationToken
    )
    {
        await session.Command(Lock).RunAsync(cancellationToken);
        // A separate statement sees what was committed during the wait for the lock.
        var chain = await session
            .Command("SELECT chain FROM control.audit WHERE chain IS NOT NULL ORDER BY id DESC LIMIT 1")
            .FirstOrDefaultAsync<byte[]>(cancellationToken);
        return chain is not null && !keys.IsConfigured
            ? throw new AuditKeyMissingException()
            : new AuditAppender(session, keys, chain);
    }

    /// <returns>The entry's id.</returns>
    public async Task<long> AppendAsync(AuditRow row, CancellationToken cancellationToken)
    {
        var (id, at) = await session
            .Command("SELECT nextval('control.audit_id_seq'), clock_timestamp()")
            .SingleAsync<(long, DateTime)>(cancellationToken);
        row = row with { Id = id, At = at, Key = keys.SigningKeyId };
        if (row.Key is not null)
            row = row with { Chain = previousChain = keys.Chain(previousChain ?? ChainValidator.Seed, row) };
        var values = new
        {
            id,
            at,
            row.Kind,
            row.MadeBy,
            row.Method,
            row.Path,
            row.Query,
            row.Body,
            row.Status,
            row.About,
            row.UserHash,
            row.Key,
            row.Chain,
        };
        await session.NamedCommand(Insert, values).RunAsync(cancellationToken);
        return id;
    }

    /// <summary>
    /// Removes the oldest entries and records where the log now starts. An entry that fails validation stays, with all
    /// later ones, because its time may be what was tampered with.
    /// </summary>
    public async Task RemoveExpiredAsync(TimeSpan retention, CancellationToken cancellationToken)
    {
        if (
            await session.Command(Cutoff, retention).FirstOrDefaultAsync<DateTime?>(cancellationToken) is not { } cutoff
        )
            return;
        var validator = new ChainValidator(keys, await AuditRow.LastRemovalAsync(session, cancellationToken));
        var oldest = await AuditRow.ReadAsync(session, long.MinValue, RemovedMax, cancellationToken);
        if (oldest.TakeWhile(e => e.At < cutoff && validator.Next(e) is null).LastOrDefault() is not { } last)
            return;
        await session.Command("DELETE FROM control.audit WHERE id <= $1", last.Id).RunAsync(cancellationToken);
        if (last.Chain is { } chain)
            await AppendAsync(
                new AuditRow(AuditRow.Removal, "retention", "", "", "")
                {
                    About = last.Id,
                    Body = Convert.ToHexStringLower(chain),
                },
                cancellationToken
            );
    }
}
