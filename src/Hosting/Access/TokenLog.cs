namespace Pipeline.Hosting.Access;

/// <summary>Why a token is rejected.</summary>
/// <param name="Reason">One of a fixed set of messages.</param>
/// <param name="ActualValue">The offending value. It is untrusted, and never the token or a user id.</param>
sealed record TokenProblem(string Reason, string? ActualValue = null);

/// <summary>
/// Logs each token problem once a minute. Each reason has its own limit on the number of logged values, so that a flood
/// of tokens with one problem can't hide other problems.
/// </summary>
sealed class TokenLog(ILogger<TokenLog> log, TimeProvider clock)
{
    public const int MaxValuesPerReason = 5;

    const int MaxValueLength = 300;

    readonly Lock _sync = new();
    readonly HashSet<TokenProblem> _logged = [];
    long _minuteStart = clock.GetTimestamp();

    public void LogRejection(TokenProblem problem)
    {
        lock (_sync)
        {
            if (clock.GetElapsedTime(_minuteStart) >= TimeSpan.FromMinutes(1))
            {
                _minuteStart = clock.GetTimestamp();
                _logged.Clear();
            }
            if (_logged.Count(p => p.Reason == problem.Reason) >= MaxValuesPerReason || !_logged.Add(problem))
                return;
        }
        var actualValue = string.Concat(
            (problem.ActualValue ?? "").Take(MaxValueLength).Select(c => char.IsControl(c) ? ' ' : c)
        );
        log.TokenRejected(actualValue.Length == 0 ? problem.Reason : $"{problem.Reason} Found: {actualValue}");
    }
}
