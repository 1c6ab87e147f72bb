using System.Data;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <param name="More">Whether another batch follows.</param>
/// <param name="Until">See <see cref="DeadLetterCursor"/>.</param>
sealed record DeadLetterBatch(IReadOnlyList<StoredDeadLetter> DeadLetters, bool More, DateTime Until)
{
    /// <param name="done">How many dead letters of this batch were handled, at least one.</param>
    /// <returns>Where to continue, or null if none are left.</returns>
    public DeadLetterCursor? After(int done) =>
        More || done < DeadLetters.Count ? DeadLetterCursor.Of(DeadLetters[done - 1]) with { Until = Until } : null;
}

/// <summary>
/// Reads complete dead letters in bounded batches, oldest first, which keeps the order of their events.
/// </summary>
sealed class DeadLetterBatches(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    const string Order = """ORDER BY failed_first, consumer, topic_id, partition, "offset" """;

    /// <param name="bytesMax">The size limit for the batch's records. A larger record is returned alone.</param>
    /// <param name="after">Where the previous batch ended. Null for the first.</param>
    public async Task<DeadLetterBatch> NextAsync(
        DeadLetterFilter filter,
        int limit,
        long bytesMax,
        DeadLetterCursor? after,
        CancellationToken cancellationToken
    )
    {
        await using var command = database.CreateCommand();
        var where = await UserDeadLetters.BuildConditionsAsync(database, cipher, filter, command, cancellationToken);
        after?.AddTo(where, ">");
        where.Compare("failed_first <=", after?.Until);
        // The extra row shows whether another batch follows.
        command.CommandText = $"""
            SELECT {DeadLetterRow.Columns}, found, now()
            FROM (SELECT *, sum(size) OVER ({Order}) AS bytes, count(*) OVER () AS found
                FROM (SELECT *, {DeadLetterRow.SizeSql} AS size
                    FROM pipeline.dead_letters{where} {Order} LIMIT {where.Bind(limit + 1)}) due) sized
            WHERE bytes <= {where.Bind(bytesMax)} OR bytes = size {Order}
            """;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var (deadLetters, found, now) = (new List<StoredDeadLetter>(), 0L, default(DateTime));
        while (deadLetters.Count < limit && await reader.ReadAsync(cancellationToken))
        {
            deadLetters.Add(DeadLetterRow.Read(reader, cipher));
            (found, now) = (reader.GetInt64("found"), reader.GetDateTime("now"));
        }
        return new DeadLetterBatch(deadLetters, deadLetters.Count < found, after?.Until ?? now);
    }

    /// <summary>Closes open dead letters, in the live revision and in <c>control</c>.</summary>
    /// <returns>Those that were open.</returns>
    public async Task<IReadOnlySet<DeadLetterPosition>> DiscardAsync(
        IReadOnlyCollection<DeadLetterPosition> positions,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        // The row lock keeps another revision from being promoted before the commit.
        var live = await session
            .Command("SELECT revision FROM control.live FOR SHARE")
            .FirstOrDefaultAsync<string>(cancellationToken);
        var discarded = await session
            .Command(
                $"""
                WITH given AS (SELECT * FROM unnest($1, $2, $3, $4) AS g(consumer, topic_id, partition, "offset")),
                    in_revision AS ({Discard(live)}), in_control AS ({Discard("control")})
                SELECT * FROM in_revision UNION ALL SELECT * FROM in_control
                """,
                PendingRedrives.ToColumns(positions)
            )
            .ToListAsync<DeadLetterPosition>(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return discarded.ToHashSet();
    }

    static string Discard(string? schema) =>
        $"""
            UPDATE {schema}.dead_letters d SET closed_at = now(), discarded = true FROM given g
            WHERE (d.consumer, d.topic_id, d.partition, d."offset") = (g.consumer, g.topic_id, g.partition, g."offset")
                AND d.closed_at IS NULL
            RETURNING d.consumer, d.topic_id, d.partition, d."offset"
            """;
}
