namespace Pipeline.Sinks.Influx;

/// <summary>Deletes and counts a tenant's points, with the delete API and Flux (v2) or InfluxQL (v1).</summary>
sealed class InfluxErasure(InfluxOptions options) : IDisposable
{
    /// <summary>The timeout is long because a request may scan the whole bucket.</summary>
    static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The measurement names. Every point in both measurements has a <c>count</c> field.</summary>
    public const string EventsMeasurement = "efficiency_events",
        AnalysesMeasurement = "scheduled_analyses";

    /// <summary>Marks the analysis points with a group.</summary>
    public const string HasGroupTag = "has_group";

    /// <summary>The approximate range of InfluxDB's 64-bit nanosecond timestamps.</summary>
    public static readonly DateTime MinTime = new(1700, 1, 1, 0, 0, 0, DateTimeKind.Utc),
        MaxTime = new(2200, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    readonly InfluxConnection _connection = new(options, ScanTimeout, maxConnections: 2);

    /// <summary>The longest time that an in-flight write can take.</summary>
    public TimeSpan WriteTimeout => options.Timeout;

    public string GetBucket(string tenant) => options.GetBucket(tenant);

    /// <summary>
    /// Checks whether the tenant's bucket exists. Tenants other than <c>default</c> get their bucket on the first
    /// write. A bucket that the token can't read is assumed to exist.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task<bool> HasBucketAsync(string tenant, CancellationToken cancellationToken) =>
        tenant == Topics.DefaultTenant
        || !(
            await new InfluxBuckets(options, _connection).ReadAsync(options.GetBucket(tenant), cancellationToken)
        ).IsMissing;

    /// <summary>Checks whether the server can delete individual points. InfluxDB 3 can't.</summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task<bool> CanDeletePointsAsync(CancellationToken cancellationToken) =>
        await _connection.PingAsync(cancellationToken) != InfluxConnection.Version3;

    /// <summary>
    /// Deletes the user's event points in [from, to), which must be within InfluxDB's timestamp range. Also deletes all
    /// of the user's scheduled analysis points, because any of them may be based on those events.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">The delete failed, or its outcome is unknown.</exception>
    public async Task DeleteAsync(
        string tenant,
        string userId,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        var bucket = options.GetBucket(tenant);
        if (from < to)
            await DeleteAsync(bucket, EventsMeasurement, ("user_id", userId), (from, to), cancellationToken);
        await DeleteAsync(bucket, AnalysesMeasurement, ("user_id", userId), (MinTime, MaxTime), cancellationToken);
    }

    /// <summary>
    /// Deletes the analysis points of groups other than tools, whose values can be any user's personal data.
    /// </summary>
    public async Task DeleteGroupsAsync(string tenant, CancellationToken cancellationToken)
    {
        var bucket = options.GetBucket(tenant);
        if (await HasBucketAsync(tenant, cancellationToken))
            // A delete can't test a prefix, so it selects whole schedules.
            foreach (var schedule in await ListGroupedSchedulesAsync(bucket, cancellationToken))
                await DeleteAsync(
                    bucket,
                    AnalysesMeasurement,
                    ("schedule", schedule),
                    (MinTime, MaxTime),
                    cancellationToken
                );
    }

    async Task<List<string>> ListGroupedSchedulesAsync(string bucket, CancellationToken cancellationToken)
    {
        if (options.Api != InfluxApi.V1)
            return await _connection.V2.QueryAsync<string>(
                $"""
                from(bucket: bucket) |> range(start: since, stop: until)
                  |> filter(fn: (r) => r._measurement == "{AnalysesMeasurement}" and r.{HasGroupTag} == "true" and r._field == "count")
                  |> first() |> filter(fn: (r) => r.group !~ /^tool=/) |> group() |> distinct(column: "schedule")
                """,
                new()
                {
                    ["bucket"] = bucket,
                    ["since"] = MinTime,
                    ["until"] = MaxTime,
                },
                cancellationToken
            );
        const string Statement = $"""
            SELECT count("count") FROM "{AnalysesMeasurement}"
            WHERE "{HasGroupTag}" = $tag_value AND "group" !~ /^tool=/ AND time >= $since AND time < $until GROUP BY "schedule"
            """;
        var response = await _connection.ReadAsync(
            CreateQueryRequest(bucket, Statement, "true", (MinTime, MaxTime)),
            cancellationToken
        );
        ThrowIfError(response);
        return InfluxResponse.Read(response, json =>
            json.GetProperty("results")[0].TryGetProperty("series", out var series)
                ? series
                    .EnumerateArray()
                    .Select(one => one.GetProperty("tags").GetProperty("schedule").GetString()!)
                    .ToList()
                : []
        );
    }

    /// <summary>Deletes the event points of all users in [from, to).</summary>
    /// <exception cref="InfluxUnavailableException">The delete failed, or its outcome is unknown.</exception>
    public Task DeleteAllAsync(string tenant, DateTime from, DateTime to, CancellationToken cancellationToken) =>
        DeleteAsync(options.GetBucket(tenant), EventsMeasurement, null, (from, to), cancellationToken);

    /// <summary>Deletes the points of one tool's events in [from, to).</summary>
    public Task DeleteToolAsync(
        string tenant,
        string tool,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    ) => DeleteAsync(options.GetBucket(tenant), EventsMeasurement, ("tool", tool), (from, to), cancellationToken);

    async Task DeleteAsync(
        string bucket,
        string measurement,
        (string Name, string Value)? tag,
        (DateTime From, DateTime To) range,
        CancellationToken cancellationToken
    )
    {
        if (options.Api == InfluxApi.V1)
        {
            var tagCondition = tag is null ? "" : $"\"{tag?.Name}\" = $tag_value AND ";
            ThrowIfError(
                await _connection.ReadAsync(
                    CreateQueryRequest(
                        bucket,
                        $"DELETE FROM \"{measurement}\" WHERE {tagCondition}time >= $since AND time < $until",
                        tag?.Value ?? "",
                        range
                    ),
                    cancellationToken
                )
            );
            return;
        }
        // A predicate takes no parameters. In its strings, only backslashes and quotes need escaping.
        var andTag = tag is var (name, value)
            ? $" AND {name}={InfluxBuckets.Quote(LineProtocol.TagAsStored(value))}"
            : "";
        await _connection.V2.DeleteAsync(
            bucket,
            $"_measurement=\"{measurement}\"{andTag}",
            range.From,
            range.To,
            cancellationToken
        );
    }

    /// <summary>Counts the user's event points in [from, to), plus all of their scheduled analysis points.</summary>
    public async Task<long> CountAsync(
        string tenant,
        string userId,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        var (bucket, tag) = (options.GetBucket(tenant), ("user_id", userId));
        return (from < to ? await CountAsync(bucket, EventsMeasurement, tag, (from, to), cancellationToken) : 0)
            + await CountAsync(bucket, AnalysesMeasurement, tag, (MinTime, MaxTime), cancellationToken);
    }

    async Task<long> CountAsync(
        string bucket,
        string measurement,
        (string Name, string Value) tag,
        (DateTime From, DateTime To) range,
        CancellationToken cancellationToken
    )
    {
        if (options.Api == InfluxApi.V1)
        {
            var response = await _connection.ReadAsync(
                CreateQueryRequest(
                    bucket,
                    $"SELECT count(\"count\") FROM \"{measurement}\" WHERE \"{tag.Name}\" = $tag_value AND time >= $since AND time < $until",
                    tag.Value,
                    range
                ),
                cancellationToken
            );
            ThrowIfError(response);
            return InfluxResponse.Read(response, json =>
                json.GetProperty("results")[0].TryGetProperty("series", out var series)
                    ? series[0].GetProperty("values")[0][1].GetInt64()
                    : 0
            );
        }
        var script = $"""
            from(bucket: bucket) |> range(start: since, stop: until)
              |> filter(fn: (r) => r._measurement == measurement and r.{tag.Name} == tagValue and r._field == "count")
              |> group() |> count() |> keep(columns: ["_value"])
            """;
        var parameters = new Dictionary<string, object>
        {
            ["bucket"] = bucket,
            ["measurement"] = measurement,
            ["since"] = range.From,
            ["until"] = range.To,
            ["tagValue"] = LineProtocol.TagAsStored(tag.Value),
        };
        return await _connection.V2.CountAsync(script, parameters, cancellationToken);
    }

    static HttpRequestMessage CreateQueryRequest(
        string bucket,
        string statement,
        string tagValue,
        (DateTime From, DateTime To) range
    ) =>
        new(HttpMethod.Post, $"query?db={Uri.EscapeDataString(bucket)}")
        {
            Content = new FormUrlEncodedContent(
                new Dictionary<string, string>
                {
                    ["q"] = statement,
                    ["params"] = JsonSerializer.Serialize(
                        new
                        {
                            tag_value = LineProtocol.TagAsStored(tagValue),
                            since = ToUnixNanoseconds(range.From),
                            until = ToUnixNanoseconds(range.To),
                        }
                    ),
                }
            ),
        };

    /// <summary>Throws if the response contains an error. The v1 API returns 200 for a failed statement.</summary>
    internal static void ThrowIfError(byte[] response)
    {
        var failure = InfluxResponse.Read(response, json =>
            (json.TryGetProperty("results", out var results) ? results.EnumerateArray() : default)
                .Select(r =>
                    r.TryGetProperty("error", out var error)
                        ? error.GetString() ?? "The InfluxQL statement failed."
                        : null
                )
                .FirstOrDefault(e => e is not null)
        );
        if (failure is not null)
            throw new InfluxUnavailableException(failure);
    }

    static long ToUnixNanoseconds(DateTime time) => (time - DateTime.UnixEpoch).Ticks * 100;

    public void Dispose() => _connection.Dispose();
}
