using Pipeline.Sinks.Labels;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>Erases a user's labels from one revision, including those whose events retention has dropped.</summary>
static class LabelErasure
{
    /// <summary>The empty digest marks the id as erased, so that an undo skips it.</summary>
    const string Delete = """
        WITH erased AS (
            DELETE FROM labels
            WHERE tenant = $1 AND user_id = $2 AND received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5
            RETURNING event_id),
        marked AS (
            UPDATE event_ledger SET digest = '' WHERE tenant = $1 AND event_id = ANY (ARRAY(TABLE erased))
                AND digest <> '' AND EXISTS (TABLE erased))
        SELECT count(*) FROM erased
        """;

    /// <param name="session">Has the revision as its search path, and has locked its offsets.</param>
    /// <returns>The number of erased labels.</returns>
    public static async Task<long> RunAsync(
        NpgsqlConnection session,
        string revision,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var erased = await session.Command(Delete, request.Parameters).SingleAsync<long>(cancellationToken);
        await LabelMembers.RecountAsync(session, revision, request.Tenant, [request.UserId], cancellationToken);
        return erased;
    }
}
