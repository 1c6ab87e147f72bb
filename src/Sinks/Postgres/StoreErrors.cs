using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Postgres;

/// <summary>Why a request's query failed. <see cref="StoreFault"/> is the equivalent for batches of events.</summary>
enum QueryFailure
{
    /// <summary>An outage, or a conflict with a lock or a promotion. The same request can succeed later.</summary>
    Unavailable,
    TooSlow,
    TooLarge,

    /// <summary>The SQL doesn't match the schema, the privileges or the data.</summary>
    Bug,
}

/// <summary>Classifies and logs the failed queries of requests.</summary>
static partial class StoreErrors
{
    static readonly AsyncLocal<Origin?> CurrentOrigin = new();

    /// <summary>The names of the SQLSTATE codes, such as UndefinedFunction for 42883.</summary>
    static readonly Lazy<ILookup<string?, string>> StateNames = new(() =>
        typeof(PostgresErrorCodes).GetFields().ToLookup(field => field.GetValue(null) as string, field => field.Name)
    );

    sealed record Origin(ILogger Log, string Name);

    public static QueryFailure Classify(Exception exception) =>
        (exception as PostgresException)?.SqlState switch
        {
            PostgresErrorCodes.QueryCanceled => QueryFailure.TooSlow,
            // 53400 is temp_file_limit. The rest of class 53 is about the server's resources, not about one query.
            PostgresErrorCodes.ConfigurationLimitExceeded or ['5', '4', ..] => QueryFailure.TooLarge,
            // A pooler in transaction mode causes this, but not on every attempt.
            PostgresErrorCodes.DuplicatePreparedStatement => QueryFailure.Unavailable,
            // Cardinality, data, constraints, syntax or privileges, and errors that a function raises.
            ['2', '1' or '2' or '3', ..] or ['4', '2', ..] or ['P', '0', ..] => QueryFailure.Bug,
            _ => QueryFailure.Unavailable,
        };

    /// <summary>Names the route or the work that <see cref="TryLog"/> reports, until the calling async method returns.</summary>
    public static void SetOrigin(ILogger log, string name) => CurrentOrigin.Value = new(log, name);

    /// <summary>Makes each request's route the origin. The route's template has no ids, unlike its path.</summary>
    public static void UseStoreErrorLog(this WebApplication app)
    {
        var log = app.Services.GetRequiredService<ILogger<StoreFilter>>();
        app.Use(
            async (http, next) =>
            {
                if (http.GetEndpoint() is RouteEndpoint endpoint)
                    SetOrigin(log, $"{http.Request.Method} {endpoint.RoutePattern.RawText}");
                await next(http);
            }
        );
    }

    /// <summary>
    /// Logs the exception and returns true if it is a failed query or a timeout. Use it as an exception filter. It
    /// leaves out PostgreSQL's message, which can quote users' data.
    /// </summary>
    public static bool TryLog(Exception exception)
    {
        if (exception is not PostgresException && PostgresFaults.Classify(exception) == StoreFault.Fatal)
            return false;
        if (CurrentOrigin.Value is not var (log, origin))
            return true;
        if (Classify(exception) == QueryFailure.Bug)
            LogBug(log, origin, Describe(exception), exception.StackTrace);
        else
            LogFailure(log, origin, Describe(exception));
        return true;
    }

    /// <summary>The SQLSTATE and its name, or the cause of a connection error.</summary>
    public static string Describe(Exception exception) =>
        exception is PostgresException { SqlState: var state }
            ? $"SQLSTATE {state} ({StateNames.Value[state].FirstOrDefault("unknown")})"
            : Reason.Of(exception);

    [LoggerMessage(5, LogLevel.Warning, "A query of {Origin} failed: {Cause}")]
    static partial void LogFailure(ILogger log, string origin, string cause);

    [LoggerMessage(
        6,
        LogLevel.Error,
        "PostgreSQL rejected a query of {Origin}: {Cause}. PostgreSQL's log has the statement and the message. {StackTrace}"
    )]
    static partial void LogBug(ILogger log, string origin, string cause, string? stackTrace);
}
