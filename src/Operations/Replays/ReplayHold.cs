using System.Data;
using System.Diagnostics;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays;

/// <summary>The replay and the live revision couldn't be brought to the same offsets. Nothing was changed.</summary>
sealed class ReplayBehindException(string message) : Exception(message);

/// <summary>
/// Brings a replay to exactly the offsets of the live revision, so that the two can be compared or swapped. The
/// replay's consumers don't read past the hold. A hold that isn't ended expires.
/// </summary>
sealed class ReplayHold(NpgsqlDataSource database, string revision) : IAsyncDisposable
{
    const string OfReplay = "WHERE revision = $1";

    /// <summary>
    /// The replay keeps running and no longer yields to live events. It isn't paused, because a paused consumer needs
    /// half a second to resume, and live batches would wait for that.
    /// </summary>
    const string Hold = $"""
        UPDATE control.replay_logs SET held_at = NULL, held_until = clock_timestamp() + interval '60 seconds' {OfReplay}
        """;

    const string Pin = """
        UPDATE control.replay_logs r SET held_at = o.next_offset FROM pipeline.offsets o WHERE r.revision = $1
            AND r.topic_id = o.topic_id AND r.partition = o.partition
        """;

    const string Extend = $"UPDATE control.replay_logs SET held_until = 'infinity' {OfReplay}";

    const string End = $"UPDATE control.replay_logs SET held_at = NULL, held_until = NULL {OfReplay}";

    /// <summary>
    /// The replay's lag in each open partition. NULL if it hasn't started a partition that has records.
    /// </summary>
    const string Lags = """
        SELECT o.topic || '[' || o.partition || ']', o.next_offset - coalesce(m.next_offset,
            CASE WHEN o.next_offset = o.first_offset THEN o.next_offset END)
        FROM pipeline.offsets o LEFT JOIN {0}.offsets m USING (consumer, topic_id, partition) WHERE o.closed_at IS NULL
        ORDER BY 1
        """;

    /// <summary>The lag per partition that a replay can make up in a moment.</summary>
    public const int LagMax = 5000;

    /// <summary>About as many records as arrive in a partition while one batch is stored.</summary>
    const int NearLagMax = 250;

    static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(10),
        NearTimeout = TimeSpan.FromSeconds(2),
        CatchUpTimeout = TimeSpan.FromSeconds(3),
        PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns when the replay is ahead in no partition, and as close behind as it can get.</summary>
    /// <exception cref="ReplayBehindException">The replay lags too far, or the live consumers are stalled.</exception>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        // Don't block live batches for a replay that can't catch up in time.
        await WaitAsync(lag => lag <= LagMax, TimeSpan.Zero, cancellationToken);
        await RunAsync(Hold, cancellationToken);
        await WaitAsync(lag => lag >= 0, SettleTimeout, cancellationToken);
        var started = Stopwatch.GetTimestamp();
        while (
            Stopwatch.GetElapsedTime(started) < NearTimeout
            && (await ReadLagsAsync(cancellationToken)).Exists(p => p.Lag > NearLagMax)
        )
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        // The lag may have grown meanwhile.
        await WaitAsync(lag => lag <= LagMax, TimeSpan.Zero, cancellationToken);
    }

    /// <summary>
    /// Returns when both revisions have stored the same offsets. Neither advances until the session's transaction ends.
    /// </summary>
    /// <param name="session">Its lock_timeout limits the wait for batches in progress.</param>
    /// <exception cref="ReplayBehindException">That takes longer than live batches may wait.</exception>
    public async Task CatchUpAsync(NpgsqlConnection session, string live, CancellationToken cancellationToken)
    {
        await Migrations.RunAsync(session, $"LOCK TABLE {live}.offsets IN EXCLUSIVE MODE", cancellationToken);
        await RunAsync(Pin, cancellationToken);
        await WaitAsync(lag => lag <= 0, CatchUpTimeout, cancellationToken);
        // Lock in the same order as partition owners. A batch that was read before the hold may still be in progress.
        await Migrations.RunAsync(
            session,
            $"SELECT FROM control.replays WHERE revision = '{revision}' FOR UPDATE",
            cancellationToken
        );
        await Migrations.RunAsync(session, $"LOCK TABLE {revision}.offsets IN EXCLUSIVE MODE", cancellationToken);
        await WaitAsync(lag => lag == 0, TimeSpan.Zero, cancellationToken);
    }

    /// <summary>
    /// Takes a snapshot in which both revisions are at the same offsets. The live revision continues at once, and the
    /// replay when the hold ends.
    /// </summary>
    /// <returns>The session's transaction, which sees the snapshot.</returns>
    /// <exception cref="ReplayBehindException">The replay doesn't catch up in time.</exception>
    public async Task<NpgsqlTransaction> SnapshotAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        await BeginAsync(cancellationToken);
        await using var other = await database.OpenConnectionAsync(cancellationToken);
        await using var locks = await other.BeginTransactionAsync(cancellationToken);
        await Migrations.RunAsync(other, "SET LOCAL lock_timeout = '2s'", cancellationToken);
        await CatchUpAsync(other, await RevisionSql.LiveAsync(other, cancellationToken), cancellationToken);
        return await BeginSnapshotAsync(session, cancellationToken);
    }

    /// <summary>Begins a transaction whose statements all see what is committed now.</summary>
    public static async Task<NpgsqlTransaction> BeginSnapshotAsync(
        NpgsqlConnection session,
        CancellationToken cancellationToken
    )
    {
        var transaction = await session.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken);
        // The first statement takes the snapshot.
        await Migrations.RunAsync(session, "SELECT", cancellationToken);
        return transaction;
    }

    /// <summary>
    /// Removes the expiry, for long work. The replay waits until this hold or a later one is disposed.
    /// </summary>
    public Task ExtendAsync(CancellationToken cancellationToken) => RunAsync(Extend, cancellationToken);

    async Task WaitAsync(Func<long?, bool> isAcceptable, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        while ((await ReadLagsAsync(cancellationToken)).Find(p => !isAcceptable(p.Lag)) is ({ } partition, var lag))
        {
            if (Stopwatch.GetElapsedTime(started) >= timeout)
                throw new ReplayBehindException(
                    lag switch
                    {
                        null => $"No processor has started to replay {partition}.",
                        < 0 => $"The live revision is behind the replay in {partition}.",
                        _ => $"The replay is {lag} offsets behind in {partition}.",
                    }
                );
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    Task<List<(string? Partition, long? Lag)>> ReadLagsAsync(CancellationToken cancellationToken) =>
        database.Command(Lags.In(revision)).ToListAsync<(string?, long?)>(cancellationToken);

    Task<int> RunAsync(string sql, CancellationToken cancellationToken) =>
        database.Command(sql, revision).RunAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        try
        {
            await RunAsync(End, CancellationToken.None);
        }
        catch (NpgsqlException)
        {
            // PostgreSQL is unavailable. The hold expires by itself.
        }
    }
}
