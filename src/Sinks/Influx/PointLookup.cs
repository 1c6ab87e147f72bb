namespace Pipeline.Sinks.Influx;

/// <summary>The values that identify the point of a stored event.</summary>
record ExpectedPoint(string UserId, Guid EventId, DateTime OccurredAt);

/// <summary>Looks up single points by user and exact time, so that the cost doesn't depend on the bucket's size.</summary>
sealed class PointLookup(InfluxOptions options, TimeProvider clock) : IDisposable
{
    /// <summary>Allows for the difference between our clock and InfluxDB's.</summary>
    static readonly TimeSpan ExpiryMargin = TimeSpan.FromMinutes(5);

    readonly InfluxConnection _connection = new(options, options.QueryTimeout, maxConnections: 2);

    /// <returns>
    /// The unexpired points that are missing from the tenant's bucket. Empty if the token can't read the bucket.
    /// </returns>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable, or rejected the query.</exception>
    public async Task<List<T>> FindMissingAsync<T>(
        string tenant,
        IEnumerable<T> points,
        CancellationToken cancellationToken
    )
        where T : ExpectedPoint
    {
        var bucket = await new InfluxBuckets(options, _connection).ReadAsync(
            options.GetBucket(tenant),
            cancellationToken
        );
        if (bucket.Policy is not { } policy)
            return bucket.IsMissing ? [.. points] : [];
        var retainedFrom =
            policy.Duration == TimeSpan.Zero
                ? InfluxErasure.MinTime
                : clock.GetUtcNow().UtcDateTime - policy.Duration + ExpiryMargin;
        var unexpired = points.Where(p => p.OccurredAt > retainedFrom).ToList();
        if (unexpired.Count == 0)
            return [];
        // Early releases stored ids without normalizing them, so the point may have either form.
        var users = new Dictionary<string, string>();
        foreach (var (i, point) in unexpired.Index())
        {
            users[$"user{i}"] = LineProtocol.TagAsStored(point.UserId);
            users[$"normal{i}"] = LineProtocol.TagAsStored(IdText.Normal(point.UserId));
        }
        var request = new HttpRequestMessage(HttpMethod.Post, $"query?{options.GetInfluxQlTarget(tenant)}")
        {
            Content = new FormUrlEncodedContent([
                new("q", string.Join(';', unexpired.Select(BuildQuery))),
                new("params", JsonSerializer.Serialize(users)),
            ]),
        };
        var response = await _connection.ReadAsync(request, cancellationToken);
        InfluxErasure.ThrowIfError(response);
        return InfluxResponse.Read(response, json =>
            json.GetProperty("results")
                .EnumerateArray()
                .Where(result => !result.TryGetProperty("series", out _))
                .Select(result => unexpired[result.GetProperty("statement_id").GetInt32()])
                .ToList()
        );
    }

    static string BuildQuery(ExpectedPoint point, int index)
    {
        var microseconds = point.OccurredAt.ToUnixUs();
        var time = EventPoint.GetTimestamp(microseconds, point.EventId);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"""SELECT "count" FROM "{InfluxErasure.EventsMeasurement}" WHERE ("user_id" = $user{index} OR "user_id" = $normal{index}) AND time = {time}"""
        );
    }

    public void Dispose() => _connection.Dispose();
}
