using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Postgres;

/// <summary>Explains PostgreSQL errors to an operator: the cause, and the setting or command that fixes it.</summary>
static class PostgresErrors
{
    const string Setting = $"{PostgresOptions.Section}:{nameof(PostgresOptions.ConnectionString)}";

    /// <returns>Null if the exception does not come from PostgreSQL or its client.</returns>
    public static string? Describe(Exception exception) =>
        exception switch
        {
            PostgresException e => $"PostgreSQL reported: {e.MessageText} ({e.SqlState}).{GetAdvice(e)}",
            NpgsqlException e => $"The connection to PostgreSQL failed: {GetCause(e)}. Check the server and {Setting}.",
            _ => null,
        };

    /// <summary>Detects a duplicate or missing prepared statement, caused by a pooler switching sessions.</summary>
    internal static bool IsFromPooler(PostgresException e) =>
        e.SqlState is PostgresErrorCodes.DuplicatePreparedStatement or PostgresErrorCodes.InvalidSqlStatementName;

    static string GetAdvice(PostgresException e) =>
        e.SqlState switch
        {
            _ when IsFromPooler(e) => " A pooler in transaction mode causes this. Use session pooling "
                + $"(PgBouncer: pool_mode = session) or, for Ingest only, add MaxAutoPrepare=0 to {Setting}.",
            ['2', '8', ..] => $" Check the user and password in {Setting}.",
            PostgresErrorCodes.InvalidCatalogName => $" Create the database, or correct its name in {Setting}.",
            PostgresErrorCodes.UndefinedTable
            or PostgresErrorCodes.UndefinedColumn
            or PostgresErrorCodes.InvalidSchemaName =>
                $" Run pipeline migrate, or check the database name in {Setting}.",
            PostgresErrorCodes.InsufficientPrivilege => $" The user in {Setting} should own the database.",
            PostgresErrorCodes.UntranslatableCharacter => " Use a database that was created with ENCODING 'UTF8'.",
            PostgresErrorCodes.TooManyConnections => $" Raise max_connections, or lower MaxPoolSize in {Setting}.",
            // PgBouncer reports a wrong password or database as a protocol violation.
            ['0', '8', ..] or PostgresErrorCodes.ReadOnlySqlTransaction => $" Check {Setting}.",
            _ => "",
        };

    static string GetCause(NpgsqlException e)
    {
        var (reason, inner) = (Reason.Of(e), e.GetBaseException().Message);
        return (reason == e.Message && reason != inner ? $"{reason.TrimEnd('.')}: {inner}" : reason).TrimEnd('.');
    }
}
