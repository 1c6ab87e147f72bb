using NpgsqlTypes;
using Pipeline.Operations.Instances;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays;

/// <summary>Reads and changes table <c>control.replays</c>.</summary>
sealed class ReplayStore(NpgsqlDataSource database)
{
    const string Columns = """
        name, revision, state, error, logged_from, logged_to, rate_max, duration_max_ms, requested_at, started_at,
        replaced_at, places_from, places_to, topics, is_rolled_back, is_outdated, repair_transform, repair_from,
        repair_to, repair_tenant, repair_checked, repair_changed, repair_version
        """;

    const string Select = $"SELECT {Columns} FROM control.replays";

    /// <summary>Newest first.</summary>
    public Task<List<Replay>> ListAsync(CancellationToken cancellationToken) =>
        ReadAsync(database.Command($"{Select} ORDER BY requested_at DESC, name"), cancellationToken);

    public async Task<Replay?> FindAsync(string name, CancellationToken cancellationToken) =>
        (await ReadAsync(database.Command($"{Select} WHERE name = $1", name), cancellationToken)).SingleOrDefault();

    /// <summary>The replays that processors write to.</summary>
    public Task<List<Replay>> RunningAsync(CancellationToken cancellationToken) =>
        ReadAsync(database.Command($"{Select} WHERE state = 'running' ORDER BY revision"), cancellationToken);

    /// <summary>The running replays that have yet to copy earlier days from the live revision.</summary>
    public Task<List<Replay>> AwaitingEarlierDaysAsync(CancellationToken cancellationToken) =>
        ReadAsync(
            database.Command(
                $"""
                {Select} WHERE state = 'running' AND revision IN (SELECT revision FROM control.earlier_days
                    WHERE taken_at IS NULL) ORDER BY revision
                """
            ),
            cancellationToken
        );

    /// <returns>Null if the name is taken.</returns>
    public async Task<Replay?> RequestAsync(ReplayRequest request, CancellationToken cancellationToken)
    {
        var insert = database.NamedCommand(
            $"""
            INSERT INTO control.replays (name, revision, state, logged_from, logged_to, rate_max, duration_max_ms,
                places_from, places_to, topics, repair_transform, repair_from, repair_to, repair_tenant)
            SELECT coalesce(@name, revision), revision, 'requested', @from, @to, @rateMax, @durationMaxMs, @fromOffsets,
                @toOffsets, @topics, @transform, @repairFrom, @repairTo, @repairTenant
            FROM (SELECT 'rev_' || nextval('control.revision_numbers') AS revision) AS next
            ON CONFLICT DO NOTHING RETURNING {Columns}
            """,
            new
            {
                name = (request.Name, NpgsqlDbType.Text),
                from = (request.From, NpgsqlDbType.TimestampTz),
                to = (request.To, NpgsqlDbType.TimestampTz),
                rateMax = (request.RateMax, NpgsqlDbType.Integer),
                durationMaxMs = ((int?)request.LongestDuration?.TotalMilliseconds, NpgsqlDbType.Integer),
                fromOffsets = (
                    request.FromOffsets?.Select(o => o.ToString()).ToArray(),
                    NpgsqlDbType.Array | NpgsqlDbType.Text
                ),
                toOffsets = (
                    request.ToOffsets?.Select(o => o.ToString()).ToArray(),
                    NpgsqlDbType.Array | NpgsqlDbType.Text
                ),
                topics = (request.Topics?.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text),
                transform = (request.Repair?.Transform, NpgsqlDbType.Text),
                repairFrom = (request.Repair?.From, NpgsqlDbType.TimestampTz),
                repairTo = (request.Repair?.To, NpgsqlDbType.TimestampTz),
                repairTenant = (request.Repair?.Tenant, NpgsqlDbType.Text),
            }
        );
        return (await ReadAsync(insert, cancellationToken)).SingleOrDefault();
    }

    public Task ClearTopicsAsync(Replay replay, CancellationToken cancellationToken) =>
        database
            .Command("UPDATE control.replays SET topics = NULL WHERE revision = $1", replay.Revision)
            .RunAsync(cancellationToken);

    /// <param name="error">What last stopped the replay; null if it is running.</param>
    public Task SetErrorAsync(string revision, string? error, CancellationToken cancellationToken) =>
        database
            .Command(
                "UPDATE control.replays SET error = $2 WHERE revision = $1 AND error IS DISTINCT FROM $2",
                revision,
                error
            )
            .RunAsync(cancellationToken);

    public async Task<ReplayProgress> ProgressAsync(Replay replay, CancellationToken cancellationToken)
    {
        const string Progress = $$"""
            SELECT (SELECT coalesce(sum(next_offset - first_offset), 0)::bigint FROM {0}.offsets) AS processed,
                coalesce(sum(lag), 0)::bigint + {{EarlierDays.PendingCount}} AS remaining,
                coalesce(max(lag), 0) <= $3 AND {{EarlierDays.PendingCount}} = 0 AS is_near_live
            FROM pipeline.offsets o LEFT JOIN {0}.offsets m USING (consumer, topic_id, partition)
                LEFT JOIN control.replay_logs r ON r.revision = $1 AND r.topic_id = o.topic_id
                    AND r.partition = o.partition,
                greatest(0, coalesce(r.ends_at, o.next_offset) - coalesce(m.next_offset, r.starts_at, o.first_offset)) AS lag
            WHERE NOT $2 OR r.ends_at IS NOT NULL
            """;
        return replay.State is ReplayState.Running or ReplayState.Live
            ? await database
                .Command(Progress.In(replay.Revision), replay.Revision, replay.IsPartial, ReplayHold.LagMax)
                .SingleAsync<ReplayProgress>(cancellationToken)
            : new ReplayProgress(0, 0, false);
    }

    /// <returns>The limit that the revision counts by. Without a revision, it is the requested one or null.</returns>
    public async Task<TimeSpan?> LongestDurationAsync(Replay replay, CancellationToken cancellationToken)
    {
        const string Limit =
            "SELECT coalesce((SELECT duration_max_ms FROM {0}.own_counting), duration_max_ms) FROM control.counting";
        return replay.State is ReplayState.Running or ReplayState.Live
            ? TimeSpan.FromMilliseconds(
                await database.Command(Limit.In(replay.Revision)).SingleAsync<int>(cancellationToken)
            )
            : replay.LongestDuration;
    }

    /// <inheritdoc cref="RevisionSql.RowsFrom"/>
    public Task<DateTime?> RowsFromAsync(CancellationToken cancellationToken) =>
        database.Command(RevisionSql.RowsFrom).FirstOrDefaultAsync<DateTime?>(cancellationToken);

    /// <returns>Why a repair has waited for some time without being started, or null.</returns>
    public async Task<string?> WhyRepairWaitsAsync(Replay replay, CancellationToken cancellationToken) =>
        replay is { State: ReplayState.Requested, Repair: { Version: null, Checked: 0 } }
        && TimeProvider.System.GetUtcNow().UtcDateTime - replay.RequestedAt > 2 * InstanceStore.HeartbeatInterval
        && !(await new InstanceStore(database).ListAsync(cancellationToken)).Exists(i =>
            i.IsLive && i.Heartbeat.Roles.Contains("analysis")
        )
            ? "The repair waits for a processor with the role analysis."
            : null;

    /// <returns>The first day that the replay recomputes, or null if it recomputes all.</returns>
    public Task<DateTime?> RestatedFromAsync(Replay replay, CancellationToken cancellationToken) =>
        database
            .Command("SELECT restated_from FROM control.earlier_days WHERE revision = $1", replay.Revision)
            .FirstOrDefaultAsync<DateTime?>(cancellationToken);

    /// <summary>
    /// Ends the unlimited holds that a crashed process left behind. The caller has the replay worker's lock, so none of
    /// them is in use.
    /// </summary>
    public Task EndHoldsAsync(CancellationToken cancellationToken) =>
        database
            .Command("UPDATE control.replay_logs SET held_at = NULL, held_until = NULL WHERE held_until = 'infinity'")
            .RunAsync(cancellationToken);

    /// <returns>The progress of rewriting InfluxDB's points. Null unless the replay was promoted and is live.</returns>
    public async Task<PointRewriteStatus?> PointsAsync(Replay replay, CancellationToken cancellationToken) =>
        replay.State == ReplayState.Live
            ? await PointRewrites.ReadAsync(database, replay.Revision, cancellationToken)
            : null;

    /// <summary>Fences the replay's writers. A processor then removes it.</summary>
    /// <returns>False for the live revision.</returns>
    public async Task<bool> DiscardAsync(Replay replay, CancellationToken cancellationToken)
    {
        // Locks in the same order as partition owners: the live revision, the replay, its partitions.
        const string Discard = """
            WITH live AS (SELECT revision FROM control.live FOR SHARE) UPDATE control.replays SET state = 'discarding',
                error = NULL WHERE revision = $1 AND revision NOT IN (SELECT revision FROM live)
            """;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await session.Command(Discard, replay.Revision).RunAsync(cancellationToken) == 0)
            return false;
        if (
            await session
                .Command("SELECT to_regclass($1) IS NOT NULL", $"{replay.Revision}.offsets")
                .SingleAsync<bool>(cancellationToken)
        )
            await Migrations.RunAsync(session, RaiseEpochs(replay.Revision), cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return true;
    }

    /// <summary>
    /// Waits for batches in progress and fences the owners of the revision's partitions, without counting them as
    /// crashed.
    /// </summary>
    internal static string RaiseEpochs(string revision) =>
        $"""
            UPDATE {revision}.offsets SET epoch = epoch + 1, owner = NULL, backend_pid = NULL, backend_start = NULL,
                trying = NULL, trying_before = NULL, tries = 0
            WHERE closed_at IS NULL
            """;

    static async Task<List<Replay>> ReadAsync(NpgsqlCommand command, CancellationToken cancellationToken) =>
        (await command.ToListAsync<Row>(cancellationToken)).ConvertAll(row => new Replay(
            row.Name,
            row.Revision,
            row.State,
            row.Error,
            row.LoggedFrom,
            row.LoggedTo,
            row.RateMax,
            row.DurationMaxMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null,
            row.RequestedAt,
            row.StartedAt,
            row.ReplacedAt
        )
        {
            FromOffsets = Offsets(row.PlacesFrom),
            ToOffsets = Offsets(row.PlacesTo),
            Topics = row.Topics,
            IsRolledBack = row.IsRolledBack,
            IsOutdated = row.IsOutdated,
            Repair = row is { RepairTransform: { } transform, RepairFrom: { } from, RepairTo: { } to }
                ? new(transform, from, to, row.RepairTenant, row.RepairChecked, row.RepairChanged, row.RepairVersion)
                : null,
        });

    static IReadOnlyList<TopicOffset>? Offsets(string[]? texts) =>
        texts is not null && TopicOffset.TryParseList(string.Join(',', texts), out var offsets) ? offsets : null;

    sealed record Row(
        string Name,
        string Revision,
        ReplayState State,
        string? Error,
        DateTime? LoggedFrom,
        DateTime? LoggedTo,
        int? RateMax,
        int? DurationMaxMs,
        DateTime RequestedAt,
        DateTime? StartedAt,
        DateTime? ReplacedAt,
        string[]? PlacesFrom,
        string[]? PlacesTo,
        string[]? Topics,
        bool IsRolledBack,
        bool IsOutdated,
        string? RepairTransform,
        DateTime? RepairFrom,
        DateTime? RepairTo,
        string? RepairTenant,
        long RepairChecked,
        long RepairChanged,
        string? RepairVersion
    );
}
