using Pipeline.Sinks.Envelopes;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// Finds the event ids of dead letters that can be redriven. Retention must keep these ids in the ledger, because a
/// redrive can happen at any time. A dead letter's id is in the ledger if the event was a conflict, or if it failed in
/// a consumer other than events-postgres.
/// </summary>
static class DeadLetterIds
{
    const int PageSize = 10_000;

    const string CreateTable = """
        DROP TABLE IF EXISTS pg_temp.kept_ids;
        CREATE TEMPORARY TABLE kept_ids (event_id uuid, tenant text COLLATE "C", PRIMARY KEY (event_id, tenant))
        """;

    /// <summary>
    /// Fills the temporary table <c>kept_ids</c>. All dead letters are read, because one that is newer than
    /// <paramref name="until"/> may have an older ledger entry.
    /// </summary>
    public static async Task CollectAsync(
        NpgsqlConnection session,
        string revision,
        DateTime until,
        CancellationToken cancellationToken
    )
    {
        await session.Command(CreateTable).RunAsync(cancellationToken);
        foreach (var schema in (string[])[revision, "control"])
        {
            DeadLetterPosition? after = new("", "", 0, 0);
            while (after is not null)
                after = await CollectPageAsync(session, schema, revision, until, after, cancellationToken);
        }
        await session.Command("ANALYZE pg_temp.kept_ids").RunAsync(cancellationToken);
    }

    /// <returns>The position of the page's last dead letter, or null after the last page.</returns>
    static async Task<DeadLetterPosition?> CollectPageAsync(
        NpgsqlConnection session,
        string schema,
        string revision,
        DateTime until,
        DeadLetterPosition after,
        CancellationToken cancellationToken
    )
    {
        var select = $"""
            SELECT consumer, topic_id, partition, "offset", tenant, reason, header_names, header_values,
                value, event_ids
            FROM {schema}.dead_letters
            WHERE (closed_at IS NULL OR discarded) AND value IS NOT NULL
                AND (consumer, topic_id, partition, "offset") > ($1, $2, $3, $4)
            ORDER BY consumer, topic_id, partition, "offset" LIMIT {PageSize}
            """;
        var insert = $"""
            INSERT INTO pg_temp.kept_ids
            SELECT k.event_id, k.tenant FROM unnest($1::uuid[], $2::text[]) AS k (event_id, tenant)
            JOIN {revision}.event_ledger l USING (event_id, tenant) WHERE l.logged_at < $3 ON CONFLICT DO NOTHING
            """;
        var (ids, count) = (new List<(Guid Id, string Tenant)>(), 0);
        var page = session.Command(select, after.Consumer, after.TopicId, after.Partition, after.Offset);
        await foreach (var row in page.StreamAsync<Row>(cancellationToken))
        {
            count++;
            after = new(row.Consumer, row.TopicId, row.Partition, row.Offset);
            // An encrypted record has its ids in a separate column.
            var found = row.EventIds
                ?? GetCandidateIds(
                    after,
                    row.Reason,
                    row.Value,
                    row.HeaderNames.Zip(row.HeaderValues, KeyValuePair.Create)
                );
            ids.AddRange(found.Select(id => (id, row.Tenant)));
        }
        await session
            .Command(insert, ids.Select(i => i.Id).ToArray(), ids.Select(i => i.Tenant).ToArray(), until)
            .RunAsync(cancellationToken);
        return count < PageSize ? null : after;
    }

    sealed record Row(
        string Consumer,
        string TopicId,
        int Partition,
        long Offset,
        string Tenant,
        string Reason,
        string[] HeaderNames,
        byte[]?[] HeaderValues,
        byte[] Value,
        Guid[]? EventIds
    );

    /// <summary>Returns all ids that the dead letter's event may be stored under.</summary>
    internal static IEnumerable<Guid> GetCandidateIds(
        DeadLetterPosition position,
        string reason,
        byte[] value,
        IEnumerable<KeyValuePair<string, byte[]?>> headers
    )
    {
        byte[]? GetHeader(string name) => headers.FirstOrDefault(h => h.Key == name).Value;
        // An event that was redriven and failed again keeps the id of its first record.
        if (RedriveHeader.TryParse(GetHeader(Topics.RedriveHeaderName), out var redriven))
            yield return redriven.DerivedId;
        // A record that failed only in events-influx is safe to parse, because events-postgres has parsed it.
        var effectiveReason = (position.Consumer, reason) is ("events-influx", "processor_failed") ? "" : reason;
        foreach (
            var id in GetCandidateIds(
                effectiveReason,
                value,
                GetHeader(Topics.IngestHeaderName),
                position.TopicId,
                position.Partition,
                position.Offset,
                headers
            )
        )
            yield return id;
    }

    /// <summary>
    /// Returns the event's explicit id if it has one. Otherwise returns both the id derived from its batch and the id
    /// derived from its offset, because only the topic's settings show whether its header was trusted.
    /// </summary>
    internal static IEnumerable<Guid> GetCandidateIds(
        string reason,
        byte[] value,
        byte[]? header,
        string topicId,
        int partition,
        long offset,
        IEnumerable<KeyValuePair<string, byte[]?>>? headers = null
    )
    {
        if (DeadLetterUser.IsUnsafeToParse(reason))
            return [];
        ParsedEvent parsed = default;
        var content = RecordParser.Parse(value, headers ?? [], ref parsed).Event;
        // Read the id even if parsing failed, because the fault is often in another field.
        if (parsed.EventIdToken.Kind == System.Text.Json.JsonTokenType.String)
            return ParseId(parsed.EventIdToken, parsed.Text(content)) is { } eventId ? [eventId] : [];
        var fromOffset = EventIdentity.FromLog(topicId, partition, offset);
        return header is not null && IngestHeader.TryParse(header, out var ingest) && ingest!.BatchId is { } batch
            ?
            [
                fromOffset,
                content == value
                    ? EventIdentity.FromBatch(
                        batch,
                        ingest.Position,
                        value.AsSpan(parsed.Start, Math.Max(0, parsed.Length))
                    )
                    : RedriveHeader.Of(topicId, partition, offset, value, ingest).DerivedId,
            ]
            : [fromOffset];
    }

    /// <summary>Unescapes the id, as the event parser does.</summary>
    static Guid? ParseId(Token id, ReadOnlySpan<byte> value)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return
            JsonStrings.HasOnlyScalarEscapes(id.Raw(value))
            && JsonStrings.TryDecodeKey(id, value, scratch, out var text)
            && Guid.TryParse(System.Text.Encoding.UTF8.GetString(text), out var eventId)
            ? eventId
            : null;
    }
}
