using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Tenants;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Influx;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Processors.Tests.Events;

/// <summary>
/// Each tenant's points go to its own bucket, and one tenant's failure doesn't affect the others. Uses real servers.
/// </summary>
public sealed class TenantPointWriterTests : IAsyncLifetime
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    Store _postgres = null!;
    InfluxStore _influx = null!;
    BucketFailures _bucketFailures = null!;

    public async ValueTask InitializeAsync()
    {
        _postgres = await Store.MigratedAsync();
        _influx = await InfluxStore.CreateAsync($"tenants_{Guid.NewGuid():N}");
        _bucketFailures = new BucketFailures(TimeProvider.System, NullLogger<BucketFailures>.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _influx.DisposeAsync();
        await _postgres.DisposeAsync();
    }

    InfluxWriter Writer(string? token = null) =>
        new(
            new InfluxOptions
            {
                Url = _influx.Url,
                Api = _influx.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
                Token = token ?? _influx.Token,
                Org = _influx.Settings["Pipeline__Influx__Org"],
                Bucket = _influx.Bucket,
            }
        );

    InfluxPoints Points(InfluxWriter writer) =>
        new(
            writer,
            new TenantPointWriter(writer, new PointBuckets(_postgres.Pool), _bucketFailures),
            TestBreaker.New(Dependencies.Influx)
        );

    [Fact]
    public async Task Points_of_one_batch_go_to_the_buckets_of_their_tenants()
    {
        using var writer = Writer();
        var points = Points(writer);
        var batch = new PointBatch(new(new Dictionary<string, AdmittedFields>(), TimeProvider.System));
        var record = new EventRecordReader(new TopicOptions { Name = "t" }, "id", TimeProvider.System);
        string[] tenants = ["acme", "default", "other", "acme", "default", "acme", "default"];
        foreach (var (i, tenant) in tenants.Index())
        {
            var read = Record(
                i,
                $$$"""{"event_type":"error","timestamp":"2024-01-01T00:00:00Z","user_id":"u{{{i}}}","project_id":"p","data":{"type":"t","message":"m"}}""".Bytes(),
                Header($"1;1704067200000;{tenant};b;{i};;;")
            );
            Assert.False(record.Read(read).Exists);
            batch.Add(i, record);
        }
        // The last one's user was erased.
        var ranges = batch.GroupByTenant(new HashSet<int> { 6 });
        Assert.Equal([new("default", 0, 2), new("acme", 2, 5), new("other", 5, 6)], ranges);
        foreach (var range in ranges)
            Assert.Equal(new PointWriteResult(0), await WriteAsync(points, range.Tenant, batch.GetLines(range)));
        Assert.Equal(["u1", "u4"], await UsersAsync(_influx));
        Assert.Equal(["u0", "u3", "u5"], await UsersAsync(_influx.ForTenant("acme")));
        Assert.Equal(["u2"], await UsersAsync(_influx.ForTenant("other")));
        Assert.Empty(_bucketFailures.All);
    }

    /// <summary>Retries, because a write fails once if creating its bucket was slow.</summary>
    static async Task<PointWriteResult> WriteAsync(InfluxPoints points, string tenant, ReadOnlyMemory<byte> lines)
    {
        while (true)
        {
            try
            {
                return await points.WriteAsync(tenant, lines, Cancellation);
            }
            catch (InfluxUnavailableException e) when (e.Message.Contains("was just created", StringComparison.Ordinal))
            { }
        }
    }

    static async Task<IEnumerable<string>> UsersAsync(InfluxStore store) =>
        (await store.CountsAsync("user_id")).Keys.Order(StringComparer.Ordinal);

    [Fact]
    public async Task A_bucket_that_the_token_cannot_create_affects_only_its_tenant()
    {
        if (_influx.IsV1)
            Assert.Skip("This test needs InfluxDB 2. Set INFLUXD to its binary.");
        using var writer = Writer(await _influx.CreateBucketTokenAsync());
        var points = Points(writer);
        var rejected = await WriteAsync(points, "acme", Line("a"));
        Assert.Contains("rejected the request to create it", rejected.SkipReason, StringComparison.Ordinal);
        Assert.Equal(new PointWriteResult(0), await WriteAsync(points, "default", Line("d")));
        var failure = Assert.Single(_bucketFailures.All);
        Assert.Equal(("acme", true), (failure.Tenant, failure.Refused));
        Assert.Equal(["d"], await UsersAsync(_influx));
        Assert.Empty(await UsersAsync(_influx.ForTenant("acme")));

        // If no tenant can write, the write is retried instead of skipped, because a token can be briefly invalid
        // during rotation.
        using var unauthorized = Writer("wrong");
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            Points(unauthorized).WriteAsync("other", Line("o"), Cancellation)
        );
        Assert.Single(_bucketFailures.All);
    }

    [Fact]
    public async Task At_most_100_tenants_get_a_bucket()
    {
        await _postgres.ExecuteAsync(
            "INSERT INTO control.point_buckets SELECT 'tenant-' || n FROM generate_series(1, 99) AS n"
        );
        using var writer = Writer();
        var points = Points(writer);
        Assert.Null((await WriteAsync(points, "last", Line("u"))).SkipReason);
        foreach (var tenant in (string[])["one more", "and another"])
            Assert.StartsWith(
                "100 tenants already have InfluxDB buckets",
                (await WriteAsync(points, tenant, Line("u"))).SkipReason,
                StringComparison.Ordinal
            );
        Assert.Null((await WriteAsync(points, "tenant-7", Line("u"))).SkipReason);
        Assert.Equal("*", Assert.Single(_bucketFailures.All).Tenant);
        Assert.Equal(100, await _postgres.CountAsync("control.point_buckets"));
    }

    static byte[] Line(string user) => $"efficiency_events,user_id={user} count=1i 1704067200000000000\n".Bytes();
}
