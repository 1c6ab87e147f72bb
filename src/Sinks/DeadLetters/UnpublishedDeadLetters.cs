using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.DeadLetters;

/// <param name="Table">The schema-qualified table that holds the dead letter.</param>
sealed record UnpublishedDeadLetter(string Table, ConsumerPartition Source, DeadLetter DeadLetter);

/// <summary>
/// The outbox of dead letters that haven't been published to RabbitMQ. It covers the live revision and <c>control</c>.
/// A session-level advisory lock allows one reader at a time. Rows are marked as published individually, because they
/// aren't committed in order.
/// </summary>
sealed class UnpublishedDeadLetters(
    [FromKeyedServices(UnpublishedDeadLetters.SessionsKey)] WorkSessions sessions,
    DeadLetterCipher? cipher = null
) : IAsyncDisposable
{
    public const string Any = """
        EXISTS (SELECT FROM pipeline.dead_letters WHERE published_at IS NULL)
            OR EXISTS (SELECT FROM control.dead_letters WHERE published_at IS NULL)
        """;

    public const string SessionsKey = "outbox";

    const int MaxCount = 100_000;

    /// <summary>
    /// Makes PostgreSQL close the session of a hung lock holder after 30 seconds. A healthy holder sends a query
    /// at least every 20 seconds.
    /// </summary>
    const string SetUpSession = "SET idle_session_timeout = '30s'; SET random_page_cost = 1.1; ";

    /// <summary>Selects as many rows as fit into the byte limit, and at least one.</summary>
    const string SelectNextSql = $$"""
        SELECT {{DeadLetterRow.Columns}}
        FROM (SELECT *, sum(size) OVER ({{Order}}) AS bytes
            FROM (SELECT *, {{DeadLetterRow.SizeSql}} AS size FROM {0}
                WHERE published_at IS NULL {{Order}} LIMIT $1) due) sized
        WHERE bytes <= $2 OR bytes = size {{Order}}
        """;

    const string Order = """ORDER BY topic_id, partition, "offset", consumer""";

    const string MarkPublishedSql = """
        UPDATE {0} d SET published_at = now() FROM unnest($1, $2, $3, $4) AS p (consumer, topic_id, partition, "offset")
        WHERE (d.consumer, d.topic_id, d.partition, d."offset") = (p.consumer, p.topic_id, p.partition, p."offset")
            AND d.published_at IS NULL
        """;

    NpgsqlConnection? _session;

    /// <summary>Acquires the outbox lock, or confirms that it is still held. Call it before each read.</summary>
    public async Task<bool> TryLockAsync(CancellationToken cancellationToken)
    {
        if (_session is { State: System.Data.ConnectionState.Open })
            return true;
        await CloseAsync();
        return (_session = await sessions.TryLockExclusiveAsync("outbox", SetUpSession, cancellationToken)) is not null;
    }

    /// <summary>Reads the next unpublished dead letters in offset order, from one table at a time.</summary>
    public async Task<IReadOnlyList<UnpublishedDeadLetter>> ReadNextAsync(
        int maxDeadLetters,
        long maxBytes,
        CancellationToken cancellationToken
    )
    {
        foreach (var table in await GetTablesAsync(cancellationToken))
        {
            var command = _session!.Command(ForTable(table, SelectNextSql), maxDeadLetters, maxBytes);
            var deadLetters = await DeadLetterRow
                .StreamAsync(command, cipher, cancellationToken)
                .Select(stored => ToUnpublished(table, stored))
                .ToListAsync(cancellationToken);
            if (deadLetters.Count > 0)
                return deadLetters;
        }
        return [];
    }

    /// <summary>Marks dead letters of one table as published.</summary>
    public Task MarkPublishedAsync(
        IReadOnlyList<UnpublishedDeadLetter> deadLetters,
        CancellationToken cancellationToken
    ) =>
        _session!
            .Command(
                ForTable(deadLetters[0].Table, MarkPublishedSql),
                deadLetters.Select(d => d.Source.Consumer).ToArray(),
                deadLetters.Select(d => d.Source.TopicId).ToArray(),
                deadLetters.Select(d => d.Source.Partition).ToArray(),
                deadLetters.Select(d => d.DeadLetter.Offset).ToArray()
            )
            .RunAsync(cancellationToken);

    /// <summary>Counts unpublished dead letters, up to 100,000 per table.</summary>
    public async Task<long> CountAsync(CancellationToken cancellationToken)
    {
        var count = 0L;
        foreach (var table in await GetTablesAsync(cancellationToken))
            count += await _session!
                .Command($"SELECT count(*) FROM (SELECT FROM {table} WHERE published_at IS NULL LIMIT {MaxCount}) due")
                .SingleAsync<long>(cancellationToken);
        return count;
    }

    /// <summary>Releases the lock by closing the session.</summary>
    public ValueTask DisposeAsync() => CloseAsync();

    public async ValueTask CloseAsync()
    {
        if (_session is { } session)
            await session.DisposeAsync();
        _session = null;
    }

    async Task<string[]> GetTablesAsync(CancellationToken cancellationToken)
    {
        var live = await _session!
            .Command("SELECT revision FROM control.live")
            .FirstOrDefaultAsync<string>(cancellationToken);
        return [$"{live}.dead_letters", "control.dead_letters"];
    }

    static string ForTable(string table, string sql) => sql.Replace("{0}", table, StringComparison.Ordinal);

    /// <exception cref="DecryptionException">
    /// The key is missing. Publishing stops at this dead letter until the key is configured.
    /// </exception>
    static UnpublishedDeadLetter ToUnpublished(string table, StoredDeadLetter stored) =>
        stored.Unreadable is { } error
            ? throw new DecryptionException(error)
            : new(
                table,
                new ConsumerPartition(stored.Consumer, stored.Topic, stored.TopicId, stored.Partition),
                DeadLetterRow.ToDeadLetter(stored)
            );
}
