using System.Data;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Replays.Reading;

/// <summary>
/// Reads a partition from the live revision instead of Kafka: its records from rows and dead letters, and the outcome
/// of those that have neither.
/// </summary>
sealed class StoredRecords(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    const int CountMax = 5000;

    const long BytesMax = 16 << 20;

    const string OfPartition = "consumer = 'events-postgres' AND topic_id = $1 AND partition = $2";

    const string LogId = $"(SELECT log_id FROM pipeline.offsets WHERE {OfPartition})";

    /// <summary>
    /// Whether the partition's headers were trusted, for old dead letters that didn't record it. Rows have a header
    /// only if they were, and in most partitions the first row shows that.
    /// </summary>
    const string HeadersStored = $"""
        EXISTS (SELECT FROM (SELECT header FROM pipeline.events WHERE log_id = {LogId}
            ORDER BY "offset" LIMIT $5) AS first WHERE header IS NOT NULL)
        """;

    const string Size = "500 + coalesce(octet_length(value), 0)";

    /// <summary>
    /// As many records as fit into the byte limit, and at least one. Sizes are read without the values.
    /// </summary>
    const string Next = $"""
        SELECT "offset", logged_at, received_at, header, attempt_sent_at_ms, key, header_names, header_values, value,
            grown_us, event_id, tenant, headers_trusted, sealed_by
        FROM (SELECT *, {Size} AS size, sum({Size}) OVER (ORDER BY "offset") AS bytes FROM (
            (SELECT "offset", logged_at, received_at, header, attempt_sent_at_ms, NULL::bytea AS key,
                NULL::text[] AS header_names, NULL::bytea[] AS header_values, value, grown_us, event_id, tenant,
                true AS headers_trusted, NULL::text AS sealed_by
            FROM pipeline.events WHERE log_id = {LogId} AND "offset" >= $3 AND "offset" < $4 ORDER BY "offset" LIMIT $5)
            UNION ALL
            (SELECT "offset", logged_at, logged_at, NULL, NULL, key, header_names, header_values, value, NULL, NULL,
                tenant, coalesce(headers_trusted, {HeadersStored}), sealed_by
            FROM pipeline.dead_letters WHERE {OfPartition} AND "offset" >= $3 AND "offset" < $4
            ORDER BY "offset" LIMIT $5)
            ORDER BY 1 LIMIT $5) AS due) AS sized
        WHERE bytes <= $6 OR bytes = size ORDER BY 1
        """;

    const string Unstored = """
        SELECT d."offset" FROM unnest($3::bigint[]) AS d ("offset") JOIN pipeline.offsets o
            ON o.consumer = 'events-postgres' AND o.topic_id = $1 AND o.partition = $2
        WHERE d."offset" < o.next_offset
            AND NOT EXISTS (SELECT FROM pipeline.events e WHERE e.log_id = o.log_id AND e."offset" = d."offset")
            AND NOT EXISTS (SELECT FROM pipeline.dead_letters l WHERE l.consumer = 'events-postgres' AND l.topic_id = $1
                AND l.partition = $2 AND l."offset" = d."offset")
        """;

    const string Partitions = """
        SELECT topic_id, partition, first_offset, next_offset FROM pipeline.offsets WHERE consumer = 'events-postgres'
        """;

    readonly DeadLetterCipher _cipher = cipher ?? DeadLetterCipher.None;

    public RepairedRecords Repairs { get; } = new(database);

    /// <summary>
    /// Ordered by partition, then oldest first. A recreated topic has several topic ids, and each may have had a
    /// different number of partitions.
    /// </summary>
    public Task<List<StoredPartition>> PartitionsAsync(string topic, CancellationToken cancellationToken) =>
        database
            .Command($"{Partitions} AND topic = $1 ORDER BY partition, opened_at, log_id", topic)
            .ToListAsync<StoredPartition>(cancellationToken);

    /// <summary>The latest generation of each partition of the topic with this id in Kafka.</summary>
    public async Task<List<StoredPartition>> PartitionsByIdAsync(string topicId, CancellationToken cancellationToken)
    {
        var select =
            $"{Partitions} AND {PartitionHistory.KafkaIdSql("topic_id")} = $1 ORDER BY partition, closed_at DESC NULLS FIRST";
        var generations = await database.Command(select, topicId).ToListAsync<StoredPartition>(cancellationToken);
        return [.. generations.DistinctBy(stored => stored.Partition)];
    }

    /// <summary>The topics other than these that have stored records, because they were consumed in the past.</summary>
    public Task<List<string>> OtherTopicsAsync(IEnumerable<string> topics, CancellationToken cancellationToken)
    {
        const string Select = """
            SELECT DISTINCT topic FROM pipeline.offsets WHERE consumer = 'events-postgres'
                AND next_offset > first_offset AND topic <> ALL ($1) ORDER BY 1
            """;
        return database.Command(Select, (object)topics.ToArray()).ToListAsync<string>(cancellationToken);
    }

    /// <returns>The first offset before <paramref name="end"/> that was logged at or after the time, or null.</returns>
    public Task<long?> FindOffsetAsync(
        StoredPartition stored,
        DateTime loggedAt,
        long end,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT "offset" FROM pipeline.events WHERE log_id = {LogId}
                AND logged_at >= $3 AND "offset" < $4 ORDER BY "offset" LIMIT 1
            """;
        return database
            .Command(Select, stored.TopicId, stored.Partition, loggedAt, end)
            .FirstOrDefaultAsync<long?>(cancellationToken);
    }

    /// <summary>
    /// Reads the next records of a range, in offset order. An offset without a record was a duplicate, a gap, or an
    /// erased event.
    /// </summary>
    /// <returns>The records and the offset to continue at, which is the end of the range when it is done.</returns>
    /// <exception cref="DecryptionException">A dead letter is encrypted with a key that isn't configured.</exception>
    public async Task<(IReadOnlyList<StoredRecord> Records, long Next)> ReadAsync(
        StoredPartition stored,
        long from,
        long to,
        CancellationToken cancellationToken
    )
    {
        await using var command = database.Command(
            Next,
            stored.TopicId,
            stored.Partition,
            from,
            to,
            CountMax,
            BytesMax
        );
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        var records = new List<StoredRecord>();
        while (await row.ReadAsync(cancellationToken))
            records.Add(ToRecord(stored, row));
        return (records, records.Count > 0 ? records[^1].Offset + 1 : to);
    }

    /// <summary>Uses getters, because <c>header_values</c> can have NULL elements.</summary>
    StoredRecord ToRecord(StoredPartition stored, NpgsqlDataReader row)
    {
        T? Get<T>(string column) => row.IsDBNull(column) ? default : row.GetFieldValue<T>(column);
        var position = new DeadLetterPosition("events-postgres", stored.TopicId, stored.Partition, Get<long>("offset"));
        var keyId = Get<string>("sealed_by");
        var headers = new List<KeyValuePair<string, byte[]?>>();
        if (Get<byte[]>("header") is { } header)
            headers.Add(new(Topics.IngestHeaderName, header));
        if (Get<long?>("attempt_sent_at_ms") is { } sentAtMs)
            headers.Add(new(Topics.AttemptHeaderName, AttemptHeader.Encode(sentAtMs)));
        var values = Get<byte[]?[]>("header_values");
        foreach (var (i, name) in (Get<string[]>("header_names") ?? []).Index())
            headers.Add(new(name, _cipher.Decrypt(keyId, position, DeadLetterCipher.HeaderPart(i), values![i])));
        return new StoredRecord(
            position.Offset,
            Get<DateTime>("logged_at"),
            Get<DateTime>("received_at"),
            Get<Guid?>("event_id"),
            Get<long?>("grown_us"),
            _cipher.Decrypt(keyId, position, DeadLetterCipher.KeyPart, Get<byte[]>("key")),
            headers,
            _cipher.Decrypt(keyId, position, DeadLetterCipher.ValuePart, Get<byte[]>("value"))
        )
        {
            Tenant = Get<string>("tenant"),
            HeadersTrusted = Get<bool>("headers_trusted"),
        };
    }

    /// <summary>
    /// Which of these offsets the live revision has passed without keeping a row or a dead letter: they were erased or
    /// duplicates. An unreadable record doesn't say whose it was, so tombstones can't decide that.
    /// </summary>
    public async Task<HashSet<long>> FindUnstoredAsync(
        ConsumerPartition partition,
        IEnumerable<long> offsets,
        CancellationToken cancellationToken
    ) =>
        [
            .. await database
                .Command(Unstored, partition.TopicId, partition.Partition, offsets.ToArray())
                .ToListAsync<long>(cancellationToken),
        ];

    /// <summary>
    /// Whether retention, which drops the oldest rows first, may have dropped rows of the partition. If its first
    /// record was a duplicate, that looks the same.
    /// </summary>
    /// <param name="rowsFrom">The rows logged before this time were dropped.</param>
    public Task<bool> MayLackRowsAsync(StoredPartition stored, DateTime rowsFrom, CancellationToken cancellationToken)
    {
        const string Select = $"""
            SELECT NOT EXISTS (SELECT FROM pipeline.events WHERE log_id = {LogId} AND "offset" = $3 AND logged_at >= $4)
                AND NOT EXISTS (SELECT FROM pipeline.dead_letters WHERE {OfPartition} AND "offset" = $3
                    AND logged_at >= $4)
            """;
        return database
            .Command(Select, stored.TopicId, stored.Partition, stored.FirstOffset, rowsFrom)
            .SingleAsync<bool>(cancellationToken);
    }

    /// <returns>By offset, how much the event increased its running total, for the rows that record it.</returns>
    public async Task<Dictionary<long, long>> ReadGrowthAsync(
        ConsumerPartition partition,
        IEnumerable<long> offsets,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            SELECT e."offset", e.grown_us FROM unnest($3::bigint[]) AS t ("offset") JOIN pipeline.events e
                ON e."offset" = t."offset" AND e.grown_us IS NOT NULL
                AND e.log_id = {LogId}
            """;
        var select = database.Command(Select, partition.TopicId, partition.Partition, offsets.ToArray());
        return (await select.ToListAsync<(long, long)>(cancellationToken)).ToDictionary();
    }

    /// <inheritdoc cref="RevisionSql.RowsFrom"/>
    public async Task<DateTime?> RowsFromAsync(CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await RemovedWeeks.RecordAsync(session, cancellationToken);
        return await session.Command(RevisionSql.RowsFrom).FirstOrDefaultAsync<DateTime?>(cancellationToken);
    }
}
