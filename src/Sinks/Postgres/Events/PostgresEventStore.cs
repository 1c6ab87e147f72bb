using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>The points in a batch's transaction at which a test can crash or pause the process.</summary>
enum WriteFailpoint
{
    AfterLedger,
    InsideCopy,
    AfterCopy,
    BeforeCommit,
    AfterCommit,
}

/// <summary>
/// The PostgreSQL event store. Its connections must not be pooled, because each session belongs to one partition owner
/// and must not be reused by another.
/// </summary>
sealed class PostgresEventStore(
    NpgsqlDataSource dataSource,
    PartitionOwnership ownership,
    Action<WriteFailpoint>? onFailpoint = null,
    DeadLetterCipher? cipher = null
) : IEventStore
{
    public async Task<IEventSession> OpenAsync(CancellationToken cancellationToken)
    {
        var connection = await dataSource.OpenConnectionAsync(cancellationToken);
        try
        {
            // Planning a statement for each set of arrays would cost more than running it.
            await using var setUp = connection.Command(
                $"{EventStatements.SetUpSession} SET plan_cache_mode = force_generic_plan"
            );
            await setUp.ExecuteNonQueryAsync(cancellationToken);
            return new Session(connection, ownership, cipher ?? DeadLetterCipher.None, onFailpoint);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Turns a missing table or function into a <see cref="FencedException"/>. While the partition was idle, another
    /// revision may have been promoted and the old one dropped. Acquiring the partition again selects the live
    /// revision.
    /// </summary>
    public static async Task FenceIfRevisionDroppedAsync(Task statement)
    {
        try
        {
            await statement;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction)
        {
            throw new FencedException("the revision in which the partition was acquired no longer exists", e);
        }
    }

    sealed class Session(
        NpgsqlConnection connection,
        PartitionOwnership ownership,
        DeadLetterCipher cipher,
        Action<WriteFailpoint>? onFailpoint
    ) : IEventSession
    {
        readonly HashSet<long> _existingWeeks = [];
        readonly SessionState _state = new(cipher);

        public bool IsOpen => connection.State == System.Data.ConnectionState.Open;

        public Task<Fence> AcquireAsync(
            ConsumerPartition partition,
            PartitionExtent extent,
            CancellationToken cancellationToken
        ) => ownership.AcquireAsync(connection, partition, extent, cancellationToken);

        public Task MarkRecordAttemptAsync(Fence fence, long offset, CancellationToken cancellationToken) =>
            FenceIfRevisionDroppedAsync(CrashMarks.MarkRecordAsync(connection, fence, offset, cancellationToken));

        public Task MarkRangeAttemptAsync(
            Fence fence,
            long endOffset,
            int tries,
            CancellationToken cancellationToken
        ) =>
            FenceIfRevisionDroppedAsync(
                CrashMarks.MarkRangeAsync(connection, fence, endOffset, tries, cancellationToken)
            );

        public Task CheckAsync(Fence fence, CancellationToken cancellationToken) =>
            FenceIfRevisionDroppedAsync(PartitionOwnership.CheckAsync(connection, fence, cancellationToken));

        public Task ReleaseAsync(Fence fence, CancellationToken cancellationToken) =>
            PartitionOwnership.ReleaseAsync(connection, fence, cancellationToken);

        /// <summary>Creates each weekly table in its own transaction, so that the lock is held only briefly.</summary>
        public async Task EnsureWeeklyTablesAsync(IEnumerable<long> loggedAtUs, CancellationToken cancellationToken)
        {
            const long weekUs = 7L * 24 * 3600 * 1_000_000;
            foreach (var time in loggedAtUs)
            {
                // 1970-01-01 was a Thursday; weeks start on Monday.
                var week = Math.DivRem(time + (3L * 24 * 3600 * 1_000_000), weekUs, out _);
                if (_existingWeeks.Contains(week))
                    continue;
                await using var command = new NpgsqlCommand("SELECT ensure_week($1)", connection)
                {
                    Parameters = { new() { Value = UnixTime.FromUs(time) } },
                };
                await FenceIfRevisionDroppedAsync(command.ExecuteNonQueryAsync(cancellationToken));
                _existingWeeks.Add(week);
            }
        }

        public async Task<IEventTransaction> BeginAsync(
            IReadOnlyList<PartitionBatch> batches,
            CancellationToken cancellationToken
        ) =>
            new BatchTransaction(
                await connection.BeginTransactionAsync(cancellationToken),
                batches,
                _state,
                onFailpoint
            );

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }
}
