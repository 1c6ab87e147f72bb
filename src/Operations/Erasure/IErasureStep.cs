using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>
/// A feature's part of an erasure, if a statement in its table declaration isn't enough. The methods are called in this
/// order. They must be safe to repeat, because an interrupted erasure starts again.
/// </summary>
interface IErasureStep : IDataStep
{
    /// <summary>For the preview: the payable time in [From, To) that hasn't been paid, and would be erased.</summary>
    /// <param name="userIds">The stored ids of one person.</param>
    Task<decimal> CountUnpaidSecondsAsync(
        NpgsqlDataSource database,
        string tenant,
        string[] userIds,
        (DateTime From, DateTime To) range,
        CancellationToken cancellationToken
    ) => Task.FromResult(0m);

    /// <summary>Runs before anything is deleted.</summary>
    Task BeforeEventsAsync(NpgsqlDataSource database, ErasureRequest request, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Runs in each transaction that deletes events from a revision.</summary>
    /// <param name="session">Has the revision as its search path, and has locked its offsets.</param>
    /// <param name="counts">Receives the counts for the receipt.</param>
    Task WithEventsAsync(
        NpgsqlConnection session,
        string revision,
        ErasureRequest request,
        Dictionary<string, long> counts,
        CancellationToken cancellationToken
    ) => Task.CompletedTask;

    /// <summary>Runs after the events are deleted, and before the tables in <c>control</c> are erased.</summary>
    Task AfterEventsAsync(NpgsqlDataSource database, ErasureRequest request, CancellationToken cancellationToken) =>
        Task.CompletedTask;
}
