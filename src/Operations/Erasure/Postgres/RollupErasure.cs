using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// Erases from the daily rollups. The caller has locked every partition's offset, which also blocks the rollup.
/// </summary>
static class RollupErasure
{
    const string Delete = """
        DELETE FROM activity_days WHERE tenant = $1 AND user_id = $2 AND day > $3 AND day < $4 RETURNING project_id, day
        """;

    /// <param name="begin">The earliest time that the erasure changed.</param>
    /// <param name="buckets">The buckets that the erasure recomputed.</param>
    public static async Task DeleteAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        DateTime begin,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    )
    {
        var (tenant, userId) = (request.Tenant, request.UserId);
        var deleted = await session
            .Command(Delete, tenant, userId, begin.AddDays(-1), request.OccurredTo)
            .ToListAsync<(string ProjectId, DateTime Day)>(cancellationToken);
        var notedBefore = await session
            .Command("SELECT noted_before FROM days_state")
            .SingleAsync<DateTime>(cancellationToken);
        // If the whole user is erased, only the recomputed buckets remain in those days, and no marker may name the
        // user.
        if (request is { From: null, To: null })
        {
            await session
                .Command("DELETE FROM changed_days WHERE tenant = $1 AND user_id = $2", tenant, userId)
                .RunAsync(cancellationToken);
            deleted.Clear();
        }
        var days = deleted.ConvertAll(d => new PersonDay(new(tenant, userId, d.ProjectId), d.Day));
        foreach (
            var mark in (NpgsqlBatchCommand?[])[ChangedDays.Record(days), ChangedDays.Record(buckets, notedBefore)]
        )
            if (mark is not null)
            {
                await using var batch = new NpgsqlBatch(session) { BatchCommands = { mark } };
                await batch.ExecuteNonQueryAsync(cancellationToken);
            }
    }
}
