using System.Text.RegularExpressions;

namespace Pipeline.Sinks.Influx;

/// <summary>The retention period that InfluxDB reports.</summary>
/// <param name="InForce">The effective period. Null if it is unlimited or unknown.</param>
/// <param name="Problem">The reason why the configured period couldn't be applied, or null.</param>
sealed record PointRetention(TimeSpan? InForce, string? Problem);

/// <summary>
/// Sets the retention period of a v2 bucket, or of a v1 database's default retention policy. InfluxDB then drops
/// expired shards automatically.
/// </summary>
sealed partial class InfluxRetention(InfluxOptions options) : IDisposable
{
    readonly InfluxConnection _connection = new(options, options.Timeout, maxConnections: 1);

    InfluxBuckets Buckets => new(options, _connection);

    /// <summary>
    /// Sets the retention period and reads it back. If InfluxDB rejects the change, the error is returned instead of
    /// thrown, because everything else still works.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public Task<PointRetention> EnsureAsync(TimeSpan duration, CancellationToken cancellationToken) =>
        EnsureAsync(Topics.DefaultTenant, duration, cancellationToken);

    /// <inheritdoc cref="EnsureAsync(TimeSpan, CancellationToken)"/>
    /// <param name="tenant">The tenant whose bucket is changed. A bucket that isn't created yet is skipped.</param>
    public async Task<PointRetention> EnsureAsync(string tenant, TimeSpan duration, CancellationToken cancellationToken)
    {
        var bucket = options.GetBucket(tenant);
        if (!await CanDeletePointsAsync(cancellationToken))
            return new PointRetention(
                null,
                "InfluxDB 3 sets the retention period only when a database is created: "
                    + $"influxdb3 create database --retention-period {Math.Ceiling(duration.TotalHours)}h {bucket}"
            );
        var lookup = await Buckets.ReadAsync(bucket, cancellationToken);
        if (lookup.Policy is not { } policy)
            return new PointRetention(null, lookup.IsMissing && tenant != Topics.DefaultTenant ? null : lookup.Error);
        if (policy.Duration == duration)
            return new PointRetention(duration, null);
        // The shard group duration can't exceed the retention period. If it would, reset it to InfluxDB's default.
        var shardDuration = policy.ShardDuration > duration ? GetDefaultShardDuration(duration) : (TimeSpan?)null;
        var error = await Buckets.ChangeAsync(
            bucket,
            AlterStatement(bucket, policy.Id, duration, shardDuration),
            v2 => v2.SetRetentionAsync(policy.Id, duration, shardDuration, cancellationToken),
            cancellationToken
        );
        var actual = (await Buckets.ReadAsync(bucket, cancellationToken)).Policy?.Duration;
        return new PointRetention(
            actual == TimeSpan.Zero ? null : actual,
            actual == duration
                ? null
                : error ?? $"InfluxDB accepted the new retention period but still reports {actual}."
        );
    }

    /// <inheritdoc cref="InfluxErasure.CanDeletePointsAsync"/>
    public async Task<bool> CanDeletePointsAsync(CancellationToken cancellationToken) =>
        await _connection.PingAsync(cancellationToken) != InfluxConnection.Version3;

    /// <summary>Returns InfluxDB's documented default shard group duration for a retention period.</summary>
    public static TimeSpan GetDefaultShardDuration(TimeSpan duration) =>
        duration < TimeSpan.FromDays(2) ? TimeSpan.FromHours(1)
        : duration < TimeSpan.FromDays(180) ? TimeSpan.FromDays(1)
        : TimeSpan.FromDays(7);

    public static string AlterStatement(string database, string policy, TimeSpan duration, TimeSpan? shardDuration) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"ALTER RETENTION POLICY {InfluxBuckets.Quote(policy)} ON {InfluxBuckets.Quote(database)} DURATION {(long)duration.TotalSeconds}s{(shardDuration is { } length ? $" SHARD DURATION {(long)length.TotalSeconds}s" : "")}"
        );

    /// <summary>Parses a duration in the format of the v1 API, such as 168h0m0s.</summary>
    public static TimeSpan ParseDuration(string text)
    {
        if (GoDuration().Match(text) is not { Success: true } parts)
            throw new InfluxUnavailableException($"InfluxDB returned '{text}' instead of a duration such as 168h0m0s.");
        int Part(string name) =>
            parts.Groups[name].Success ? int.Parse(parts.Groups[name].ValueSpan, CultureInfo.InvariantCulture) : 0;
        return new TimeSpan(Part("h"), Part("m"), Part("s"));
    }

    [GeneratedRegex(@"^(?:(?<h>\d{1,9})h)?(?:(?<m>\d{1,9})m)?(?:(?<s>\d{1,9})s)?$")]
    private static partial Regex GoDuration();

    public void Dispose() => _connection.Dispose();
}
