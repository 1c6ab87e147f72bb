using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>Finds out whether anything knew an erased id. See "An unknown id" in the README.</summary>
sealed class KnownUserCheck(
    [FromKeyedServices(ErasureServices.Sessions)] NpgsqlDataSource sessions,
    DataCatalog catalog,
    DeadLetterCipher cipher,
    IConfiguredTopics topics,
    ITopicCatalog kafka
)
{
    /// <summary>An SQL expression for <c>is_user_known</c> when erasure <c>e</c> finishes.</summary>
    public const string AtFinish = """
        EXISTS (SELECT FROM control.erasures o WHERE (o.tenant, o.user_hash) = (e.tenant, e.user_hash) AND (
            o.is_user_known OR EXISTS (SELECT FROM control.erasure_steps s, jsonb_each_text(s.deleted) AS d
                WHERE s.erasure_id = o.erasure_id AND d.value <> '0'
                    AND d.key IN ('events', 'labels', 'dead_letters', 'assignees', 'points'))))
        """;

    /// <summary>An SQL expression for the receipt of a row of <c>control.erasures</c>.</summary>
    public const string ForReceipt = """
        CASE WHEN is_user_known OR backlog_ends IS NOT NULL AND NOT EXISTS (
            SELECT FROM jsonb_to_recordset(backlog_ends) AS b (topic text, partition int, end_offset bigint)
            WHERE NOT EXISTS (SELECT FROM pipeline.offsets o WHERE (o.topic, o.partition) = (b.topic, b.partition)
                AND o.closed_at IS NULL AND o.next_offset >= b.end_offset)) THEN is_user_known END
        """;

    /// <summary>Call it before anything is deleted.</summary>
    public async Task RunAsync(ErasureRequest request, CancellationToken cancellationToken)
    {
        await using var session = await sessions.OpenConnectionAsync(cancellationToken);
        var live = await RevisionSql.LiveAsync(session, cancellationToken);
        var isStored = await new StoredUsers(session, catalog, live, cipher)
            .StreamAsync(request.Tenant, withOtherTexts: false, cancellationToken)
            .AnyAsync(id => IdText.Normal(id) == request.UserId, cancellationToken);
        const string Update = """
            UPDATE control.erasures SET is_user_known = is_user_known OR nullif($2, false),
                backlog_ends = coalesce(nullif($3, '')::jsonb, backlog_ends) WHERE erasure_id = $1
            """;
        var ends = isStored ? "" : await ReadEndsAsync(session, cancellationToken);
        await session.Command(Update, request.Id, isStored, ends).RunAsync(cancellationToken);
    }

    /// <returns>Empty if Kafka is unavailable, because the erasure doesn't wait for it.</returns>
    async Task<string> ReadEndsAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        // Other processors may be configured with other topics.
        var stored = session.Command("SELECT DISTINCT topic FROM pipeline.offsets WHERE closed_at IS NULL");
        List<object> ends = [];
        try
        {
            foreach (var topic in topics.EventTopics.Union(await stored.ToListAsync<string>(cancellationToken)))
            foreach (var partition in Enumerable.Range(0, await kafka.CountPartitionsAsync(topic)))
                if (await kafka.ReadExtentAsync(topic, partition) is var extent && extent.End > extent.Start)
                    ends.Add(
                        new
                        {
                            topic,
                            partition,
                            end_offset = extent.End,
                        }
                    );
            return JsonSerializer.Serialize(ends);
        }
        catch (Exception e) when (e is TopicUnavailableException or DependencyUnavailableException)
        {
            return "";
        }
    }
}
