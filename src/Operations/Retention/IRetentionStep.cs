using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Retention;

/// <summary>Runs in each retention pass, after weeks are dropped and before ids are trimmed.</summary>
interface IRetentionStep : IDataStep
{
    Task RunAsync(NpgsqlConnection session, string revision, CancellationToken cancellationToken);
}
