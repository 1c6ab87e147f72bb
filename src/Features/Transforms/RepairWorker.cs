using Pipeline.Analysis.Python;
using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;

namespace Pipeline.Features.Transforms;

/// <summary>
/// Passes the rows of each requested repair through its transform, and records the changes. The replay starts after that.
/// An advisory lock admits one process.
/// </summary>
sealed class RepairWorker(
    [FromKeyedServices(RepairWorker.Sessions)] WorkSessions sessions,
    NpgsqlDataSource database,
    TransformRunner runner,
    IngestSettings ingest,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<RepairWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "repairs";

    const string AnyRequested = """
        EXISTS (SELECT FROM control.replays WHERE state = 'requested' AND repair_transform IS NOT NULL AND repair_version IS NULL)
        """;

    readonly ReplayStore _replays = new(database);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "Recording a repair failed. It starts again from its first event.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        runner.Ready.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(AnyRequested, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await using var held = await sessions.TryLockExclusiveAsync("repairs", "", cancellationToken);
        if (held is null)
            return;
        foreach (var replay in Enumerable.Reverse(await _replays.ListAsync(cancellationToken)))
            if (replay is { State: ReplayState.Requested, Repair.Version: null })
                await RecordAsync(replay, cancellationToken);
    }

    public async Task RecordAsync(Replay replay, CancellationToken cancellationToken)
    {
        var store = new RepairStore(database, replay);
        try
        {
            var repairer = new EventRepairer((await ingest.ReadAsync(cancellationToken)).Privacy);
            runner.EnsureReady();
            var partitions = await store.BeginAsync(cancellationToken);
            var sharedFiles = runner.SharedFilesVersion;
            var transform = await LoadAsync(replay.Repair!.Transform, cancellationToken);
            await Parallel.ForEachAsync(
                partitions,
                new ParallelOptions { MaxDegreeOfParallelism = 3, CancellationToken = cancellationToken },
                async (partition, token) => await RecordAsync(store, repairer, transform, partition, token)
            );
            // Otherwise the next run starts again, so that all changes come from one version.
            if (sharedFiles == runner.SharedFilesVersion)
                await store.FinishAsync(transform.Digest, cancellationToken);
        }
        catch (ReplayRejectedException e)
        {
            await store.RejectAsync(e.Message, cancellationToken);
        }
        catch (TransformUnavailableException e)
        {
            // A restart of Python or Ingest is over sooner, and must not end a command that waits.
            if (
                Clock.GetUtcNow().UtcDateTime - replay.RequestedAt > TimeSpan.FromSeconds(15)
                && _lastError == e.Message
            )
                await _replays.SetErrorAsync(replay.Revision, e.Message, cancellationToken);
            _lastError = e.Message;
        }
    }

    string? _lastError;

    async Task<TransformFile> LoadAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await runner.ReloadAsync(name, cancellationToken);
        }
        catch (TransformUnavailableException e)
        {
            runner.EnsureReady();
            throw new ReplayRejectedException(e.Message);
        }
    }

    async Task RecordAsync(
        RepairStore store,
        EventRepairer repairer,
        TransformFile transform,
        StoredPartition partition,
        CancellationToken cancellationToken
    )
    {
        for (var from = partition.FirstOffset; from < partition.NextOffset; )
        {
            if (await store.ReadErasureVersionAsync(cancellationToken) is not { } erasures)
            {
                await Task.Delay(Interval, Clock, cancellationToken);
                continue;
            }
            var (rows, next) = await store.ReadAsync(partition, from, cancellationToken);
            var inputs = rows.ConvertAll(row => row.ToInput(transform.TakesMeta));
            var results = (await runner.RunAsync(transform, inputs, cancellationToken)).Results;
            var changes = Compare(repairer, transform, rows, inputs, results);
            if (await store.TryWriteAsync(partition, results.Count, changes, erasures, cancellationToken))
                from = results.Count < rows.Count ? rows[results.Count].Offset : next;
        }
    }

    /// <exception cref="ReplayRejectedException">No erasure covers its message, so that quotes nothing of the event.</exception>
    static List<EventChange> Compare(
        EventRepairer repairer,
        TransformFile transform,
        List<RepairRow> rows,
        List<TransformInput> inputs,
        List<TransformResult> results
    )
    {
        List<EventChange> changes = [];
        foreach (var (i, result) in results.Index())
            if (repairer.Compare(rows[i], inputs[i], result, out var error) is { } change)
                changes.Add(change);
            else if (error is not null)
                throw new ReplayRejectedException(
                    $"{transform.File} failed on the event {rows[i].EventId}: {(result.Error is null ? error.Message : $"{error.Summary}.")} "
                        + $"Nothing was changed. For details, run: pipeline transforms try {Path.GetFileNameWithoutExtension(transform.File)} "
                        + $"--event-id {rows[i].EventId}{(rows[i].Tenant == Topics.DefaultTenant ? "" : $" --tenant {rows[i].Tenant}")}"
                );
        return changes;
    }
}
