using Pipeline.Hosting.Resilience;

namespace Pipeline.Sinks.Postgres;

/// <param name="Released">The requests that have released their permit and still have a page in memory.</param>
sealed record TenantQueries(ConcurrencyLimiter Limiter, List<QueryPermit> Released);

/// <summary>
/// A request's permit of the <see cref="TenantQueryLimit"/>. It is released while the response is sent, so a client that
/// doesn't read blocks no query. Kestrel's minimum data rate isn't enough, because it allows an hour per megabyte.
/// </summary>
sealed class QueryPermit(TenantQueries tenant, HttpContext http, TimeProvider clock) : IDisposable
{
    /// <summary>Bounds the memory. A further response replaces a stalled one, and keeps its permit until then.</summary>
    const int ReleasedMax = 32;

    static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5),
        RetryInterval = TimeSpan.FromSeconds(1);

    ConcurrencyLimiter.Permit? _permit;
    ITimer? _retry;

    /// <summary>When the client last accepted data. Null unless the response is being sent.</summary>
    long? _progressAt;

    TimeSpan IdleTime => _progressAt is { } at ? clock.GetElapsedTime(at) : TimeSpan.Zero;

    /// <summary>Call this before each query that follows <see cref="BeginSending"/>.</summary>
    public async Task AcquireAsync(CancellationToken cancellationToken)
    {
        lock (tenant)
        {
            _progressAt = null;
            if (_permit is not null)
                return;
        }
        var permit = await tenant.Limiter.AcquireAsync(exclusive: false, cancellationToken);
        lock (tenant)
        {
            _permit = permit;
            tenant.Released.Remove(this);
        }
    }

    /// <summary>Call this when the queries are done, and whenever the client has accepted more data.</summary>
    public void BeginSending()
    {
        lock (tenant)
            _progressAt = clock.GetTimestamp();
        TryRelease();
    }

    void TryRelease()
    {
        lock (tenant)
        {
            if (_permit is null || _progressAt is null)
                return;
            if (tenant.Released.Count >= ReleasedMax)
            {
                var stalled = tenant.Released.MaxBy(other => other.IdleTime)!;
                if (stalled.IdleTime < StalledAfter)
                {
                    _retry ??= clock.CreateTimer(_ => TryRelease(), null, RetryInterval, RetryInterval);
                    return;
                }
                stalled.Abort();
            }
            tenant.Released.Add(this);
            _permit.Value.Dispose();
            _permit = null;
        }
    }

    /// <summary>Resets the connection or the HTTP/2 stream, so the client sees that the response is incomplete.</summary>
    void Abort()
    {
        tenant.Released.Remove(this);
        http.Abort();
    }

    public void Dispose()
    {
        lock (tenant)
        {
            _retry?.Dispose();
            tenant.Released.Remove(this);
            _permit?.Dispose();
            _permit = null;
        }
    }
}
