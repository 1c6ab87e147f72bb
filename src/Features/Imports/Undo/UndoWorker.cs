using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Undo;

/// <summary>
/// Polls for pending undos and runs them. An advisory lock ensures that only one process does so at a time.
/// </summary>
sealed class UndoWorker(
    NpgsqlDataSource database,
    [FromKeyedServices(UndoWorker.Sessions)] WorkSessions sessions,
    DataCatalog catalog,
    SchemaReady schema,
    Failpoints failpoints,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<UndoWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "undo";

    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "The undo worker failed. Undos stay pending until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => failures > 0 ? RetryDelay : Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(UndoneEvents.AnyPending, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // Check on the pool first, because a dedicated session is expensive.
        if (!await database.Command($"SELECT {UndoneEvents.AnyPending}").SingleAsync<bool>(cancellationToken))
            return;
        await using var locked = await sessions.TryLockExclusiveAsync(Sessions, "", cancellationToken);
        if (locked is not null)
            await new UndoRunner(locked, catalog, failpoints.Of<UndoPoint>()).RunAsync(cancellationToken);
    }
}
