using Pipeline.Ingest.Tests.Access;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Advisor.Tuning;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Examples;

namespace Pipeline.Operations.Tests.Advisor;

/// <summary>Snapshots in PostgreSQL, and the advice that is read from them.</summary>
public sealed class AdviceReaderTests
{
    static readonly TuningStep Step = new("node-1:7", "BatchEventsMax", 10, 40, "kept", 1, 2);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static async Task SaveAsync(Store store, Snapshot snapshot, IEnumerable<int> minutesAgo, TuningStep? step = null)
    {
        foreach (var minutes in minutesAgo)
            await new SnapshotStore(store.Pool, new()).SaveAsync(
                snapshot,
                step,
                TimeSpan.FromMinutes(minutes),
                Cancellation
            );
    }

    static Task<DateTime> NewestAsync(Store store) =>
        store.Database.ValueAsync<DateTime>("SELECT max(at) FROM control.snapshots");

    [Fact]
    public async Task Advice_for_an_earlier_time_ignores_later_snapshots()
    {
        await using var store = await Store.MigratedAsync();
        var reader = new AdviceReader(store.Pool, new());
        var flooded = With(Behind) with { Tenants = new TenantLoad("\"<b>\0 ü", 9, 10) };
        await SaveAsync(store, Processor with { Tenants = new TenantLoad("other", 9, 10) }, [120]);
        await SaveAsync(store, flooded, [30]);
        var then = await NewestAsync(store);
        await SaveAsync(store, Processor, [0], Step);

        var earlier = await reader.ReadAsync(then, Cancellation);
        var later = await reader.ReadAsync(await NewestAsync(store), Cancellation);

        Assert.Equal(("tenant", 0), (earlier.Bottleneck?.Kind, earlier.TuningSteps.Count));
        Assert.Contains(flooded.Tenants.Top, earlier.Summary, StringComparison.Ordinal);
        Assert.Equal(("ok", 75), (later.State, later.Score));
        Assert.Equal([Step with { At = later.At }], later.TuningSteps);
    }

    [Fact]
    public async Task Current_advice_reports_stopped_processors_although_their_last_snapshot_is_recent()
    {
        await using var store = await Store.MigratedAsync();
        var reader = new AdviceReader(store.Pool, new());
        await SaveAsync(store, Processor, [0]);

        var current = await reader.ReadCurrentAsync(Cancellation);

        Assert.Equal(
            ("limited", "consumer_stopped", "No processor is running.", null),
            (current.State, current.Bottleneck?.Kind, current.Summary, current.Headroom)
        );
        Assert.Equal("ok", (await reader.ReadAsync(await NewestAsync(store), Cancellation)).State);
    }

    [Fact]
    public async Task Trends_compare_with_the_baseline_and_with_the_previous_version()
    {
        await using var store = await Store.MigratedAsync();
        var reader = new AdviceReader(store.Pool, new());
        Assert.Null(await reader.SaveBaselineAsync(Cancellation));
        await SaveAsync(store, Processor, [3, 2, 1]);
        Assert.NotNull(await reader.SaveBaselineAsync(Cancellation));
        var upgraded = Processor with { Version = "2.0", Resources = Processor.Resources with { CpuS = 18 } };
        await SaveAsync(store, upgraded, [-2, -3, -4]);

        var advice = await reader.ReadAsync(await NewestAsync(store), Cancellation);

        Assert.Equal(
            [("baseline", "cpu_per_event", 0.5), ("previous_version", "cpu_per_event", 0.5)],
            advice.Trends.Where(t => t.Change != 0).Select(t => (t.Against, t.Metric, t.Change))
        );
        Assert.Equal(
            (true, false),
            (await reader.DeleteBaselineAsync(Cancellation), await reader.DeleteBaselineAsync(Cancellation))
        );
    }

    [Fact]
    public async Task Snapshots_and_steps_are_kept_for_90_days()
    {
        await using var store = await Store.MigratedAsync();

        await SaveAsync(store, Processor, [91 * 1440, 89 * 1440, 0], Step);

        Assert.Equal(
            (2, 2),
            (await store.CountAsync("control.snapshots"), await store.CountAsync("control.tuning_steps"))
        );
    }

    [Theory]
    [InlineData("2001-01-01T00:00:00Z", 200)]
    [InlineData("9999-12-31T23:59:59Z", 200)]
    [InlineData("yesterday", 400)]
    [InlineData("%00", 400)]
    public async Task The_at_parameter_must_be_a_valid_time(string at, int status)
    {
        var ingest = await GuardedIngest.GetAsync();

        var response = await ingest.GetAsync($"/api/v1/ops/advice?at={at}", await ingest.KeyAsync("operator"));

        Assert.Equal(status, response.Status);
        if (status == 200)
            Assert.Equal("unknown", response.Json.GetProperty("state").GetString());
    }
}
