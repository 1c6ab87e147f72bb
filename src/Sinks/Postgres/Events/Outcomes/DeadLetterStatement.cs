using Npgsql;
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
    const string SqlTemplate = """
        {3}INSERT INTO {0} (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message, fingerprint, key, value,
            header_names, header_values, logged_at, failed_first, failed_last, attempts, algorithm, algorithm_version, headers_trusted, sealed_by, event_ids{1})
        SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, coalesce($17, now()), coalesce($18, now()), $19, $20, $21, $22, $23, $24{2}
        ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// Records a failed redrive as another attempt of the original dead letter. The original keeps its reason and
    /// bytes, because the redriven record may have been patched.
    /// </summary>
    const string UpdateOriginalSql = $$"""
        WITH again AS (
            UPDATE {0} d SET attempts = d.attempts + 1, failed_last = coalesce($18, now()), closed_at = NULL, discarded = false,
                message = CASE WHEN d.reason = $9 THEN $10 ELSE $9 || ': ' || $10 END
            WHERE (d.consumer, d.topic_id, d.partition, d."offset") = ($1, $25, $26, $27) AND {{RedriveStatement.IsOpenOrDiscarded}} RETURNING 1
        )

        """;

    const string UnlessOriginalUpdated = " WHERE NOT EXISTS (SELECT FROM again)";

    static readonly string RevisionSql = BuildSql("dead_letters", "", "");
    static readonly string ControlSql = BuildSql("control.dead_letters", "", "");
    static readonly string RedrivenRevisionSql = BuildSql("dead_letters", "", UnlessOriginalUpdated, UpdateOriginalSql);
    static readonly string RedrivenControlSql = BuildSql(
        "control.dead_letters",
        "",
        UnlessOriginalUpdated,
        UpdateOriginalSql
    );

    /// <summary>
    /// Inserts a dead letter that was received from RabbitMQ, and marks it as already published. Does nothing if the
    /// live revision has a dead letter for the same offset.
    /// </summary>
    static readonly string ReceivedSql = BuildSql(
        "control.dead_letters",
        ", published_at",
        """
        , now() WHERE NOT EXISTS (SELECT FROM pipeline.dead_letters WHERE (consumer, topic_id, partition, "offset") = ($1, $2, $3, $6))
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
        var command = SqlCommands.BatchCommand(
            sql,
            partition.Consumer,
            partition.TopicId,
            partition.Partition,
            partition.Topic,
            deadLetter.Tenant,
            deadLetter.Offset,
            deadLetter.Stage,
            deadLetter.Kind,
            deadLetter.Fault.Code,
            SanitizeText(deadLetter.Message ?? deadLetter.Fault.Detail),
            SanitizeText(deadLetter.Fingerprint)
        );
        void Add(object? value, NpgsqlDbType type) =>
            command.Parameters.Add(new NpgsqlParameter { Value = value ?? DBNull.Value, NpgsqlDbType = type });
        Add(cipher.Encrypt(position, DeadLetterCipher.KeyPart, deadLetter.Key), NpgsqlDbType.Bytea);
        Add(cipher.Encrypt(position, DeadLetterCipher.ValuePart, deadLetter.Value), NpgsqlDbType.Bytea);
        Add(deadLetter.Headers.Select(h => SanitizeText(h.Key)).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text);
        Add(
            deadLetter
                .Headers.Select((h, i) => cipher.Encrypt(position, DeadLetterCipher.HeaderPart(i), h.Value))
                .ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.Bytea
        );
        Add(EventStatements.ToDateTime(deadLetter.LoggedAtUs), NpgsqlDbType.TimestampTz);
        Add(deadLetter.FailedFirst?.UtcDateTime, NpgsqlDbType.TimestampTz);
        Add(deadLetter.FailedLast?.UtcDateTime, NpgsqlDbType.TimestampTz);
        Add(deadLetter.Attempts, NpgsqlDbType.Integer);
        Add(deadLetter.Algorithm, NpgsqlDbType.Text);
        Add(deadLetter.AlgorithmVersion, NpgsqlDbType.Text);
        Add(deadLetter.HeadersTrusted, NpgsqlDbType.Boolean);
        Add(cipher.KeyId, NpgsqlDbType.Text);
        Add(
            cipher.KeyId is null || deadLetter.Value is null
                ? null
                : DeadLetterIds
                    .GetCandidateIds(position, deadLetter.Fault.Code, deadLetter.Value, deadLetter.Headers)
                    .ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.Uuid
        );
        if (deadLetter.RedrivenFrom is { } redriven)
        {
            Add(redriven.TopicId, NpgsqlDbType.Text);
            Add(redriven.Partition, NpgsqlDbType.Integer);
            Add(redriven.Offset, NpgsqlDbType.Bigint);
        }
        return command;
    }

    static string BuildSql(string table, string columns, string values, string prefix = "") =>
        SqlTemplate
            .Replace("{3}", prefix, StringComparison.Ordinal)
            .Replace("{0}", table, StringComparison.Ordinal)
            .Replace("{1}", columns, StringComparison.Ordinal)
            .Replace("{2}", values, StringComparison.Ordinal);

    /// <summary>
    /// Removes U+0000 and replaces unpaired surrogates. PostgreSQL can't store them as text, so they would make the
    /// insert fail. Record and header values don't need this, because they are stored as bytes.
    /// </summary>
    public static string SanitizeText(string text) =>
        System.Text.Encoding.UTF8.GetString(
            System.Text.Encoding.UTF8.GetBytes(text.Replace("\0", "", StringComparison.Ordinal))
        );
}
