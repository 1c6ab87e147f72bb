using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Builds and merges the blocks of the live revision and of replays, in every process that stores events.</summary>
sealed partial class BlockWorker(
    [FromKeyedServices(BlockWorker.SessionsKey)] WorkSessions sessions,
    NpgsqlDataSource database,
    SchemaReady schema,
    LiveLoad liveLoad,
    TimeProvider clock,
    ILogger<BlockWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string SessionsKey = "event-blocks";

    const string Revisions =
        "SELECT revision FROM (SELECT revision, 0 FROM control.live UNION ALL "
        + "SELECT revision, 1 FROM control.replays WHERE state = 'running') AS r (revision, rank) ORDER BY rank";

    /// <summary>A number that changes with the revision's blocks, and whether it has unbuilt events.</summary>
    static string SelectState(string revision) =>
        $"""
            SELECT coalesce(sum(next_offset), 0)::bigint, EXISTS (SELECT FROM {revision}.unbuilt_events)
            FROM {revision}.offsets
            """;

    /// <summary>Each revision's offsets at its last pass, and whether that pass left nothing to merge.</summary>
    readonly Dictionary<string, (long Offsets, bool IsSettled)> _passes = [];

    NpgsqlConnection? _session;
    bool _isBuilding;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(20);

    protected override string FailureMessage =>
        "Building or merging column blocks failed. Queries of events may be slow or incomplete until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        _isBuilding && failures == 0 ? TimeSpan.Zero : base.NextDelay(elapsed, failures);

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await liveLoad.YieldToBacklogAsync(TimeSpan.FromMinutes(2), cancellationToken);
        var wasBuilding = _isBuilding;
        _isBuilding = false;
        try
        {
            foreach (var revision in await database.Command(Revisions).ToListAsync<string>(cancellationToken))
                await RunPassAsync(revision, cancellationToken);
        }
        catch
        {
            await FinishAsync();
            throw;
        }
        if (_isBuilding != wasBuilding)
            LogBuilding(Logger, _isBuilding ? "Started" : "Finished");
    }

    async Task RunPassAsync(string revision, CancellationToken cancellationToken)
    {
        var (offsets, isUnbuilt) = await database
            .Command(SelectState(revision))
            .SingleAsync<(long, bool)>(cancellationToken);
        var last = _passes.GetValueOrDefault(revision);
        if (!isUnbuilt && (offsets == 0 || last == (offsets, true)))
            return;
        _session ??= await sessions.OpenAsync(BackgroundTransaction.SessionSettings, cancellationToken);
        await _session
            .Command("SELECT set_config('search_path', $1, false)", $"{revision}, pg_catalog")
            .RunAsync(cancellationToken);
        // The live revision is built first.
        if (isUnbuilt && !_isBuilding)
        {
            var (backfill, started) = (new BlockBackfill(_session), Clock.GetTimestamp());
            while (!_isBuilding && await backfill.RunStepAsync(cancellationToken))
                _isBuilding = Clock.GetElapsedTime(started) > Interval;
        }
        var isBusy = isUnbuilt || offsets != last.Offsets;
        await new BlockMerger(_session).RunAsync(isBusy, cancellationToken);
        _passes[revision] = (offsets, IsSettled: !isBusy);
        if (!isBusy)
            await FinishAsync();
    }

    protected override async Task FinishAsync()
    {
        await using var session = _session;
        _session = null;
    }

    [LoggerMessage(492, LogLevel.Information, "{State} building the column blocks of events from before the upgrade")]
    static partial void LogBuilding(ILogger log, string state);
}
