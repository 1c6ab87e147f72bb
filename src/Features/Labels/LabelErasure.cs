using Pipeline.Operations.Erasure;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Labels;

/// <summary>Erases a user's labels from one revision, including those whose events retention has dropped.</summary>
sealed class LabelErasure : IErasureStep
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

    public async Task WithEventsAsync(
        NpgsqlConnection session,
        string revision,
        ErasureRequest request,
        Dictionary<string, long> counts,
        CancellationToken cancellationToken
    )
    {
        var erased = await session.Command(Delete, request.Parameters).SingleAsync<long>(cancellationToken);
        await LabelRecount.RunAsync(session, revision, request.Tenant, [request.UserId], cancellationToken);
        if (erased > 0)
            counts["labels"] = erased;
    }
}
