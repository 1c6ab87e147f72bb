using System.Net.Sockets;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Thrown when the batch must be discarded and the partition acquired again, for example because the partition has
/// another owner or a commit's outcome is unknown.
/// </summary>
sealed class FencedException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// Thrown when the Kafka partition doesn't match the stored offsets, or has lost records that weren't stored yet. An
/// operator must decide how to continue.
/// </summary>
sealed class PartitionMismatchException(ConsumerPartition partition, string code, string message) : Exception(message)
{
    public ConsumerPartition Partition { get; } = partition;

    /// <summary>
    /// <c>topic_changed</c>, <c>records_expired</c>, <c>ledger_expired</c> or <c>offset_beyond_end</c>.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>For <c>topic_changed</c>, the topic id that the stored offsets belong to.</summary>
    public string? StoredTopicId { get; init; }
}

/// <summary>Thrown while a backup is only partly restored, so that no revision is live. Hosts wait and retry.</summary>
sealed class UnfinishedRestoreException()
    : Exception(
        "The database contains a partly restored backup. If pipeline restore is no longer running, run it again."
    );

/// <summary>The category of a PostgreSQL failure, which determines how the batch is handled.</summary>
enum StoreFault
{
    /// <summary>An outage, a timeout or a conflict between transactions. The same batch can succeed later.</summary>
    Transient,

    /// <summary>The partition must be acquired again, because it may have another owner.</summary>
    Fenced,

    /// <summary>A value in the batch can never be stored.</summary>
    Rejected,

    /// <summary>A bug or a configuration error. Retrying won't help.</summary>
    Fatal,
}

static class PostgresFaults
{
    public const string FencedSqlState = "PL001";

    /// <summary>Whether PostgreSQL rejected a value, so that the same statement can never succeed.</summary>
    public static bool IsRejection(Exception exception) => Classify(exception) == StoreFault.Rejected;

    /// <summary>
    /// Detects https://github.com/npgsql/npgsql/issues/6391: if PostgreSQL rejects a value while Npgsql auto-prepares
    /// the query, the query's next use breaks the connection. Preparing the query explicitly avoids the bug.
    /// </summary>
    public static bool IsBrokenStatement(Exception exception) =>
        exception.Message.StartsWith("Received unexpected backend message DataRow", StringComparison.Ordinal);

    /// <summary>Whether Npgsql stopped waiting for the server's response, as opposed to waiting for a connection.</summary>
    public static bool IsCommandTimeout(Exception exception) =>
        exception is NpgsqlException { InnerException: TimeoutException { Message: "Timeout during reading attempt" } };

    public static StoreFault Classify(Exception exception) =>
        exception switch
        {
            FencedException => StoreFault.Fenced,
            PostgresException { SqlState: FencedSqlState } => StoreFault.Fenced,
            // 22: data exceptions, 54: limits such as an index row too large.
            PostgresException p
                when p.SqlState.StartsWith("22", StringComparison.Ordinal)
                    || p.SqlState.StartsWith("54", StringComparison.Ordinal) => StoreFault.Rejected,
            // 23: constraint violations are fatal, because event data can't cause them. Only 23514 is transient: a
            // weekly table is missing, and will be created when the partition is acquired again.
            PostgresException p when p.SqlState == PostgresErrorCodes.CheckViolation => StoreFault.Transient,
            PostgresException p when p.SqlState.StartsWith("23", StringComparison.Ordinal) => StoreFault.Fatal,
            // The TEMPORARY privilege is missing. The host keeps running, so that pipeline doctor can report it.
            PostgresException { Routine: "InitTempTableNamespace" } => StoreFault.Transient,
            // 42: the SQL doesn't match the schema. Login failures (28) and a missing database (3D) are transient,
            // because they also occur while the server is being set up.
            PostgresException p when p.SqlState.StartsWith("42", StringComparison.Ordinal) => StoreFault.Fatal,
            NpgsqlException or IOException or SocketException or TimeoutException or UnfinishedRestoreException =>
                StoreFault.Transient,
            _ when IsBrokenStatement(exception) => StoreFault.Transient,
            _ => StoreFault.Fatal,
        };
}
