using NpgsqlTypes;

namespace Pipeline.Operations.Erasure;

/// <summary>The counts, by kind, in an erasure's receipt.</summary>
static class ErasureCounts
{
    /// <summary>An SQL expression that adds counts to those of step <c>s</c>.</summary>
    /// <param name="more">An SQL expression of type jsonb.</param>
    public static string Plus(string more) =>
        $"""
            (SELECT coalesce(jsonb_object_agg(key, n), '{"{}"}') FROM (SELECT key, sum(value::bigint) AS n
                FROM (SELECT * FROM jsonb_each_text(s.deleted) UNION ALL SELECT *
                    FROM jsonb_each_text({more})) AS both_of_them GROUP BY key) AS summed)
            """;

    /// <summary>
    /// Adds to PostgreSQL's part of the receipt. Call it in the deleting transaction, so that a crash can't separate
    /// the two.
    /// </summary>
    public static Task AddAsync(
        NpgsqlConnection session,
        Guid erasureId,
        IReadOnlyDictionary<string, long> deleted,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                $"UPDATE control.erasure_steps s SET deleted = {Plus("$3")} WHERE erasure_id = $1 AND store = $2",
                (erasureId, NpgsqlDbType.Uuid),
                (ErasureRequests.Postgres, NpgsqlDbType.Text),
                (JsonSerializer.Serialize(deleted), NpgsqlDbType.Jsonb)
            )
            .RunAsync(cancellationToken);

    /// <summary>Records how many records of other people still contain the user's id, by kind.</summary>
    public static Task SetKeptAsync(
        NpgsqlConnection session,
        Guid erasureId,
        Dictionary<string, long> kept,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                "UPDATE control.erasure_steps SET kept = $3::jsonb WHERE erasure_id = $1 AND store = $2",
                erasureId,
                ErasureRequests.Postgres,
                JsonSerializer.Serialize(kept.Where(k => k.Value > 0).ToDictionary())
            )
            .RunAsync(cancellationToken);
}
