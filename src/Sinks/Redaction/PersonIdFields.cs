namespace Pipeline.Sinks.Redaction;

/// <summary>
/// The fields of a named event that hold a person's id. An erased id is removed from them in <c>named_events</c>, so
/// that no query returns it. The stored event keeps its bytes, except for <see cref="Assignees"/>.
/// </summary>
static class PersonIdFields
{
    public static readonly string[] Names = ["user_id", "userId", "assignee"];

    const string Covered = "tenant = $1 AND received_at <= $2 AND occurred_at >= $3 AND occurred_at < $4";

    const string FieldValue = "coalesce(texts ->> $5, numbers ->> $5)";

    /// <summary>Rows with the same shape must have the same fields.</summary>
    const string Update = $"""
        UPDATE named_events SET numbers = numbers - $5, texts = texts - $5, shape = hashtextextended($5, shape)
        WHERE {Covered} AND {FieldValue} = ANY ($6)
        """;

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
        foreach (var field in Names)
        {
            object[] values = [request.Tenant, request.ReceivedUntil, request.OccurredFrom, request.OccurredTo, field];
            // The ids are stored as they were sent, and percent-encoded if the database isn't UTF-8.
            var spellings = await session
                .Command(
                    $"SELECT DISTINCT {FieldValue} FROM named_events WHERE {Covered} AND {FieldValue} IS NOT NULL",
                    values
                )
                .StreamAsync<string>(cancellationToken)
                .Where(id => IdText.Normal(id) == user || IdText.Normal(Uri.UnescapeDataString(id)) == user)
                .ToArrayAsync(cancellationToken);
            if (spellings.Length > 0)
                await session.Command(Update, [.. values, spellings]).RunAsync(cancellationToken);
        }
    }
}
