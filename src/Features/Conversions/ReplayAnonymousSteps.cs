using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Conversions;

/// <summary>Gives a replay that release 0.1.0 started the anonymized work of erased people.</summary>
sealed class ReplayAnonymousSteps : IConversion
{
    public string Name => "anonymous_steps";

    public async Task RunAsync(NpgsqlConnection session, string schema, CancellationToken cancellationToken) =>
        await AnonymousSteps.CopyAsync(
            session,
            schema,
            await RevisionSql.LiveAsync(session, cancellationToken),
            cancellationToken
        );
}
