using System.Net;

namespace Pipeline.Sinks.Influx;

/// <summary>The retention settings of a v2 bucket, or the default retention policy of a v1 database.</summary>
/// <param name="Id">The bucket's id or the policy's name.</param>
/// <param name="Duration">Zero means forever.</param>
readonly record struct BucketPolicy(string Id, TimeSpan Duration, TimeSpan ShardDuration)
{
    /// <summary>The bucket's organization, in v2.</summary>
    public string OrgId { get; init; } = "";
}

/// <param name="Error">Why the policy couldn't be read.</param>
/// <param name="IsMissing">The bucket doesn't exist, as opposed to being hidden from our token.</param>
readonly record struct BucketLookup(BucketPolicy? Policy, string? Error = null, bool IsMissing = false);

/// <summary>
/// Finds and creates v2 buckets and v1 databases. If InfluxDB rejects a request, the methods return the reason. They
/// throw <see cref="InfluxUnavailableException"/> only if a retry may help.
/// </summary>
sealed class InfluxBuckets(InfluxOptions options, InfluxConnection connection)
{
    public async Task<BucketLookup> ReadAsync(string bucket, CancellationToken cancellationToken)
    {
        try
        {
            if (options.Api == InfluxApi.V1)
                return InfluxResponse.Read(
                    await connection.ReadAsync(
                        CreateQueryRequest($"SHOW RETENTION POLICIES ON {Quote(bucket)}", bucket),
                        cancellationToken
                    ),
                    ParsePolicy
                );
            return await connection.V2.FindBucketAsync(bucket, cancellationToken) is { } policy
                ? new(policy)
                : new(
                    null,
                    $"The InfluxDB token can't read bucket {bucket}. Give it read and write permission on the organization's buckets."
                );
        }
        catch (InfluxUnavailableException e) when (e.IsRejection)
        {
            var isMissing =
                options.Api == InfluxApi.V1
                    ? await IsDatabaseMissingAsync(bucket, cancellationToken)
                    : e.Status == HttpStatusCode.NotFound && e.Message.Contains("\"bucket ", StringComparison.Ordinal);
            return new(null, e.Message, isMissing);
        }
    }

    /// <summary>
    /// Probes the database with an empty write, for which InfluxDB checks existence before permissions. A query would
    /// give non-admins the same error for a missing database as for a forbidden one.
    /// </summary>
    async Task<bool> IsDatabaseMissingAsync(string database, CancellationToken cancellationToken)
    {
        try
        {
            var path = $"write?db={Uri.EscapeDataString(database)}";
            await connection.ReadAsync(
                new(HttpMethod.Post, path) { Content = new StringContent("# none\n") },
                cancellationToken
            );
            return false;
        }
        catch (InfluxUnavailableException e) when (e.IsRejection)
        {
            return e.Status == HttpStatusCode.NotFound;
        }
    }

    /// <summary>Creates a bucket with the retention of the default bucket. An existing bucket isn't changed.</summary>
    /// <returns>Null if the bucket exists now, otherwise the reason.</returns>
    public async Task<string?> EnsureCreatedAsync(string bucket, CancellationToken cancellationToken)
    {
        // InfluxDB 3 creates a database on the first write to it.
        if (await connection.PingAsync(cancellationToken) == InfluxConnection.Version3)
            return null;
        if ((await ReadAsync(bucket, cancellationToken)).Policy is not null)
            return null;
        var defaultBucket = await ReadAsync(options.Bucket, cancellationToken);
        if (defaultBucket.Policy is not { } policy)
            return $"Bucket {bucket} wasn't created because the retention of bucket {options.Bucket} can't be read: {defaultBucket.Error}";
        var error = await ChangeAsync(
            bucket,
            CreateDatabaseStatement(bucket, policy),
            v2 => v2.CreateBucketAsync(bucket, policy, cancellationToken),
            cancellationToken
        );
        // Another process may have created it in the meantime.
        return
            error is null || (options.Api == InfluxApi.V2 && error.Contains("already exists", StringComparison.Ordinal))
            ? null
            : $"Bucket {bucket} is missing, and InfluxDB rejected the request to create it: {error}";
    }

    /// <summary>Makes a change with a v1 statement or a v2 call, depending on the configured API.</summary>
    /// <returns>Null on success, otherwise InfluxDB's error.</returns>
    public async Task<string?> ChangeAsync(
        string database,
        string v1Statement,
        Func<InfluxV2Api, Task> v2Call,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (options.Api == InfluxApi.V1)
                return InfluxResponse.Read(
                    await connection.ReadAsync(CreateQueryRequest(v1Statement, database), cancellationToken),
                    GetError
                );
            await v2Call(connection.V2);
            return null;
        }
        catch (InfluxUnavailableException e) when (e.IsRejection)
        {
            return e.Message;
        }
    }

    static string CreateDatabaseStatement(string database, BucketPolicy policy) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"CREATE DATABASE {Quote(database)} WITH DURATION {(policy.Duration == TimeSpan.Zero ? "INF" : $"{(long)policy.Duration.TotalSeconds}s")} SHARD DURATION {(long)policy.ShardDuration.TotalSeconds}s"
        );

    /// <summary>Creates a v2 token for Grafana that can read only this bucket.</summary>
    /// <returns>Null if InfluxDB doesn't let us create one.</returns>
    public async Task<string?> CreateReadTokenAsync(string bucket, CancellationToken cancellationToken)
    {
        if (options.Api == InfluxApi.V1 || (await ReadAsync(bucket, cancellationToken)).Policy is not { } policy)
            return null;
        try
        {
            return await connection.V2.CreateReadTokenAsync(policy, $"reads {bucket}", cancellationToken);
        }
        catch (InfluxUnavailableException e) when (e.IsRejection)
        {
            return null;
        }
    }

    /// <summary>Parses the default policy from a response to SHOW RETENTION POLICIES.</summary>
    static BucketLookup ParsePolicy(JsonElement response)
    {
        if (GetError(response) is { } error)
            return new(null, error, error.StartsWith("database not found", StringComparison.Ordinal));
        if (response.GetProperty("results")[0].TryGetProperty("series", out var series))
        {
            var columns = series[0].GetProperty("columns").EnumerateArray().Select(c => c.GetString()).ToList();
            // The v1 API of InfluxDB 2 returns no rows for a missing bucket.
            if (!series[0].TryGetProperty("values", out var rows))
                return new(null, "The InfluxDB database doesn't exist.", IsMissing: true);
            foreach (var row in rows.EnumerateArray())
                if (row[columns.IndexOf("default")].GetBoolean())
                    return new(
                        new BucketPolicy(
                            row[columns.IndexOf("name")].GetString()!,
                            InfluxRetention.ParseDuration(row[columns.IndexOf("duration")].GetString()!),
                            InfluxRetention.ParseDuration(row[columns.IndexOf("shardGroupDuration")].GetString()!)
                        )
                    );
        }
        return new(null, "The InfluxDB database has no default retention policy.");
    }

    /// <summary>Reads the error from the body, because the v1 API returns 200 for a failed statement.</summary>
    static string? GetError(JsonElement response) =>
        response.GetProperty("results")[0].TryGetProperty("error", out var error) ? error.GetString() : null;

    public static string Quote(string identifier) =>
        $"\"{identifier.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    static HttpRequestMessage CreateQueryRequest(string statement, string database) =>
        new(HttpMethod.Post, $"query?db={Uri.EscapeDataString(database)}")
        {
            Content = new FormUrlEncodedContent(new Dictionary<string, string> { ["q"] = statement }),
        };
}
