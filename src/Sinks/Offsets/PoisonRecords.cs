namespace Pipeline.Sinks.Offsets;

/// <summary>
/// Looks up poison records, which crash any process that reads them. The events-postgres consumer detects these
/// records, and the other consumers skip them.
/// </summary>
sealed class PoisonRecords(NpgsqlDataSource database)
{
    const string SelectSuspected = """
        SELECT tries > 0 OR trying IS NOT NULL OR owner IS NOT NULL AND NOT EXISTS (
            SELECT FROM pg_stat_activity a WHERE a.pid = o.backend_pid AND a.backend_start = o.backend_start)
        FROM pipeline.offsets o WHERE topic_id = $1 AND partition = $2
        """;

    const string SelectNextOffset = "SELECT next_offset FROM pipeline.offsets WHERE topic_id = $1 AND partition = $2";

    const string SelectPoison = """
        SELECT "offset" FROM pipeline.dead_letters
        WHERE topic_id = $1 AND partition = $2 AND "offset" >= $3 AND reason = 'killed_processor'
        """;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Returns whether the partition's owner crashed and nothing has been stored since, which suggests a poison record.
    /// </summary>
    public async Task<bool> IsSuspectedAsync(ConsumerPartition source, CancellationToken cancellationToken) =>
        await QueryAsync<bool>(SelectSuspected, [source.TopicId, source.Partition], cancellationToken) is [true, ..];

    /// <summary>
    /// Waits until events-postgres has passed every offset before <paramref name="end"/>, or has made no progress for
    /// <paramref name="timeout"/>.
    /// </summary>
    public async Task WaitUntilPassedAsync(
        ConsumerPartition source,
        long end,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var (lastOffset, lastProgressAt) = (-1L, clock.GetTimestamp());
        while (clock.GetElapsedTime(lastProgressAt) < timeout)
        {
            var next = (
                await QueryAsync<long>(SelectNextOffset, [source.TopicId, source.Partition], cancellationToken)
            ).FirstOrDefault(-1);
            if (next >= end)
                return;
            if (next != lastOffset)
                (lastOffset, lastProgressAt) = (next, clock.GetTimestamp());
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
    }

    /// <returns>The offsets of the poison records at or after <paramref name="offset"/>.</returns>
    public async Task<IReadOnlySet<long>> ReadAsync(
        ConsumerPartition source,
        long offset,
        CancellationToken cancellationToken
    ) =>
        (
            await QueryAsync<long>(SelectPoison, [source.TopicId, source.Partition, offset], cancellationToken)
        ).ToHashSet();

    /// <summary>Returns no rows if the schema doesn't exist yet.</summary>
    async Task<List<T>> QueryAsync<T>(string sql, object?[] values, CancellationToken cancellationToken)
    {
        try
        {
            return await database.Command(sql, values).ToListAsync<T>(cancellationToken);
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName)
        {
            return [];
        }
    }
}
