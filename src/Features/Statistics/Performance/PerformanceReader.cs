using Pipeline.Sinks.Influx;

namespace Pipeline.Features.Statistics.Performance;

/// <summary>
/// Reads the means of all performance metrics per step, in one query. It uses InfluxQL for every version: InfluxDB 2
/// supports it too, and needs only two thirds of the time that Flux takes (docs/internals/benchmarks.md).
/// </summary>
sealed class PerformanceReader : IDisposable
{
    /// <summary>Further queries wait, and the wait counts toward their timeout.</summary>
    const int ConcurrentQueriesMax = 8;

    const int ResponseBytesMax = 8 * 1024 * 1024;

    readonly InfluxConnection _connection;
    readonly InfluxOptions _options;

    /// <summary>From the last ping: 0 before the first, and -1 if InfluxDB didn't report it.</summary>
    volatile int _majorVersion;

    public PerformanceReader(InfluxOptions options)
    {
        _options = options;
        _connection = new InfluxConnection(options, options.QueryTimeout, ConcurrentQueriesMax);
        _connection.Http.MaxResponseContentBufferSize = ResponseBytesMax;
    }

    /// <returns>
    /// Empty series if the tenant has no bucket. Tenants other than <c>default</c> get one with their first point.
    /// </returns>
    /// <exception cref="InfluxUnavailableException">The query failed or timed out.</exception>
    public async Task<PerformanceSeries> ReadAsync(PerformanceQuery query, CancellationToken cancellationToken)
    {
        try
        {
            return await QueryAsync(query, cancellationToken);
        }
        catch (InfluxUnavailableException e) when (query.Tenant != Topics.DefaultTenant)
        {
            if (!await HasNoBucketAsync(query.Tenant, e.Message, cancellationToken))
                throw;
            return new PerformanceSeriesBuilder(query.Step).ToSeries();
        }
    }

    /// <summary>A query gets the same error for a missing bucket as for one that the token can't read.</summary>
    async Task<bool> HasNoBucketAsync(string tenant, string error, CancellationToken cancellationToken)
    {
        var isNotFound = error.Contains("not found", StringComparison.Ordinal);
        var buckets = new InfluxBuckets(_options, _connection);
        return _majorVersion == InfluxConnection.Version3
            ? isNotFound
            : (isNotFound || error.StartsWith("403 ", StringComparison.Ordinal))
                && (await buckets.ReadAsync(_options.GetBucket(tenant), cancellationToken)).IsMissing;
    }

    async Task<PerformanceSeries> QueryAsync(PerformanceQuery query, CancellationToken cancellationToken)
    {
        Task<byte[]> GetAsync(string path) => _connection.ReadAsync(new(HttpMethod.Get, path), cancellationToken);

        if (_majorVersion == 0)
            await PingAsync(cancellationToken);
        if (_majorVersion == InfluxConnection.Version3)
            return Influx3Performance.Read(await GetAsync(Influx3Performance.Path(query, _options)), query.Step);
        var path = InfluxQlPerformance.Path(query, _options);
        var json = await GetAsync(path);
        if (!InfluxQlPerformance.IsNonFiniteError(json))
            return InfluxQlPerformance.Read(json, query.Step);
        var asCsv = new HttpRequestMessage(HttpMethod.Get, path + InfluxQlPerformance.WithoutRowLimit)
        {
            Headers = { { "Accept", "application/csv" } },
        };
        return InfluxQlPerformance.ReadCsv(await _connection.ReadAsync(asCsv, cancellationToken), query.Step);
    }

    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task PingAsync(CancellationToken cancellationToken) =>
        _majorVersion = await _connection.PingAsync(cancellationToken) ?? -1;

    public void Dispose() => _connection.Dispose();
}
