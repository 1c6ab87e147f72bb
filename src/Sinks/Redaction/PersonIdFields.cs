using Pipeline.Hosting.Privacy;

namespace Pipeline.Sinks.Redaction;

/// <summary>
/// Removes an erased id from the fields of <c>named_events</c> that may hold one, so that no query
/// returns it. The stored event keeps its bytes, except for <see cref="Assignees"/>.
/// </summary>
static class PersonIdFields
{
    const string Covered = "tenant = $1 AND received_at <= $2 AND occurred_at >= $3 AND occurred_at < $4";

    const string Fields = "jsonb_each_text(numbers || texts) AS f";

    /// <summary>A field for user ids or, if <c>$6</c> is true, an <see cref="IsOtherText">other text</see>.</summary>
    const string HoldsId = """
        (split_part(f.key, '.', -1) = ANY ($5)
            OR $6 AND f.key LIKE '%.%' AND jsonb_typeof(texts -> f.key) = 'string' AND f.value !~ '^[0-9]*$')
        """;

    /// <summary>Rows with the same shape must have the same fields.</summary>
    const string Update = $"""
        UPDATE named_events SET (numbers, texts, shape) = (
            SELECT numbers - keys, texts - keys, hashtextextended(keys::text, shape)
            FROM (SELECT array_agg(f.key) FROM {Fields} WHERE {HoldsId} AND f.value = ANY ($7)) AS erased (keys))
        WHERE {Covered} AND EXISTS (SELECT FROM {Fields} WHERE {HoldsId} AND f.value = ANY ($7))
        """;

    /// <summary>Whether <see cref="ErasureRequest.CoversOtherTexts"/> applies to the field.</summary>
    public static bool IsOtherText(string name, JsonTokenType kind, string text) =>
        kind == JsonTokenType.String && name.Contains('.') && text.AsSpan().ContainsAnyExceptInRange('0', '9');

    /// <summary>Selects the values that the request could cover, whichever user it has.</summary>
    /// <remarks>They are stored as they were sent, and percent-encoded if the database isn't UTF-8.</remarks>
    public static NpgsqlCommand SelectValues(NpgsqlConnection session, string table, ErasureRequest request) =>
        session.Command(
            $"SELECT DISTINCT f.value FROM {table}, {Fields} WHERE {Covered} AND {HoldsId} AND f.value IS NOT NULL",
            ParametersOf(request)
        );

    /// <summary>
    /// Scans the session's revision. First wait until all batches that started before the tombstone have committed.
    /// Later batches leave out the id themselves.
    /// </summary>
    public static async Task RemoveAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var user = IdText.Normal(request.UserId);
        var spellings = await SelectValues(session, "named_events", request)
            .StreamAsync<string>(cancellationToken)
            .Where(id => IdText.Normal(id) == user || IdText.Normal(Uri.UnescapeDataString(id)) == user)
            .ToArrayAsync(cancellationToken);
        if (spellings.Length > 0)
            await session.Command(Update, [.. ParametersOf(request), spellings]).RunAsync(cancellationToken);
    }

    static object[] ParametersOf(ErasureRequest r) =>
        [r.Tenant, r.ReceivedUntil, r.OccurredFrom, r.OccurredTo, PersonFields.IdNames, r.CoversOtherTexts];
}
