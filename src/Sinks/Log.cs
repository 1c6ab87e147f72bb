namespace Pipeline.Sinks;

static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Schema migrated: {Files}")]
    public static partial void Migrated(this ILogger log, string files);

    [LoggerMessage(2, LogLevel.Warning, "The schema check is waiting and will retry. {Reason}")]
    public static partial void MigrationWaiting(this ILogger log, string reason);

    [LoggerMessage(
        3,
        LogLevel.Critical,
        "The host is stopping because it cannot use this PostgreSQL database: {Reason}"
    )]
    public static partial void MigrationFailed(this ILogger log, string reason);

    [LoggerMessage(4, LogLevel.Warning, "The schema update is waiting for this transaction to end: {Holder}")]
    public static partial void MigrationBlocked(this ILogger log, string holder);
}
