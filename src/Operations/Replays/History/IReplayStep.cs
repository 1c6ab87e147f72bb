using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Replays.History;

/// <summary>A feature's part of copying earlier days into a replay, if a table's replay rule isn't enough.</summary>
interface IReplayStep : IDataStep
{
    /// <summary>The statements to run after the rules of all tables, in the same transaction.</summary>
    IEnumerable<string> AfterCopy(string revision);
}
