using Pipeline.Hosting.Workers;
using Pipeline.Operations.Advisor.Tuning;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>Takes a snapshot in each interval, gives it to the auto-tuner, and stores both results.</summary>
sealed class SnapshotWorker(
    SnapshotTaker taker,
    SnapshotStore store,
    AutoTuner tuner,
    AdvisorOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<SnapshotWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>Snapshots wait in memory while PostgreSQL is unavailable, so that the outage counts in the score.</summary>
    const int UnsavedMax = 60;

    readonly Queue<(long TakenAt, Snapshot Snapshot, TuningStep? Step)> _unsaved = [];

    protected override TimeSpan Interval => options.SnapshotInterval;

    protected override string FailureMessage =>
        $"A performance snapshot could not be stored. The last {UnsavedMax} stay in memory and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        Task.Delay(options.Snapshots ? Interval : Timeout.InfiniteTimeSpan, Clock, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var snapshot = taker.Take();
        _unsaved.Enqueue((Clock.GetTimestamp(), snapshot, tuner.Observe(snapshot)));
        if (_unsaved.Count > UnsavedMax)
            _unsaved.Dequeue();

        // A PostgreSQL that hangs must not delay the next snapshot.
        using var timeout = new CancellationTokenSource(Interval, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await schema.WaitAsync(either.Token);
        for (; _unsaved.TryPeek(out var next); _unsaved.Dequeue())
            await store.SaveAsync(next.Snapshot, next.Step, Clock.GetElapsedTime(next.TakenAt), either.Token);
    }
}
