using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Telemetry;

/// <summary>
/// The hosts' <see cref="ILogger{T}"/>. It logs identical warnings once a minute, because clients and retry loops
/// report an unavailable server many times a second.
/// </summary>
sealed partial class RepeatFilterLogger<T>(ILoggerFactory factory, TimeProvider clock) : ILogger<T>
{
    const int MaxTrackedMessages = 1000;

    static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    readonly ILogger _inner = new Logger<T>(factory);
    readonly Dictionary<string, long> _loggedAt = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => _inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => _inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (logLevel == LogLevel.Warning && exception is null && IsRepeat(formatter(state, null)))
            return;
        // This message may report a recovery. Reset the filter, so that a failure after the recovery is logged.
        if (logLevel == LogLevel.Information)
            lock (_loggedAt)
                _loggedAt.Clear();
        _inner.Log(logLevel, eventId, state, exception, formatter);
    }

    bool IsRepeat(string message)
    {
        var key = KafkaTiming().Replace(message, "");
        lock (_loggedAt)
        {
            if (_loggedAt.TryGetValue(key, out var at) && clock.GetElapsedTime(at) < Interval)
                return true;
            if (_loggedAt.Count >= MaxTrackedMessages)
                _loggedAt.Clear();
            _loggedAt[key] = clock.GetTimestamp();
            return false;
        }
    }

    /// <summary>Matches librdkafka's suffix "(after 4ms in state CONNECT)", which varies between repeats.</summary>
    [GeneratedRegex(@"\(after \d+ms in state .*")]
    private static partial Regex KafkaTiming();
}
