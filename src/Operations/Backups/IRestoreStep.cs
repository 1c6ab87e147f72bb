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
    ) => Task.FromResult(new RestorePlan([], _ => Task.CompletedTask));

    /// <summary>
    /// Repeats what the list has and the backup lacks. It runs after the migrations and before the erasures, while no
    /// revision is live, and again if the restore is resumed.
    /// </summary>
    /// <param name="session">Unpooled, and not used afterward. Its search path is the revision.</param>
    Task RepeatAsync(
        NpgsqlConnection session,
        DataCatalog catalog,
        string revision,
        ErasureList list,
        CancellationToken cancellationToken
    ) => Task.CompletedTask;
}

/// <param name="Warnings">Shown as soon as the old data is dropped, because a resumed restore can't inspect it.</param>
/// <param name="CompleteAsync">Runs in the transaction that completes the restore.</param>
sealed record RestorePlan(IEnumerable<string> Warnings, Func<NpgsqlConnection, Task> CompleteAsync);
