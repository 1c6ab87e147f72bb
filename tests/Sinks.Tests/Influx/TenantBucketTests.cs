using System.ComponentModel.DataAnnotations;
using System.Text;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Influx;

/// <summary>Each tenant's points have a bucket of their own, which the product makes.</summary>
public sealed class TenantBucketTests
{
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("default", "events")]
    [InlineData("acme", "events_acme")]
    [InlineData("Acme-2", "events_Acme-2")]
    [InlineData("acme, production", "events_acme_2c_20production")]
    [InlineData("a_c3_a9", "events_a_5fc3_5fa9")]
    [InlineData("aé", "events_a_c3_a9")]
    [InlineData("mapped", "theirs")]
    public void A_tenants_bucket_has_its_name(string tenant, string bucket) =>
        Assert.Equal(bucket, Options(("mapped", "theirs")).GetBucket(tenant));

    [Fact]
    public void Names_are_short_enough_for_every_version_and_never_those_of_another_tenant()
    {
        var tenants = new[] { "a", "_a", "__a", "A", " a", "a ", "a/b", "a.b", "a\"b", "é" }
            .Concat(Enumerable.Range(39, 4).Select(n => new string('a', n)))
            .Append(new string('漢', 128))
            .Append(new string('漢', 127))
            .ToList();
        var buckets = tenants.ConvertAll(new InfluxOptions().GetBucket);
        Assert.Distinct(buckets);
        Assert.All(buckets, b => Assert.Matches("^efficiency_events_[A-Za-z0-9_-]{1,40}$", b));
    }

    [Theory]
    [InlineData("default", "other", "tenant default")]
    [InlineData("a", "events", "already belongs to another tenant")]
    [InlineData("a", "taken", "already belongs to another tenant")]
    [InlineData("a", "events_b", "is reserved")]
    [InlineData("a", "", "is empty")]
    public void A_setting_by_which_two_tenants_would_share_a_bucket_is_refused(string tenant, string bucket, string why)
    {
        var options = Options(("b", "taken"), (tenant, bucket));
        Assert.Contains(options.Validate(new ValidationContext(options)), r =>
            r.ErrorMessage!.Contains(why, StringComparison.Ordinal)
        );
        Assert.Empty(Options(("a", "events_a"), ("b", "taken")).Validate(new ValidationContext(options)));
    }

    static InfluxOptions Options(params (string Tenant, string Bucket)[] given) =>
        new()
        {
            Url = new Uri("http://127.0.0.1:1"),
            Bucket = "events",
            TenantBuckets = given.ToDictionary(g => g.Tenant, g => g.Bucket, StringComparer.Ordinal),
        };

    [Fact]
    public async Task A_bucket_is_made_that_keeps_points_as_long_as_the_default_one()
    {
        await using var store = await InfluxStore.CreateAsync($"tenants_{Guid.NewGuid():N}");
        await IsMadeAsync(store);
    }

    [Fact]
    public async Task So_is_a_database_of_InfluxDB_1()
    {
        await using var influx = await OwnInfluxOne.StartAsync();
        await using var store = await influx.NewStoreAsync();
        await IsMadeAsync(store);
    }

    static async Task IsMadeAsync(InfluxStore store)
    {
        var options = Of(store);
        using var retention = new InfluxRetention(options);
        Assert.Null((await retention.EnsureAsync(TimeSpan.FromDays(30), Stop)).Problem);
        using var writer = new InfluxWriter(options);
        using var reader = new PerformanceReader(options);
        using var erasure = new InfluxErasure(options);
        var query = new PerformanceQuery("p", Noon, Noon.AddHours(1), TimeSpan.FromMinutes(5)) { Tenant = "acme" };
        Assert.True((await reader.ReadAsync(query, Stop)).IsEmpty);
        Assert.False(await erasure.HasBucketAsync("acme", Stop));
        var missing = await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("acme", Point(DateTime.UtcNow), Stop)
        );
        Assert.Equal(System.Net.HttpStatusCode.NotFound, missing.Status);

        // Two processes may find it missing at the same time.
        Assert.All(await Task.WhenAll(MakeAsync(), MakeAsync()), Assert.Null);
        Assert.True(await erasure.HasBucketAsync("acme", Stop));
        Assert.Equal(0, await writer.WriteAsync("acme", Point(DateTime.UtcNow), Stop));
        Assert.Equal(1, await writer.WriteAsync("acme", Point(DateTime.UtcNow.AddDays(-40)), Stop));
        Assert.Equal((0, 1), (await store.PointsAsync(), await store.Of("acme").PointsAsync()));

        Task<string?> MakeAsync() => writer.EnsureBucketAsync("acme", Stop);
    }

    static byte[] Point(DateTime time) =>
        Encoding.UTF8.GetBytes($"efficiency_events,user_id=u count=1i {(time - DateTime.UnixEpoch).Ticks * 100}");

    static InfluxOptions Of(InfluxStore store) =>
        new()
        {
            Url = store.Url,
            Api = store.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = store.Token,
            Org = store.Settings["Pipeline__Influx__Org"],
            Bucket = store.Bucket,
            // While another test drops a bucket, it answers nobody.
            QueryTimeout = TimeSpan.FromMinutes(1),
        };
}
