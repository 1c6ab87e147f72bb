using System.ComponentModel.DataAnnotations;
using System.Text;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Influx;

/// <summary>Each tenant's points have their own bucket, which Pipeline creates.</summary>
public sealed class TenantBucketTests
{
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("default", "events")]
    [InlineData("acme", "events_acme")]
    [InlineData("Acme-2", "events_Acme-2")]
    [InlineData("acme, production", "events_acme_2c_20production")]
    [InlineData("a_c3_a9", "events_a_5fc3_5fa9")]
    [InlineData("aé", "events_a_c3_a9")]
    [InlineData("mapped", "theirs")]
    public void A_bucket_name_is_derived_from_the_tenant_unless_it_is_configured(string tenant, string bucket) =>
        Assert.Equal(bucket, Options(("mapped", "theirs")).GetBucket(tenant));

    [Fact]
    public void Bucket_names_are_unique_and_short_enough_for_every_version()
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
    public void A_setting_that_would_make_two_tenants_share_a_bucket_is_rejected(
        string tenant,
        string bucket,
        string expectedError
    )
    {
        var options = Options(("b", "taken"), (tenant, bucket));
        Assert.Contains(options.Validate(new ValidationContext(options)), r =>
            r.ErrorMessage!.Contains(expectedError, StringComparison.Ordinal)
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
    public async Task A_tenant_bucket_is_created_with_the_retention_of_the_default_bucket()
    {
        await using var store = await InfluxStore.CreateAsync($"tenants_{Guid.NewGuid():N}");
        await AssertBucketIsCreatedAsync(store);
    }

    [Fact]
    public async Task A_tenant_database_on_InfluxDB_1_is_created_with_the_retention_of_the_default_database()
    {
        await using var influx = await OwnInfluxV1.StartAsync();
        await using var store = await influx.NewStoreAsync();
        await AssertBucketIsCreatedAsync(store);
    }

    static async Task AssertBucketIsCreatedAsync(InfluxStore store)
    {
        var options = OptionsFor(store);
        using var retention = new InfluxRetention(options);
        Assert.Null((await retention.EnsureAsync(TimeSpan.FromDays(30), Cancellation)).Problem);
        using var writer = new InfluxWriter(options);
        using var reader = new PerformanceReader(options);
        using var erasure = new InfluxErasure(options);
        var query = new PerformanceQuery("p", Noon, Noon.AddHours(1), TimeSpan.FromMinutes(5)) { Tenant = "acme" };
        Assert.True((await reader.ReadAsync(query, Cancellation)).IsEmpty);
        Assert.False(await erasure.HasBucketAsync("acme", Cancellation));
        var missing = await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("acme", Point(DateTime.UtcNow), Cancellation)
        );
        Assert.Equal(System.Net.HttpStatusCode.NotFound, missing.Status);

        // Two processes may find it missing at the same time.
        Assert.All(await Task.WhenAll(CreateBucketAsync(), CreateBucketAsync()), Assert.Null);
        Assert.True(await erasure.HasBucketAsync("acme", Cancellation));
        Assert.Equal(0, await writer.WriteAsync("acme", Point(DateTime.UtcNow), Cancellation));
        Assert.Equal(1, await writer.WriteAsync("acme", Point(DateTime.UtcNow.AddDays(-40)), Cancellation));
        Assert.Equal((0, 1), (await store.PointsAsync(), await store.ForTenant("acme").PointsAsync()));

        Task<string?> CreateBucketAsync() => writer.EnsureBucketAsync("acme", Cancellation);
    }

    static byte[] Point(DateTime time) =>
        Encoding.UTF8.GetBytes($"efficiency_events,user_id=u count=1i {(time - DateTime.UnixEpoch).Ticks * 100}");

    static InfluxOptions OptionsFor(InfluxStore store) =>
        new()
        {
            Url = store.Url,
            Api = store.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = store.Token,
            Org = store.Settings["Pipeline__Influx__Org"],
            Bucket = store.Bucket,
            // InfluxDB responds to no queries while another test drops a bucket.
            QueryTimeout = TimeSpan.FromMinutes(1),
        };
}
