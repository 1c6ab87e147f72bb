namespace Pipeline.Processors.Consuming.Batches;

/// <summary>
/// Halves a partition's batch size after a failure that might repeat forever at the same size, such as a timeout. The
/// size grows again while batches succeed.
/// </summary>
sealed class BatchLimit
{
    const int SuccessesBeforeGrowth = 20;

    int _limit = int.MaxValue,
        _recordsInProgress,
        _successes;

    public int Apply(int maxRecords) => Math.Min(maxRecords, _limit);

    public void OnStarted(int records) => _recordsInProgress = records;

    public void OnSucceeded()
    {
        _recordsInProgress = 0;
        if (++_successes == SuccessesBeforeGrowth)
            (_limit, _successes) = ((int)Math.Min(2L * _limit, int.MaxValue), 0);
    }

    public void OnFailed(Exception exception)
    {
        if (_recordsInProgress > 0 && (IsTimeout(exception) || PostgresFaults.IsBrokenStatement(exception)))
            (_limit, _successes) = (Math.Max(1, _recordsInProgress / 2), 0);
        _recordsInProgress = 0;
    }

    /// <summary>
    /// 25P03 is <c>idle_in_transaction_session_timeout</c>, which a process that is short of CPU can exceed. 25P04 is
    /// <c>transaction_timeout</c>. A <see cref="TimeoutException"/> is the client's own limit.
    /// </summary>
    static bool IsTimeout(Exception exception) =>
        exception
            is PostgresException { SqlState: PostgresErrorCodes.QueryCanceled or "25P03" or "25P04" }
                or NpgsqlException { InnerException: TimeoutException };
}
