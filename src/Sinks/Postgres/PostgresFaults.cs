using System.Net.Sockets;
using Npgsql;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Another owner has the log, or the outcome of a commit is unknown: the batch is discarded and the log acquired again.
/// </summary>
sealed class FencedException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// The log is not the one that was stored up to now, or lacks records that were not stored. An operator decides.
/// </summary>
sealed class LogMismatchException(ConsumerPartition log, string code, string message) : Exception(message)
{
    /// <summary>The partition that stops.</summary>
    public ConsumerPartition Log { get; } = log;

    /// <summary>
    /// <c>topic_changed</c>, <c>records_expired</c>, <c>ledger_expired</c> or <c>offset_beyond_end</c>.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>For <c>topic_changed</c>: the id of the open log that is stored.</summary>
    public string? StoredTopicId { get; init; }
}

/// <summary>No revision is live until a backup is restored to its end: hosts wait for that.</summary>
sealed class UnfinishedRestoreException()
    : Exception(
        "The database contains a partly restored backup. If pipeline restore is no longer running, run it again."
    );

/// <summary>What a failure of PostgreSQL means for the batch that met it.</summary>
enum StoreFault
{
    /// <summary>The store is down, slow or in conflict with itself: the same batch works later.</summary>
    Transient,

    /// <summary>Another owner has the log.</summary>
    Fenced,

    /// <summary>A value in the batch can never be stored.</summary>
    Refused,

    /// <summary>A bug or a wrong set-up: going on would repeat it for ever.</summary>
    Fatal,
}

static class PostgresFaults
{
    public const string FencedState = "PL001";

    /// <summary>Whether PostgreSQL rejected a value, so that the same statement can never succeed.</summary>
    public static bool IsRejection(Exception exception) => Classify(exception) == StoreFault.Refused;

    /// <summary>
    /// If a value is rejected just when Npgsql prepares its query automatically, the query's next use breaks the
    /// connection (https://github.com/npgsql/npgsql/issues/6391). Preparing it explicitly avoids that.
    /// </summary>
    public static bool IsBrokenStatement(Exception exception) =>
        exception.Message.StartsWith("Received unexpected backend message DataRow", StringComparison.Ordinal);

    public static StoreFault Classify(Exception exception) =>
        exception switch
        {
            FencedException => StoreFault.Fenced,
            PostgresException { SqlState: FencedState } => StoreFault.Fenced,
            // 22: data exceptions, 54: limits such as an index row too large.
            PostgresException p
                when p.SqlState.StartsWith("22", StringComparison.Ordinal)
                    || p.SqlState.StartsWith("54", StringComparison.Ordinal) => StoreFault.Refused,
            // 23: what events hold cannot violate a constraint of ours; a missing week of events (23514) is made when
            // the log is acquired again.
            PostgresException p when p.SqlState == PostgresErrorCodes.CheckViolation => StoreFault.Transient,
            PostgresException p when p.SqlState.StartsWith("23", StringComparison.Ordinal) => StoreFault.Fatal,
            // The TEMPORARY privilege is missing. The host keeps running, so that pipeline doctor can report it.
            PostgresException { Routine: "InitTempTableNamespace" } => StoreFault.Transient,
            // 28, 3D: the server refuses us or has no such database, as it does while it is being set up; 42: our SQL
            // does not fit the schema.
            PostgresException p when p.SqlState.StartsWith("42", StringComparison.Ordinal) => StoreFault.Fatal,
            NpgsqlException or IOException or SocketException or TimeoutException or UnfinishedRestoreException =>
                StoreFault.Transient,
            _ when IsBrokenStatement(exception) => StoreFault.Transient,
            _ => StoreFault.Fatal,
        };
}
