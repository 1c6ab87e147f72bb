using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Imports.Undo;

/// <summary>Removes what another feature stored from imported events, in the transaction that removes them.</summary>
interface IUndoStep : IDataStep
{
    /// <param name="session">A session that has locked the offsets of these revisions.</param>
    /// <param name="revisions">All revisions, with the live one first.</param>
    /// <returns>The ids of the events whose data was removed.</returns>
    Task<HashSet<Guid>> RunAsync(
        NpgsqlConnection session,
        IEnumerable<string> revisions,
        UndoSlice slice,
        CancellationToken cancellationToken
    );
}
