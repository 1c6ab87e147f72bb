using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Contracts;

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
    readonly InfluxConnection _connection = new(options, options.Timeout, connectionsMax: 1);

    InfluxBuckets Buckets => new(options, _connection);

    /// <summary>
    /// Sets the retention period and reads it back. If InfluxDB rejects the change, the error is returned instead of
    /// thrown, because everything else still works.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public Task<PointRetention> EnsureAsync(TimeSpan duration, CancellationToken stop) =>
        EnsureAsync(Topics.DefaultTenant, duration, stop);

    /// <inheritdoc cref="EnsureAsync(TimeSpan, CancellationToken)"/>
    /// <param name="tenant">The tenant whose bucket is changed. A bucket that isn't created yet is skipped.</param>
    public async Task<PointRetention> EnsureAsync(string tenant, TimeSpan duration, CancellationToken stop)
    {
        var bucket = options.BucketOf(tenant);
        if (!await DeletesPointsAsync(stop))
            return new PointRetention(
                null,
                "InfluxDB 3 sets the retention period only when a database is created: "
                    + $"influxdb3 create database --retention-period {Math.Ceiling(duration.TotalHours)}h {bucket}"
            );
        var found = await Buckets.ReadAsync(bucket, stop);
        if (found.Policy is not { } policy)
            return new PointRetention(null, found.IsMissing && tenant != Topics.DefaultTenant ? null : found.Problem);
        if (policy.Duration == duration)
            return new PointRetention(duration, null);
        // The shard group duration can't exceed the retention period. If it would, reset it to InfluxDB's default.
        var shard = policy.Shard > duration ? DefaultShard(duration) : (TimeSpan?)null;
        var problem = await Buckets.ChangeAsync(
            bucket,
            AlterStatement(bucket, policy.Id, duration, shard),
            v2 => v2.SetRetentionAsync(policy.Id, duration, shard, stop),
            stop
        );
        var now = (await Buckets.ReadAsync(bucket, stop)).Policy?.Duration;
        return new PointRetention(
            now == TimeSpan.Zero ? null : now,
            now == duration ? null : problem ?? $"InfluxDB accepted the new retention period but still reports {now}."
        );
    }

    /// <inheritdoc cref="InfluxErasure.DeletesPointsAsync"/>
    public async Task<bool> DeletesPointsAsync(CancellationToken stop) =>
        await _connection.PingAsync(stop) != InfluxConnection.Version3;

    /// <summary>Returns InfluxDB's documented default shard group duration for a retention period.</summary>
    public static TimeSpan DefaultShard(TimeSpan duration) =>
        duration < TimeSpan.FromDays(2) ? TimeSpan.FromHours(1)
        : duration < TimeSpan.FromDays(180) ? TimeSpan.FromDays(1)
        : TimeSpan.FromDays(7);

    public static string AlterStatement(string database, string policy, TimeSpan duration, TimeSpan? shard) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"ALTER RETENTION POLICY {InfluxBuckets.Quoted(policy)} ON {InfluxBuckets.Quoted(database)} DURATION {(long)duration.TotalSeconds}s{(shard is { } length ? $" SHARD DURATION {(long)length.TotalSeconds}s" : "")}"
        );

    /// <summary>Parses a duration in the format of the v1 API, such as 168h0m0s.</summary>
    public static TimeSpan Duration(string text)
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
