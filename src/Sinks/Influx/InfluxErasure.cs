using System.Text.Json;
using Pipeline.Contracts;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Deletes and counts points in a tenant's bucket. It uses the delete API and Flux for v2, and InfluxQL for v1.
/// </summary>
sealed class InfluxErasure(InfluxOptions options) : IDisposable
{
    /// <summary>The timeout is long because a request may scan the whole bucket.</summary>
    static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The measurement names. Every point in both measurements has a <c>count</c> field.</summary>
    public const string Events = "efficiency_events",
        Analyses = "scheduled_analyses";

    /// <summary>The approximate range of InfluxDB's 64-bit nanosecond timestamps.</summary>
    public static readonly DateTime First = new(1700, 1, 1, 0, 0, 0, DateTimeKind.Utc),
        Last = new(2200, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    readonly InfluxConnection _connection = new(options, ScanTimeout, connectionsMax: 2);

    /// <summary>The longest time that an in-flight write can take.</summary>
    public TimeSpan WriteTimeout => options.Timeout;

    public string BucketOf(string tenant) => options.BucketOf(tenant);

    /// <summary>
    /// Checks whether the tenant's bucket exists. Tenants other than <c>default</c> get their bucket on the first
    /// write. A bucket that the token can't read is assumed to exist.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task<bool> HasBucketAsync(string tenant, CancellationToken stop) =>
        tenant == Topics.DefaultTenant
        || !(await new InfluxBuckets(options, _connection).ReadAsync(options.BucketOf(tenant), stop)).IsMissing;

    /// <summary>Checks whether the server can delete individual points. InfluxDB 3 can't.</summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public async Task<bool> DeletesPointsAsync(CancellationToken stop) =>
        await _connection.PingAsync(stop) != InfluxConnection.Version3;

    /// <summary>
    /// Deletes the user's event points in [from, to), which must be within InfluxDB's timestamp range. Also deletes all
    /// of the user's scheduled analysis points, because any of them may be based on those events.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">The delete failed, or its outcome is unknown.</exception>
    public async Task DeleteAsync(string tenant, string userId, DateTime from, DateTime to, CancellationToken stop)
    {
        var bucket = options.BucketOf(tenant);
        if (from < to)
            await DeleteAsync(bucket, Events, ("user_id", userId), (from, to), stop);
        await DeleteAsync(bucket, Analyses, ("user_id", userId), (First, Last), stop);
    }

    /// <summary>Deletes the event points of all users in [from, to).</summary>
    /// <exception cref="InfluxUnavailableException">The delete failed, or its outcome is unknown.</exception>
    public Task DeleteAllAsync(string tenant, DateTime from, DateTime to, CancellationToken stop) =>
        DeleteAsync(options.BucketOf(tenant), Events, null, (from, to), stop);

    /// <summary>Deletes the points of one tool's events in [from, to).</summary>
    public Task DeleteToolAsync(
        string tenant,
        string tool,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    ) => DeleteAsync(options.BucketOf(tenant), Events, ("tool", tool), (from, to), cancellationToken);

    async Task DeleteAsync(
        string bucket,
        string measurement,
        (string Name, string Value)? tag,
        (DateTime From, DateTime To) time,
        CancellationToken stop
    )
    {
        if (options.Api == InfluxApi.V1)
        {
            var ofTag = tag is null ? "" : $"\"{tag?.Name}\" = $tag_value AND ";
            Refuse(
                await _connection.ReadAsync(
                    Statement(
                        bucket,
                        $"DELETE FROM \"{measurement}\" WHERE {ofTag}time >= $since AND time < $until",
                        tag?.Value ?? "",
                        time
                    ),
                    stop
                )
            );
            return;
        }
        // A predicate takes no parameters. In its strings, only backslashes and quotes need escaping.
        var andTag = tag is var (name, value)
            ? $" AND {name}={InfluxBuckets.Quoted(LineProtocol.TagAsStored(value))}"
            : "";
        await _connection.V2.DeleteAsync(bucket, $"_measurement=\"{measurement}\"{andTag}", time.From, time.To, stop);
    }

    /// <summary>Counts the user's event points in [from, to), plus all of their scheduled analysis points.</summary>
    public async Task<long> CountAsync(string tenant, string userId, DateTime from, DateTime to, CancellationToken stop)
    {
        var bucket = options.BucketOf(tenant);
        return (from < to ? await CountAsync(bucket, Events, userId, (from, to), stop) : 0)
            + await CountAsync(bucket, Analyses, userId, (First, Last), stop);
    }

    async Task<long> CountAsync(
        string bucket,
        string measurement,
        string userId,
        (DateTime From, DateTime To) time,
        CancellationToken stop
    )
    {
        if (options.Api == InfluxApi.V1)
        {
            var answer = await _connection.ReadAsync(
                Statement(
                    bucket,
                    $"SELECT count(\"count\") FROM \"{measurement}\" WHERE \"user_id\" = $tag_value AND time >= $since AND time < $until",
                    userId,
                    time
                ),
                stop
            );
            Refuse(answer);
            return InfluxAnswer.Read(answer, json =>
                json.GetProperty("results")[0].TryGetProperty("series", out var series)
                    ? series[0].GetProperty("values")[0][1].GetInt64()
                    : 0
            );
        }
        const string script = """
            from(bucket: bucket) |> range(start: since, stop: until)
              |> filter(fn: (r) => r._measurement == measurement and r.user_id == user and r._field == "count")
              |> group() |> count() |> keep(columns: ["_value"])
            """;
        var parameters = new Dictionary<string, object>
        {
            ["bucket"] = bucket,
            ["measurement"] = measurement,
            ["since"] = time.From,
            ["until"] = time.To,
            ["user"] = LineProtocol.TagAsStored(userId),
        };
        return await _connection.V2.CountAsync(script, parameters, stop);
    }

    static HttpRequestMessage Statement(
        string bucket,
        string statement,
        string tagValue,
        (DateTime From, DateTime To) time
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
                            since = Nanoseconds(time.From),
                            until = Nanoseconds(time.To),
                        }
                    ),
                }
            ),
        };

    /// <summary>Throws if the response contains an error. The v1 API returns 200 for a failed statement.</summary>
    internal static void Refuse(byte[] answer)
    {
        var failure = InfluxAnswer.Read(answer, json =>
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

    static long Nanoseconds(DateTime time) => (time - DateTime.UnixEpoch).Ticks * 100;

    public void Dispose() => _connection.Dispose();
}
