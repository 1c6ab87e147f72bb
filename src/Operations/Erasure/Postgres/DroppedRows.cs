using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// Erasure after retention has dropped rows. Rebuilding the state of an object or task from the remaining rows alone
/// would forget what other people did in dropped weeks, so everything in the stored state that isn't erased is kept. An
/// event that came after an erased first event, and has no row any more, is unknown and no longer counts.
/// </summary>
static class DroppedRows
{
    /// <summary>
    /// An event's time is at most 24 hours after it is received, by clocks that differ slightly. An event this long
    /// after the dropped weeks was therefore logged after them.
    /// </summary>
    static readonly TimeSpan SkewMax = TimeSpan.FromHours(25);

    /// <summary>
    /// Checks whether any revision may have dropped rows of the user in the request's range. Weeks are dropped by log
    /// time but ranges use event time, so an old event that arrived late also counts as possibly dropped.
    /// </summary>
    /// <returns>The earliest start of a range that can be erased, or null if this range can.</returns>
    public static async Task<DateTime?> EarliestErasableAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        const string Revisions = """
            SELECT r.revision, r.rows_from FROM control.retention r JOIN pg_namespace n ON n.nspname = r.revision
            WHERE r.rows_from IS NOT NULL
            """;
        await RemovedWeeks.RecordAsync(session, cancellationToken);
        DateTime? earliest = null;
        foreach (
            var (revision, rowsFrom) in await session
                .Command(Revisions)
                .ToListAsync<(string, DateTime)>(cancellationToken)
        )
        {
            // An event in the range may have started before it. The slots there are rebuilt too, so their rows must
            // exist.
            var select = $"""
                SELECT reach, (SELECT min(bucket) FROM {revision}.activity WHERE tenant = $1 AND user_id = $2
                    AND bucket >= $3 - reach AND bucket < $4)
                FROM (SELECT coalesce(max(duration_max_ms), 0) * interval '1 ms' AS reach
                    FROM {revision}.counting_rules) AS r
                """;
            var (reach, firstBucket) = await session
                .Command(select, request.Tenant, request.UserId, request.OccurredFrom, request.OccurredTo)
                .SingleAsync<(TimeSpan, DateTime?)>(cancellationToken);
            var from = rowsFrom + SkewMax;
            if (firstBucket < from && !(earliest > from + reach))
                earliest = from + reach;
        }
        return earliest;
    }

    /// <param name="rebuilt">Built from the remaining rows. This method completes it.</param>
    /// <param name="known">The stored state.</param>
    /// <param name="present">Built from all rows that exist, including those being erased.</param>
    public static void Keep<TState>(TState rebuilt, TState known, TState present, Func<FirstEvent, bool> isErased)
        where TState : class
    {
        if (rebuilt is ObjectState l && known is ObjectState k && present is ObjectState p)
            Keep(l, k, p, isErased);
        else if (
            rebuilt is TaskSubjectState rebuiltTask
            && known is TaskSubjectState knownTask
            && present is TaskSubjectState presentTask
        )
            Keep(rebuiltTask, knownTask, presentTask, isErased);
        else
            throw new InvalidOperationException($"{typeof(TState)} is not the state of an object or a task.");
    }

    static void Keep(ObjectState rebuilt, ObjectState known, ObjectState present, Func<FirstEvent, bool> isErased)
    {
        rebuilt.Created = First(rebuilt.Created, known.Created, isErased);
        rebuilt.Completed = First(rebuilt.Completed, known.Completed, isErased);
        rebuilt.Deleted = First(rebuilt.Deleted, known.Deleted, isErased);
        rebuilt.Saved = First(rebuilt.Saved, known.Saved, isErased);
        // The author of a change whose row was dropped is unknown. The change only qualifies other people's work, so it
        // isn't kept on its own.
        if (!rebuilt.IsEmpty && known.ChangedUs > (present.ChangedUs ?? long.MinValue))
            rebuilt.ChangedUs = known.ChangedUs;
    }

    static void Keep(
        TaskSubjectState rebuilt,
        TaskSubjectState known,
        TaskSubjectState present,
        Func<FirstEvent, bool> isErased
    )
    {
        var dropped = known.SubmitCount - present.SubmitCount;
        // The first submission is one of the dropped rows, and it is erased.
        if (known.Submitted is { } first && isErased(first) && present.Submitted?.EventId != first.EventId)
            dropped--;
        rebuilt.Submitted = First(rebuilt.Submitted, known.Submitted, isErased);
        rebuilt.Finished = First(rebuilt.Finished, known.Finished, isErased);
        rebuilt.SubmitCount = rebuilt.Submitted is null ? 0 : rebuilt.SubmitCount + Math.Max(dropped, 0);
        if (!rebuilt.IsEmpty && known.ModifiedUs > (present.ModifiedUs ?? long.MinValue))
            rebuilt.ModifiedUs = known.ModifiedUs;
    }

    static FirstEvent? First(FirstEvent? rebuilt, FirstEvent? known, Func<FirstEvent, bool> isErased) =>
        known is null || isErased(known) ? rebuilt : known;
}
