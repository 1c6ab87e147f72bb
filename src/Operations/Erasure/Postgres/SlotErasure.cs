using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// Rebuilds the active-time slots around an erased range. Events in the range may have started before it, and later
/// events may reach back into it. A slot doesn't record which event set it, so all affected slots are cleared and
/// rebuilt from the remaining events.
/// </summary>
static class SlotErasure
{
    const string Clear = """
        UPDATE activity SET slots = repeat('0', 270)::bit(270) WHERE tenant = $1 AND user_id = $2 AND bucket >= $3
            AND bucket < $4
        """;

    /// <summary>The bucket of the earliest slot of any erased event. It can be before the range.</summary>
    public static DateTime Begin(ErasureRequest request, UserScan scan, StoredCountingRules rules)
    {
        var from = request.OccurredFrom.ToUnixUs();
        var begin = scan
            .Erased.Select(e => ActivityBuckets.GetBucketStart(rules.GetRules(e).GetStartUs(e.Row)))
            .Append(from)
            .Min();
        return request.From is null ? request.OccurredFrom : UnixTime.FromUs(begin);
    }

    /// <summary>
    /// Clears the slots from <paramref name="begin"/> to the start of the range, and leaves the rest of those buckets
    /// unchanged. Then adds the slots that the user's adjacent events occupy there and in the range.
    /// </summary>
    public static async Task RebuildAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        DateTime begin,
        UserScan scan,
        StoredCountingRules rules,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    )
    {
        if (begin < request.OccurredFrom)
            await session
                .Command(Clear, request.Tenant, request.UserId, begin, request.OccurredFrom)
                .RunAsync(cancellationToken);
        var (beginUs, toUs) = (begin.ToUnixUs(), request.OccurredTo.ToUnixUs());
        foreach (var stored in scan.Adjacent)
            // An event that ended before the cleared slots has none among them. A later event lost only the slots
            // that were in rows before the end of the range.
            if (stored.Row.OccurredAtUs >= beginUs && rules.GetRules(stored).GetStartUs(stored.Row) < toUs)
                buckets.AddSlots(stored.Row, rules.GetRules(stored), toUs);
    }
}
