using NpgsqlTypes;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>
/// Builds the inserts into a <c>dead_letters</c> table. A second insert for the same consumer, partition and offset
/// adds no row.
/// </summary>
static class DeadLetterStatement
{
    static readonly string RevisionSql = InsertSql("dead_letters");
    static readonly string ControlSql = InsertSql("control.dead_letters");
    static readonly string RedrivenRevisionSql = RedrivenSql("dead_letters");
    static readonly string RedrivenControlSql = RedrivenSql("control.dead_letters");

    /// <summary>
    /// Inserts a dead letter that was received from RabbitMQ, and marks it as already published. Does nothing if the
    /// live revision has a dead letter for the same offset.
    /// </summary>
    static readonly string ReceivedSql = InsertSql(
        "control.dead_letters",
        extraColumns: ", published_at",
        extraValues: ", now()",
        where: """
        WHERE NOT EXISTS (SELECT FROM pipeline.dead_letters
            WHERE (consumer, topic_id, partition, "offset") = (@consumer, @topicId, @partition, @offset))
        """
    );

    public static IEnumerable<NpgsqlBatchCommand> Insert(
        ConsumerPartition partition,
        IEnumerable<DeadLetter> deadLetters,
        DeadLetterCipher cipher,
        bool useControlSchema = false
    ) =>
        deadLetters.Select(deadLetter =>
            Insert(
                partition,
                deadLetter,
                cipher,
                deadLetter.RedrivenFrom is null ? (useControlSchema ? ControlSql : RevisionSql)
                    : useControlSchema ? RedrivenControlSql
                    : RedrivenRevisionSql
            )
        );

    public static NpgsqlBatchCommand InsertReceived(
        ConsumerPartition partition,
        DeadLetter deadLetter,
        DeadLetterCipher cipher
    ) => Insert(partition, deadLetter, cipher, ReceivedSql);

    static NpgsqlBatchCommand Insert(
        ConsumerPartition partition,
        DeadLetter deadLetter,
        DeadLetterCipher cipher,
        string sql
    )
    {
        var position = new DeadLetterPosition(
            partition.Consumer,
            partition.TopicId,
            partition.Partition,
            deadLetter.Offset
        );
        var values = new
        {
            partition.Consumer,
            partition.TopicId,
            partition.Partition,
            partition.Topic,
            deadLetter.Tenant,
            deadLetter.Offset,
            deadLetter.Stage,
            deadLetter.Kind,
            reason = deadLetter.Fault.Code,
            message = SanitizeText(deadLetter.Message ?? deadLetter.Fault.Detail),
            fingerprint = SanitizeText(deadLetter.Fingerprint),
            key = (cipher.Encrypt(position, DeadLetterCipher.KeyPart, deadLetter.Key), NpgsqlDbType.Bytea),
            value = (cipher.Encrypt(position, DeadLetterCipher.ValuePart, deadLetter.Value), NpgsqlDbType.Bytea),
            headerNames = (
                deadLetter.Headers.Select(h => SanitizeText(h.Key)).ToArray(),
                NpgsqlDbType.Array | NpgsqlDbType.Text
            ),
            headerValues = (
                deadLetter
                    .Headers.Select((h, i) => cipher.Encrypt(position, DeadLetterCipher.HeaderPart(i), h.Value))
                    .ToArray(),
                NpgsqlDbType.Array | NpgsqlDbType.Bytea
            ),
            loggedAt = (UnixTime.FromUs(deadLetter.LoggedAtUs), NpgsqlDbType.TimestampTz),
            failedFirst = (deadLetter.FailedFirst?.UtcDateTime, NpgsqlDbType.TimestampTz),
            failedLast = (deadLetter.FailedLast?.UtcDateTime, NpgsqlDbType.TimestampTz),
            attempts = (deadLetter.Attempts, NpgsqlDbType.Integer),
            algorithm = (deadLetter.Algorithm, NpgsqlDbType.Text),
            algorithmVersion = (deadLetter.AlgorithmVersion, NpgsqlDbType.Text),
            headersTrusted = (deadLetter.HeadersTrusted, NpgsqlDbType.Boolean),
            sealedBy = (cipher.KeyId, NpgsqlDbType.Text),
            eventIds = (
                cipher.KeyId is null || deadLetter.Value is null
                    ? null
                    : DeadLetterIds
                        .GetCandidateIds(position, deadLetter.Fault.Code, deadLetter.Value, deadLetter.Headers)
                        .ToArray(),
                NpgsqlDbType.Array | NpgsqlDbType.Uuid
            ),
            originalTopicId = (deadLetter.RedrivenFrom?.TopicId, NpgsqlDbType.Text),
            originalPartition = (deadLetter.RedrivenFrom?.Partition, NpgsqlDbType.Integer),
            originalOffset = (deadLetter.RedrivenFrom?.Offset, NpgsqlDbType.Bigint),
        };
        return NamedSqlCommands.BatchCommand(sql, values);
    }

    static string InsertSql(string table, string extraColumns = "", string extraValues = "", string where = "") =>
        $"""
            INSERT INTO {table} (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message,
                fingerprint, key, value, header_names, header_values, logged_at, failed_first, failed_last, attempts,
                algorithm, algorithm_version, headers_trusted, sealed_by, event_ids{extraColumns})
            SELECT @consumer, @topicId, @partition, @topic, @tenant, @offset, @stage, @kind, @reason, @message,
                @fingerprint, @key, @value, @headerNames, @headerValues, @loggedAt,
                coalesce(@failedFirst, now()), coalesce(@failedLast, now()), @attempts,
                @algorithm, @algorithmVersion, @headersTrusted, @sealedBy, @eventIds{extraValues}
            {where}
            ON CONFLICT DO NOTHING
            """;

    /// <summary>
    /// Records a failed redrive as another attempt of the original dead letter. The original keeps its reason and
    /// bytes, because the redriven record may have been patched.
    /// </summary>
    static string RedrivenSql(string table) =>
        $"""
            WITH again AS (
                UPDATE {table} d SET attempts = d.attempts + 1, failed_last = coalesce(@failedLast, now()),
                    closed_at = NULL, discarded = false,
                    message = CASE WHEN d.reason = @reason THEN @message ELSE @reason || ': ' || @message END
                WHERE (d.consumer, d.topic_id, d.partition, d."offset")
                    = (@consumer, @originalTopicId, @originalPartition, @originalOffset)
                    AND {RedriveStatement.IsOpenOrDiscarded} RETURNING 1
            )
            {InsertSql(table, where: "WHERE NOT EXISTS (SELECT FROM again)")}
            """;

    /// <summary>
    /// Removes U+0000 and replaces unpaired surrogates. PostgreSQL can't store them as text, so they would make the
    /// insert fail. Record and header values don't need this, because they are stored as bytes.
    /// </summary>
    public static string SanitizeText(string text) =>
        System.Text.Encoding.UTF8.GetString(
            System.Text.Encoding.UTF8.GetBytes(text.Replace("\0", "", StringComparison.Ordinal))
        );
}
