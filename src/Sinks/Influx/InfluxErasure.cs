namespace Pipeline.Sinks.Influx;

/// <summary>Deletes and counts a tenant's points, with the delete API and Flux (v2) or InfluxQL (v1).</summary>
sealed class InfluxErasure(InfluxOptions options) : IDisposable
{
    /// <summary>The timeout is long because a request may scan the whole bucket.</summary>
    public static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(10);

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
        if (from < to)
            await DeleteAsync(Select(tenant, from, to, ("user_id", userId)), cancellationToken);
        await DeleteAsync(
            AnalysesMeasurement,
            Select(tenant, MinTime, MaxTime, ("user_id", userId)),
            cancellationToken
        );
    }

    /// <summary>
    /// Deletes the analysis points of groups other than tools, whose values can be any user's personal data.
    /// </summary>
    public async Task DeleteGroupsAsync(string tenant, CancellationToken cancellationToken)
    {
        if (await HasBucketAsync(tenant, cancellationToken))
            // A delete can't test a prefix, so it selects whole schedules.
            foreach (var schedule in await ListGroupedSchedulesAsync(tenant, cancellationToken))
                await DeleteAsync(
                    AnalysesMeasurement,
                    Select(tenant, MinTime, MaxTime, ("schedule", schedule)),
                    cancellationToken
                );
    }

    async Task<List<string>> ListGroupedSchedulesAsync(string tenant, CancellationToken cancellationToken)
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
                    ["bucket"] = options.GetBucket(tenant),
                    ["since"] = MinTime,
                    ["until"] = MaxTime,
                },
                cancellationToken
            );
        var points = Select(tenant, MinTime, MaxTime, (HasGroupTag, "true"));
        var response = await RunV1Async(
            $"""SELECT count("count") FROM "{AnalysesMeasurement}" WHERE "group" !~ /^tool=/ AND {ToCondition(points)} GROUP BY "schedule" """,
            points,
            cancellationToken
        );
        return InfluxResponse.Read(response, json =>
            json.GetProperty("results")[0].TryGetProperty("series", out var series)
                ? series
                    .EnumerateArray()
                    .Select(one => one.GetProperty("tags").GetProperty("schedule").GetString()!)
                    .ToList()
                : []
        );
    }

    /// <summary>Selects the points in [from, to) that have these tag values.</summary>
    public static PointSelection Select(string tenant, DateTime from, DateTime to, params (string, string)[] tags) =>
        new(tenant, tags, ToUnixNanoseconds(from), ToUnixNanoseconds(to) - 1);

    /// <summary>Deletes event points, whichever program wrote them.</summary>
    /// <exception cref="InfluxUnavailableException">The delete failed, or its outcome is unknown.</exception>
    public Task DeleteAsync(PointSelection points, CancellationToken cancellationToken) =>
        DeleteAsync(EventsMeasurement, points, cancellationToken);

    Task DeleteAsync(string measurement, PointSelection points, CancellationToken cancellationToken)
    {
        if (options.Api == InfluxApi.V1)
            return RunV1Async($"DELETE FROM \"{measurement}\" WHERE {ToCondition(points)}", points, cancellationToken);
        // A predicate takes no parameters. In its strings, only backslashes and quotes need escaping.
        var tags = points.Tags.Select(tag =>
            $" AND {tag.Name}={InfluxBuckets.Quote(LineProtocol.TagAsStored(tag.Value))}"
        );
        return _connection.V2.DeleteAsync(
            options.GetBucket(points.Tenant),
            $"_measurement=\"{measurement}\"{string.Concat(tags)}",
            points.First,
            points.Last,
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
    ) =>
        (from < to ? await CountAsync(tenant, EventsMeasurement, userId, (from, to), cancellationToken) : 0)
        + await CountAsync(tenant, AnalysesMeasurement, userId, (MinTime, MaxTime), cancellationToken);

    /// <summary>Counts the most frequent field, because another program's points may lack the field <c>count</c>.</summary>
    async Task<long> CountAsync(
        string tenant,
        string measurement,
        string userId,
        (DateTime From, DateTime To) range,
        CancellationToken cancellationToken
    )
    {
        if (options.Api == InfluxApi.V1)
        {
            var points = Select(tenant, range.From, range.To, ("user_id", userId));
            var statement = $"SELECT count(*) FROM \"{measurement}\" WHERE {ToCondition(points)}";
            return InfluxResponse.Read(await RunV1Async(statement, points, cancellationToken), json =>
                json.GetProperty("results")[0].TryGetProperty("series", out var series)
                    ? series[0].GetProperty("values")[0].EnumerateArray().Skip(1).Max(n => n.Deserialize<long?>() ?? 0)
                    : 0
            );
        }
        const string Script = """
            from(bucket: bucket) |> range(start: since, stop: until)
              |> filter(fn: (r) => r._measurement == measurement and r.user_id == tagValue)
              |> count() |> group(columns: ["_field"]) |> sum() |> group() |> max() |> keep(columns: ["_value"])
            """;
        var parameters = new Dictionary<string, object>
        {
            ["bucket"] = options.GetBucket(tenant),
            ["measurement"] = measurement,
            ["since"] = range.From,
            ["until"] = range.To,
            ["tagValue"] = LineProtocol.TagAsStored(userId),
        };
        return await _connection.V2.CountAsync(Script, parameters, cancellationToken);
    }

    async Task<byte[]> RunV1Async(string statement, PointSelection points, CancellationToken cancellationToken)
    {
        var request = CreateQueryRequest(options.GetInfluxQlTarget(points.Tenant), statement, points);
        var response = await _connection.ReadAsync(request, cancellationToken);
        ThrowIfError(response);
        return response;
    }

    /// <summary>Returns an InfluxQL condition. <see cref="CreateQueryRequest"/> binds its parameters.</summary>
    internal static string ToCondition(PointSelection points) =>
        string.Concat(points.Tags.Select(tag => $"\"{tag.Name}\"::tag = ${tag.Name} AND "))
        + string.Create(CultureInfo.InvariantCulture, $"time >= {points.First} AND time <= {points.Last}");

    internal static HttpRequestMessage CreateQueryRequest(string target, string statement, PointSelection? points)
    {
        var values = (points?.Tags ?? []).ToDictionary(tag => tag.Name, tag => LineProtocol.TagAsStored(tag.Value));
        return new(HttpMethod.Post, $"query?{target}")
        {
            Content = new FormUrlEncodedContent([new("q", statement), new("params", JsonSerializer.Serialize(values))]),
        };
    }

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
