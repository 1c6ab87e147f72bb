using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Backups;

/// <summary>A feature's part of a restore, if the <c>AfterRestore</c> statement of a table isn't enough.</summary>
interface IRestoreStep : IDataStep
{
    /// <summary>Runs before the restore changes anything.</summary>
    /// <param name="replaced">A session of the database whose data the restore replaces, or null if it replaces none.</param>
    Task<RestorePlan> PlanAsync(
        NpgsqlConnection? replaced,
        PostgresTools tools,
        string file,
        CancellationToken cancellationToken
    );
}

/// <param name="Warnings">Shown as soon as the old data is dropped, because a resumed restore can't inspect it.</param>
/// <param name="CompleteAsync">Runs in the transaction that completes the restore.</param>
sealed record RestorePlan(IEnumerable<string> Warnings, Func<NpgsqlConnection, Task> CompleteAsync);
