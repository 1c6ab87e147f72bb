using System.Text;
using Pipeline.Hosting;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Erasure;

public sealed class InfluxErasureTargetTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_erasure_finishes_if_InfluxDB_cannot_delete_points_and_the_receipt_says_so()
    {
        await using var influx = await FakeInflux.StartAsync("3.4.1");
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        var id = await requests.CreateAsync("default", "u", null, null, Cancellation);
        var options = new InfluxOptions { Url = influx.Url, Bucket = "events" };
        using var erasure = new InfluxErasure(options);
        var target = new InfluxErasureTarget(
            erasure,
            new PointBuckets(store.Pool),
            requests,
            new Failpoints(),
            TimeProvider.System
        );
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.InfluxDb, Cancellation));
        Assert.Empty(await target.EraseAsync(request, Cancellation));
        Assert.Empty(await target.FindAsync(request, Cancellation));

        foreach (var name in (string[])[ErasureRequests.InfluxDb, ErasureRequests.Postgres])
            await requests.RecordAttemptAsync(
                id,
                name,
                new Dictionary<string, long>(),
                null,
                verified: true,
                Cancellation
            );
        var receipt = (await requests.ReadAsync(id, Cancellation))!;
        Assert.NotNull(receipt.FinishedAt);
        var kept = Assert.Single(receipt.ByAge);
        Assert.Equal((ErasureRequests.InfluxDb, "events", null), (kept.Store, kept.Name, kept.ExpiresBy));
        Assert.StartsWith("without limit: InfluxDB 3", kept.Note, StringComparison.Ordinal);
        Assert.Equal(0, await store.CountAsync("control.erasures WHERE user_id IS NOT NULL"));
    }

    /// <summary>
    /// Two tenants have a user with the same id. Until the points are rewritten, their older points share a bucket and
    /// are deleted together.
    /// </summary>
    [Theory]
    [InlineData(false, "default", 0, 1)]
    [InlineData(false, "acme", 2, 0)]
    [InlineData(true, "acme", 1, 0)]
    public async Task An_erasure_deletes_only_the_points_of_the_user_in_its_tenant(
        bool shared,
        string tenant,
        long defaultPoints,
        long acmePoints
    )
    {
        await using var influx = await InfluxStore.CreateAsync($"erased_{Guid.NewGuid():N}");
        await using var store = await Store.MigratedAsync();
        var options = new InfluxOptions
        {
            Url = influx.Url,
            Api = influx.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = influx.Token,
            Org = influx.Settings["Pipeline__Influx__Org"],
            Bucket = influx.Bucket,
        };
        using var writer = new InfluxWriter(options);
        Assert.Null(await writer.EnsureBucketAsync("acme", Cancellation));
        await influx.WriteAsync(Line(2023));
        await influx.WriteAsync(Line(2025));
        await writer.WriteAsync("acme", Encoding.UTF8.GetBytes(Line(2025)), Cancellation);
        if (shared)
            await store.ExecuteAsync("INSERT INTO control.point_buckets VALUES ('default', '2024-01-01Z')");

        var requests = new ErasureRequests(store.Pool);
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        var id = await requests.CreateAsync(tenant, "u", null, null, Cancellation);
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.Postgres,
            new Dictionary<string, long>(),
            null,
            true,
            Cancellation
        );
        using var erasure = new InfluxErasure(options);
        var target = new InfluxErasureTarget(
            erasure,
            new PointBuckets(store.Pool),
            requests,
            new Failpoints(),
            TimeProvider.System
        );
        await target.EraseAsync(
            Assert.Single(await requests.PendingAsync(ErasureRequests.InfluxDb, Cancellation)),
            Cancellation
        );
        Assert.Equal(
            (defaultPoints, acmePoints),
            (await influx.PointsAsync(), await influx.ForTenant("acme").PointsAsync())
        );

        static string Line(int year) =>
            $"efficiency_events,user_id=u count=1i {new DateTimeOffset(year, 6, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeSeconds()}000000000";
    }
}
