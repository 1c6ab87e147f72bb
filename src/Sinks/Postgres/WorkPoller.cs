using System.Collections.Concurrent;
using Pipeline.Hosting.Workers;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Lets idle workers share one query. Each waits with an SQL condition, and all conditions are checked once a second.
/// Unlike a notification, a condition can't be missed, needs no session, and is still right after a restore.
/// </summary>
sealed class WorkPoller(NpgsqlDataSource database, TimeProvider clock, ILogger<WorkPoller> log)
    : PeriodicWorker(clock, log),
        IUpkeep
{
    /// <summary>A condition for the workers that also maintain the revisions of replays.</summary>
    public const string AnyRunningReplay = "EXISTS (SELECT FROM control.replays WHERE state = 'running')";

    readonly ConcurrentDictionary<string, TaskCompletionSource> _waiting = new();
    Task<bool[]>? _query;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage => "Checking for background work failed and will be retried.";

    /// <summary>
    /// Waits until the condition is true, or can't be checked. So it can end without work, and the worker's own queries
    /// then report the error.
    /// </summary>
    /// <param name="condition">A cheap SQL expression. It must not contain users' text.</param>
    public Task WaitAsync(string condition, CancellationToken cancellationToken) =>
        _waiting
            .GetOrAdd(condition, _ => new(TaskCreationOptions.RunContinuationsAsynchronously))
            .Task.WaitAsync(cancellationToken);

    /// <summary>Also stops waiting after a timeout, for a worker with duties that no condition shows.</summary>
    public Task WaitAsync(string condition, TimeSpan timeout, CancellationToken cancellationToken) =>
        Task.WhenAny(WaitAsync(condition, CancellationToken.None).WaitAsync(timeout, Clock, cancellationToken));

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // The order keeps the statement's text the same, so that it stays prepared.
        string[] conditions = [.. _waiting.Keys.Order(StringComparer.Ordinal)];
        var results = conditions is [] ? [] : await TryCheckAsync(conditions, cancellationToken);
        foreach (var (index, condition) in conditions.Index())
            if (results?[index] != false && _waiting.TryRemove(condition, out var waiter))
                waiter.SetResult();
    }

    /// <returns>Null if the query fails or is slow. A lock on one worker's table must not stop the others.</returns>
    async Task<bool[]?> TryCheckAsync(string[] conditions, CancellationToken cancellationToken)
    {
        if (_query is { IsCompleted: false })
            return null;
        var sql = $"SELECT ARRAY[{string.Join(", ", conditions.Select(c => $"({c}) IS TRUE"))}]";
        _query = QueryAsync(sql, cancellationToken);
        await Task.WhenAny(_query.WaitAsync(Interval, Clock, cancellationToken));
        return _query.IsCompletedSuccessfully ? await _query : null;
    }

    async Task<bool[]> QueryAsync(string sql, CancellationToken cancellationToken)
    {
        await using var command = database.Command(sql);
        return (bool[])(await command.ExecuteScalarAsync(cancellationToken))!;
    }
}
