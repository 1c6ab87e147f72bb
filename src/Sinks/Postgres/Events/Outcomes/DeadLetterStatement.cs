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
    const string Sql = """
        {3}INSERT INTO {0} (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message, fingerprint, key, value,
            header_names, header_values, logged_at, failed_first, failed_last, attempts, algorithm, algorithm_version, headers_trusted, sealed_by, event_ids{1})
        SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, coalesce($17, now()), coalesce($18, now()), $19, $20, $21, $22, $23, $24{2}
        ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// Records a failed redrive as another attempt of the original dead letter. The original keeps its reason and
    /// bytes, because the redriven record may have been patched.
    /// </summary>
    const string Again = $$"""
        WITH again AS (
            UPDATE {0} d SET attempts = d.attempts + 1, failed_last = coalesce($18, now()), closed_at = NULL, discarded = false,
                message = CASE WHEN d.reason = $9 THEN $10 ELSE $9 || ': ' || $10 END
            WHERE (d.consumer, d.topic_id, d.partition, d."offset") = ($1, $25, $26, $27) AND {{RedriveStatement.Unsettled}} RETURNING 1
        )

        """;

    const string UnlessAgain = " WHERE NOT EXISTS (SELECT FROM again)";

    static readonly string OfRevision = Text("dead_letters", "", "");
    static readonly string OfControl = Text("control.dead_letters", "", "");
    static readonly string RedrivenOfRevision = Text("dead_letters", "", UnlessAgain, Again);
    static readonly string RedrivenOfControl = Text("control.dead_letters", "", UnlessAgain, Again);

    /// <summary>
    /// Inserts a dead letter that was received from RabbitMQ, and marks it as already published. Does nothing if the
    /// live revision has a dead letter for the same offset.
    /// </summary>
    static readonly string OfReceived = Text(
        "control.dead_letters",
        ", published_at",
        """
        , now() WHERE NOT EXISTS (SELECT FROM pipeline.dead_letters WHERE (consumer, topic_id, partition, "offset") = ($1, $2, $3, $6))
        """
    );

    public static IEnumerable<NpgsqlBatchCommand> Insert(
        ConsumerPartition log,
        IEnumerable<DeadLetter> deadLetters,
        DeadLetterCipher seal,
        bool control = false
    ) =>
        deadLetters.Select(deadLetter =>
            Insert(
                log,
                deadLetter,
                seal,
                deadLetter.Redriven is null ? (control ? OfControl : OfRevision)
                    : control ? RedrivenOfControl
                    : RedrivenOfRevision
            )
        );

    public static NpgsqlBatchCommand InsertReceived(
        ConsumerPartition log,
        DeadLetter deadLetter,
        DeadLetterCipher seal
    ) => Insert(log, deadLetter, seal, OfReceived);

    static NpgsqlBatchCommand Insert(ConsumerPartition log, DeadLetter deadLetter, DeadLetterCipher seal, string sql)
    {
        var place = new DeadLetterPosition(log.Consumer, log.TopicId, log.Partition, deadLetter.Offset);
        var command = SqlCommands.InBatch(
            sql,
            log.Consumer,
            log.TopicId,
            log.Partition,
            log.Topic,
            deadLetter.Tenant,
            deadLetter.Offset,
            deadLetter.Stage,
            deadLetter.Kind,
            deadLetter.Fault.Code,
            Printable(deadLetter.Message ?? deadLetter.Fault.Detail),
            Printable(deadLetter.Fingerprint)
        );
        void Add(object? value, NpgsqlDbType type) =>
            command.Parameters.Add(new NpgsqlParameter { Value = value ?? DBNull.Value, NpgsqlDbType = type });
        Add(seal.Encrypt(place, DeadLetterCipher.KeyPart, deadLetter.Key), NpgsqlDbType.Bytea);
        Add(seal.Encrypt(place, DeadLetterCipher.ValuePart, deadLetter.Value), NpgsqlDbType.Bytea);
        Add(deadLetter.Headers.Select(h => Printable(h.Key)).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Text);
        Add(
            deadLetter.Headers.Select((h, i) => seal.Encrypt(place, DeadLetterCipher.HeaderPart(i), h.Value)).ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.Bytea
        );
        Add(EventStatements.Time(deadLetter.LoggedAtUs), NpgsqlDbType.TimestampTz);
        Add(deadLetter.FailedFirst?.UtcDateTime, NpgsqlDbType.TimestampTz);
        Add(deadLetter.FailedLast?.UtcDateTime, NpgsqlDbType.TimestampTz);
        Add(deadLetter.Attempts, NpgsqlDbType.Integer);
        Add(deadLetter.Algorithm, NpgsqlDbType.Text);
        Add(deadLetter.AlgorithmVersion, NpgsqlDbType.Text);
        Add(deadLetter.HeadersTrusted, NpgsqlDbType.Boolean);
        Add(seal.KeyId, NpgsqlDbType.Text);
        Add(
            seal.KeyId is null || deadLetter.Value is null
                ? null
                : DeadLetterIds.Of(place, deadLetter.Fault.Code, deadLetter.Value, deadLetter.Headers).ToArray(),
            NpgsqlDbType.Array | NpgsqlDbType.Uuid
        );
        if (deadLetter.Redriven is { } redriven)
        {
            Add(redriven.TopicId, NpgsqlDbType.Text);
            Add(redriven.Partition, NpgsqlDbType.Integer);
            Add(redriven.Offset, NpgsqlDbType.Bigint);
        }
        return command;
    }

    static string Text(string table, string columns, string values, string before = "") =>
        Sql.Replace("{3}", before, StringComparison.Ordinal)
            .Replace("{0}", table, StringComparison.Ordinal)
            .Replace("{1}", columns, StringComparison.Ordinal)
            .Replace("{2}", values, StringComparison.Ordinal);

    /// <summary>
    /// Removes U+0000 and replaces unpaired surrogates. PostgreSQL can't store them as text, so they would make the
    /// insert fail. Record and header values don't need this, because they are stored as bytes.
    /// </summary>
    public static string Printable(string text) =>
        System.Text.Encoding.UTF8.GetString(
            System.Text.Encoding.UTF8.GetBytes(text.Replace("\0", "", StringComparison.Ordinal))
        );
}
