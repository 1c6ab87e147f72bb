namespace Pipeline.Hosting;

static partial class Log
{
    [LoggerMessage(10, LogLevel.Information, "{Effect}")]
    public static partial void ServerNotConfigured(this ILogger log, string effect);

    [LoggerMessage(11, LogLevel.Warning, "{Warning}")]
    public static partial void SourceRejected(this ILogger log, string warning);

    [LoggerMessage(
        13,
        LogLevel.Warning,
        "The circuit breaker for {Dependency} is open for {Seconds} s. Last error: {Reason}"
    )]
    public static partial void BreakerOpened(this ILogger log, string dependency, double seconds, string reason);

    [LoggerMessage(14, LogLevel.Information, "The circuit breaker for {Dependency} is closed again")]
    public static partial void BreakerClosed(this ILogger log, string dependency);

    [LoggerMessage(15, LogLevel.Information, "The certificate {Path} was replaced; it is valid until {Until:u}")]
    public static partial void CertificateReplaced(this ILogger log, string path, DateTime until);

    [LoggerMessage(
        16,
        LogLevel.Warning,
        "The new certificate in {Setting} cannot be used, so the previous one stays in use: {Reason}"
    )]
    public static partial void CertificateLoadFailed(this ILogger log, string setting, string reason);

    [LoggerMessage(17, LogLevel.Warning, "{Dependency} is not ready: {Reason}")]
    public static partial void DependencyIsNotReady(this ILogger log, string dependency, string reason);

    [LoggerMessage(18, LogLevel.Information, "{Dependency} is ready again")]
    public static partial void DependencyIsReady(this ILogger log, string dependency);

    [LoggerMessage(19, LogLevel.Warning, "Failed logins could not be written to the audit log yet: {Reason}")]
    public static partial void LoginAuditFailed(this ILogger log, string reason);

    [LoggerMessage(40, LogLevel.Warning, "A token was rejected. {Reason}")]
    public static partial void TokenRejected(this ILogger log, string reason);
}
