namespace Pipeline.Sinks.Postgres.Queues;

/// <summary>A short transaction of the task follower or the daily rollup.</summary>
static class BackgroundTransaction
{
    /// <summary>A frozen process loses its claims after this timeout.</summary>
    public const string SessionSettings = "SET idle_in_transaction_session_timeout = '5s'; ";

    /// <summary>
    /// Forces index scans whatever the table statistics say. A plan that still needs a full scan then looks so
    /// expensive that PostgreSQL would spend longer on JIT compilation than on running it.
    /// </summary>
    public const string UseIndexes = """
        SET LOCAL jit = off; SET LOCAL enable_seqscan = off; SET LOCAL enable_hashjoin = off;
        SET LOCAL enable_mergejoin = off
        """;

    /// <summary>The lock blocks erasures and undos, which lock this table exclusively, but not batches.</summary>
    const string Begin = $"{UseIndexes}; LOCK TABLE offsets IN ROW EXCLUSIVE MODE";

    /// <summary>
    /// An SQL condition that claims a piece of work in the current revision until the transaction ends. It is false if
    /// another transaction has the claim. Only later statements are sure to see what the previous holder wrote.
    /// </summary>
    /// <param name="workKey">SQL expressions that identify the work, separated by commas.</param>
    public static string TryClaim(string workKey) => $"pg_try_advisory_xact_lock({LockIdSql(workKey)})";

    /// <summary>Like <see cref="TryClaim"/>, but it waits for the other transaction, and is always true.</summary>
    public static string Claim(string workKey) => $"pg_advisory_xact_lock({LockIdSql(workKey)}) IS NOT NULL";

    static string LockIdSql(string workKey) =>
        $"hashtextextended(concat_ws(chr(1), 'pipeline', current_schema(), {workKey}), 0)";

    public static async Task<T> RunAsync<T>(
        NpgsqlConnection session,
        Func<Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(Begin).RunAsync(cancellationToken);
        var result = await work();
        await transaction.CommitAsync(cancellationToken);
        return result;
    }
}
