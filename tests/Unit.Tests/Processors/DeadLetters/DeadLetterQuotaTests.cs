using System.ComponentModel.DataAnnotations;
using Pipeline.Processors.DeadLetters;

namespace Pipeline.Unit.Tests.Processors.DeadLetters;

public sealed class DeadLetterQuotaTests
{
    static readonly DateTimeOffset Start = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);
    readonly ManualClock _clock = new(Start);

    [Fact]
    public void A_new_quota_reports_no_floods() => Assert.Empty(Quota().GetFloods());

    [Theory]
    [InlineData(1998, 999, false)]
    [InlineData(1000, 1000, true)]
    [InlineData(2000, 1000, true)]
    [InlineData(2001, 1000, false)]
    [InlineData(1_000_000, 400_000, false)]
    public void A_flood_needs_both_the_minimum_count_and_the_minimum_ratio(long records, long deadLetters, bool floods)
    {
        var quota = Quota();
        quota.RecordBatch("t", records, deadLetters);
        Assert.Equal(floods, quota.GetFloods().Count == 1);
    }

    [Fact]
    public void A_flood_is_reported_with_its_counts_and_expires_one_window_after_it_was_last_seen()
    {
        var quota = Quota();
        quota.RecordBatch("t", 700, 700);
        _clock.Advance(TimeSpan.FromSeconds(10));
        quota.RecordBatch("t", 500, 300);
        Assert.Equal([new Flood("t", 1000, 1200, Start.AddSeconds(70))], quota.GetFloods());
        _clock.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal([new Flood("t", 1000, 1200, Start.AddSeconds(70))], quota.GetFloods());
        quota.RecordBatch("t", 1, 1);
        Assert.Equal([new Flood("t", 1001, 1201, Start.AddSeconds(90))], quota.GetFloods());
    }

    [Fact]
    public void A_flood_ends_when_its_window_has_passed()
    {
        var quota = Quota();
        quota.RecordBatch("t", 1000, 1000);
        _clock.Advance(TimeSpan.FromSeconds(60) - TimeSpan.FromTicks(1));
        Assert.Single(quota.GetFloods());
        _clock.Advance(TimeSpan.FromTicks(1));
        Assert.Empty(quota.GetFloods());
        quota.RecordBatch("t", 1, 1);
        Assert.Empty(quota.GetFloods());
    }

    [Fact]
    public void Valid_records_do_not_extend_a_flood()
    {
        var quota = Quota();
        quota.RecordBatch("t", 5000, 5000);
        _clock.Advance(TimeSpan.FromSeconds(30));
        quota.RecordBatch("t", 100, 0);
        Assert.Equal(Start.AddSeconds(60), Assert.Single(quota.GetFloods()).Until);
    }

    [Fact]
    public void A_low_rate_of_dead_letters_is_never_a_flood()
    {
        var quota = Quota();
        for (var i = 0; i < 1000; i++)
        {
            quota.RecordBatch("t", 80, 80);
            Assert.Empty(quota.GetFloods());
            _clock.Advance(TimeSpan.FromSeconds(5));
        }
    }

    [Fact]
    public void Tenants_are_counted_separately()
    {
        var quota = Quota();
        quota.RecordBatch("b", 2000, 2000);
        quota.RecordBatch("a", 5000, 1000);
        quota.RecordBatch("B", 1500, 1500);
        Assert.Equal(["B", "b"], quota.GetFloods().Select(f => f.Tenant).Order(StringComparer.Ordinal));
        // If tenants were counted together, the valid records of one would lower the ratio of the others.
        Assert.Equal([2000, 1500], quota.GetFloods().Select(f => f.DeadLetters).OrderDescending());
    }

    [Fact]
    public void The_tenant_limit_evicts_the_longest_idle_tenant_and_flooding_tenants_last()
    {
        var quota = Quota(new DeadLetterQuotaOptions { TenantsMax = 3 });
        foreach (var (tenant, deadLetters) in ((string, long)[])[("flood", 1000), ("silent", 999), ("loud", 999)])
        {
            quota.RecordBatch(tenant, deadLetters, deadLetters);
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
        quota.RecordBatch("new", 1, 1);
        quota.RecordBatch("loud", 1, 1);
        quota.RecordBatch("silent", 1, 1);
        Assert.Equal(["flood", "loud"], quota.GetFloods().Select(f => f.Tenant));
    }

    [Fact]
    public void The_quota_matches_a_reference_model_that_keeps_every_batch()
    {
        var random = CurrentTest.NewRandom();
        var options = new DeadLetterQuotaOptions
        {
            Window = TimeSpan.FromSeconds(12),
            DeadLettersMin = 10,
            Ratio = 0.5,
        };
        var quota = Quota(options);
        var all = new List<(long Second, string Tenant, int Records, int DeadLetters)>();
        var trips = new Dictionary<string, long>();
        var floods = 0;
        for (long second = 0; second < 5000; )
        {
            var (tenant, records) = ($"t{random.Next(3)}", random.Next(8));
            var deadLetters = random.Next(records + 1);
            quota.RecordBatch(tenant, records, deadLetters);
            all.Add((second, tenant, records, deadLetters));
            // The window has one-second buckets: the current one and the eleven before it.
            var seen = all.Where(c => c.Tenant == tenant && c.Second > second - 12).ToList();
            if (
                deadLetters > 0
                && seen.Sum(c => c.DeadLetters) >= 10
                && seen.Sum(c => c.DeadLetters) >= 0.5 * seen.Sum(c => c.Records)
            )
                trips[tenant] = second;
            var expected = trips
                .Where(t => second - t.Value < 12)
                .Select(t => (t.Key, Start.AddSeconds(t.Value + 12)))
                .Order()
                .ToList();
            Assert.Equal(expected, quota.GetFloods().Select(f => (f.Tenant, f.Until)));
            floods += expected.Count;
            var pause = random.Next(4) == 0 ? random.Next(30) : random.Next(2);
            second += pause;
            _clock.Advance(TimeSpan.FromSeconds(pause));
            all.RemoveAll(c => c.Second < second - 12);
        }
        Assert.True(floods > 100, $"{floods} floods occurred, which is too few for a meaningful test");
    }

    [Fact]
    public void Counting_from_many_threads_loses_nothing()
    {
        var quota = Quota();
        Parallel.For(0, 1000, _ => quota.RecordBatch("t", 2, 1));
        Assert.Equal((1000, 2000), quota.GetFloods() is [{ } flood] ? (flood.DeadLetters, flood.Records) : default);
    }

    [Fact]
    public void The_defaults_are_valid()
    {
        var options = new DeadLetterQuotaOptions();
        Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);
        Assert.Equal(
            (TimeSpan.FromSeconds(60), 1000, 0.5, 1000),
            (options.Window, options.DeadLettersMin, options.Ratio, options.TenantsMax)
        );
    }

    DeadLetterQuota Quota(DeadLetterQuotaOptions? options = null) =>
        new(options ?? new DeadLetterQuotaOptions(), _clock);
}
