using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Analysis;

/// <summary>Runs the queries that read an algorithm's input from stored events.</summary>
sealed class StoredQueries(StoredReadFaults faults, [FromKeyedServices(Dependencies.Postgres)] Breaker postgres)
{
    /// <summary>Reads can take seconds. This limit leaves pooled connections free to admit and complete jobs.</summary>
    const int MaxConcurrentReads = 4;

    readonly ConcurrencyLimiter _readLimiter = new(MaxConcurrentReads);

    /// <summary>
    /// Runs a query through the circuit breaker. Validate requests outside the query: the breaker would count a
    /// validation error as a database failure, and a few bad requests would stop every consumer.
    /// </summary>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        using var permit = await _readLimiter.AcquireAsync(exclusive: false, cancellationToken);
        try
        {
            return await postgres.RunAsync(read, cancellationToken);
        }
        catch (Exception e)
            when (e is NotTriedException or NpgsqlException || PostgresFaults.Classify(e) == StoreFault.Transient)
        {
            throw new AnalysisException(await faults.ReportAsync(e, "events", "/input/events", cancellationToken));
        }
    }
}
