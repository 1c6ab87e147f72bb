using NpgsqlTypes;
using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// A streaming standby that serves statistics. A request uses the standby only after it has replayed everything that
/// the primary had committed when the request began. So responses never reflect an erased person, an older schema or a
/// replaced revision, and callers always see their own writes.
/// </summary>
/// <param name="primary">The pool for quick queries.</param>
sealed class ReadReplica(
    NpgsqlDataSource primary,
    [FromKeyedServices(ReadReplica.Key)] NpgsqlDataSource replica,
    TimeProvider clock
)
{
    /// <summary>The key of the replica's pool and readers, and its name in <c>/health</c>.</summary>
    public const string Key = "postgres_replica";

    const string Identity = "(SELECT system_identifier FROM pg_control_system()) || '/' || current_database()";

    /// <summary>Also reads the role, because a tenant's role would see only that tenant's rows in the views.</summary>
    const string ReplicaSql = $"""
        SELECT {Identity} AS identity, pg_is_in_recovery() AS is_standby, pg_last_wal_replay_lsn() AS position,
            session_user::text AS role
        """;

    /// <summary>
    /// Requests a transaction id to force a commit record into the WAL. That reveals a disconnected replica even if the
    /// primary is idle. It also flushes any half-written WAL record, which would keep the replica from catching up.
    /// </summary>
    const string PrimarySql = $"""
        SELECT {Identity} AS identity, pg_current_wal_flush_lsn() AS position, pg_current_xact_id()::text AS heartbeat,
            EXISTS (SELECT FROM control.panel_roles WHERE role = $1::text) AS is_tenant_role
        """;

    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1),
        MaxPollInterval = TimeSpan.FromMilliseconds(50);

    sealed record ReplicaState(string Identity, bool IsStandby, NpgsqlLogSequenceNumber? Position, string Role);

    sealed record PrimaryState(string Identity, NpgsqlLogSequenceNumber Position, string Heartbeat, bool IsTenantRole);

    volatile bool _isUsable;
    string? _unreportedFailure;

    /// <summary>Waits up to a second for the replica. False means that the request must use the primary.</summary>
    public async Task<bool> CatchUpAsync(CancellationToken cancellationToken)
    {
        if (!_isUsable)
            return false;
        var position = await primary
            .Command("SELECT pg_current_wal_flush_lsn()")
            .SingleAsync<NpgsqlLogSequenceNumber>(cancellationToken);
        try
        {
            await WaitForAsync(position, cancellationToken);
            return true;
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            Suspend(e);
            return false;
        }
    }

    /// <summary>
    /// Routes requests to the primary until a probe has reported this failure and a later probe succeeds.
    /// </summary>
    public void Suspend(Exception failure)
    {
        _unreportedFailure = Reason.Of(failure);
        _isUsable = false;
    }

    /// <summary>Checks the replica's health, and throws with the reason if the replica is unusable.</summary>
    public async Task ProbeAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Exchange(ref _unreportedFailure, null) is { } failure)
                throw new InvalidOperationException(failure);
            await CheckAsync(cancellationToken).WaitAsync(cancellationToken);
            _isUsable = true;
        }
        catch
        {
            _isUsable = false;
            // Clear the pool, because the host name may resolve to another server after a failover.
            replica.Clear();
            throw;
        }
    }

    async Task CheckAsync(CancellationToken cancellationToken)
    {
        // Query the replica first, so that a real standby can't appear to be ahead of the primary.
        var standby = await replica.Command(ReplicaSql).SingleAsync<ReplicaState>(cancellationToken);
        if (!standby.IsStandby)
            throw new InvalidOperationException("The server is not a standby. It accepts writes.");
        var primaryState = await ReadPrimaryAsync(standby.Role, cancellationToken);
        if (standby.Identity != primaryState.Identity || standby.Position > primaryState.Position)
            throw new InvalidOperationException("The replica is not a copy of the primary's database.");
        if (primaryState.IsTenantRole)
            throw new InvalidOperationException($"The user {standby.Role} can read only one tenant's rows.");
        await WaitForAsync(primaryState.Position, cancellationToken);
    }

    async Task<PrimaryState> ReadPrimaryAsync(string role, CancellationToken cancellationToken)
    {
        try
        {
            return await primary.Command(PrimarySql, role).SingleAsync<PrimaryState>(cancellationToken);
        }
        catch (NpgsqlException e)
        {
            throw new InvalidOperationException($"The replica can't be compared with the primary: {Reason.Of(e)}", e);
        }
    }

    async Task WaitForAsync(NpgsqlLogSequenceNumber position, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(MaxWait, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var (token, isBehind) = (linked.Token, false);
        try
        {
            // Npgsql takes seconds to cancel a query if the server hangs, so the request doesn't wait for that.
            await PollAsync().WaitAsync(token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException(
                isBehind
                    ? $"The replica is more than {MaxWait.TotalSeconds} s behind the primary."
                    : $"The replica did not respond within {MaxWait.TotalSeconds} s, or all its connections are busy."
            );
        }

        async Task PollAsync()
        {
            const string sql = "SELECT pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= $1";
            var pause = TimeSpan.FromMilliseconds(2);
            while (!await replica.Command(sql, (position, NpgsqlDbType.PgLsn)).SingleAsync<bool>(token))
            {
                isBehind = true;
                await Task.Delay(pause, clock, token);
                pause = pause * 2 < MaxPollInterval ? pause * 2 : MaxPollInterval;
            }
        }
    }
}
