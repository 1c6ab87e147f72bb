using System.Globalization;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Events that last hours count each slot once, and an erasure of a neighboring range leaves them intact.
/// </summary>
public sealed class LongDurationsTests
{
    const int Partitions = 3;

    static readonly TimeSpan[] Limits =
    [
        TimeSpan.FromHours(8),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(30),
        TimeSpan.FromHours(3),
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 4)];

    /// <summary>One large mask took 45 minutes; a long scene took seven hours and a quarter, over midnight.</summary>
    [Theory]
    [InlineData("2026-12-10T10:45:00Z", 2_700_000)]
    [InlineData("2026-12-11T03:10:05Z", 26_100_000)]
    public async Task A_long_annotation_counts_if_the_limit_allows_it(string at, int ms)
    {
        foreach (
            var (longest, counts) in ((TimeSpan, bool)[])
                [(MaxDurationStore.Max, true), (MaxDurationStore.Default, false)]
        )
        {
            await using var store = await MetricsStore.CreateAsync();
            await new MaxDurationStore(store.Pool).SetAsync(longest, Cancellation);
            var mask = Annotation(at, ms) with { DurationMsMax = longest.TotalMilliseconds };
            await store.WriteAsync([mask], _ => 0, () => 1);
            var metrics = (await store.Reader.ReadAsync(new MetricsQuery("default", "u", null), Cancellation)).Values();
            Assert.Equal(
                counts ? (ms, ms, (ms / 1000) + 10, 0) : (0, null, 10, 1),
                (
                    (int)metrics.TotalTime,
                    (int?)metrics.AvgAnnotationTime,
                    (int)metrics.ActiveTimeS!,
                    (int)metrics.DurationOutliers
                )
            );
            Assert.Equal(
                counts ? ms.ToString(CultureInfo.InvariantCulture) : "nothing",
                await store.Database.ValueAsync<string>(
                    "SELECT coalesce(round(avg_annotation_time)::text, 'nothing') FROM pipeline.user_stats"
                )
            );
            foreach (
                var window in (Window[])
                    [
                        Window.Of("2026-12-10T10:00:00Z", "2026-12-10T10:15:00Z"),
                        Window.Of("2026-12-10T21:15:00Z", "2026-12-11T00:00:00Z"),
                    ]
            )
                await AgreementTests.CompareAsync(
                    store.Reader,
                    MetricsOracle.Of([mask]),
                    new OracleQuery { User = "u", Window = window }
                );
        }
    }

    /// <summary>
    /// The limit changes repeatedly while events arrive. Then ranges are erased next to events counted with each limit.
    /// </summary>
    [Theory]
    [Release]
    [MemberData(nameof(Seeds))]
    public async Task Events_keep_the_limit_they_were_counted_with_even_next_to_an_erasure(int seed)
    {
        var random = new Random(seed);
        await using var store = await MetricsStore.CreateAsync();
        var trace = new List<TraceEvent>();
        var sent = Traces.Of(seed, 300, (int)Limits[0].TotalMilliseconds).ToArray();
        foreach (var part in sent.Chunk((sent.Length / 6) + 1))
        {
            var longest = Limits[random.Next(Limits.Length)];
            await new MaxDurationStore(store.Pool).SetAsync(longest, Cancellation);
            var events = part.Select(e => e with { DurationMsMax = longest.TotalMilliseconds }).ToList();
            await store.WriteAsync(events, _ => random.Next(Partitions), () => random.Next(1, 60));
            trace.AddRange(events);
            if (random.Next(2) == 0)
                await store.RollUpAsync(DateTime.UtcNow);
        }
        var erasures = new List<IEnumerable<TraceEvent>>();
        await AssertAsync(store, trace, erasures, random);
        for (var round = 0; round < 4; round++)
        {
            var oracle = MetricsOracle.Of(trace);
            var user = oracle.Users[random.Next(oracle.Users.Count)];
            var times = oracle.ProjectsOf(user).Select(p => p.LastActivity.UtcDateTime).ToList();
            if (times.Count == 0)
                continue;
            var last = times[random.Next(times.Count)];
            var to = last.AddTicks(-(last.Ticks % TimeSpan.TicksPerHour)).AddMinutes(15 * random.Next(-8, 5));
            var window = new Window(to.AddMinutes(-15 * random.Next(1, 12)), to);
            await store.EraseAsync(user, window.From!.Value.UtcDateTime, window.To!.Value.UtcDateTime);
            await store.FollowAsync();
            var isErased = trace.ToLookup(e => ErasureTests.UserOf(e) == user && ErasureTests.Occurred(e, window));
            (trace, erasures) = ([.. isErased[false]], [.. erasures, isErased[true]]);
            await AssertAsync(store, trace, erasures, random);
        }
        await store.RollUpAsync(DateTime.UtcNow);
        await AssertAsync(store, trace, erasures, random);
    }

    static async Task AssertAsync(
        MetricsStore store,
        List<TraceEvent> trace,
        List<IEnumerable<TraceEvent>> erasures,
        Random random
    )
    {
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace, erasures: [.. erasures]), random);
    }

    static TraceEvent Annotation(string at, int ms) =>
        new(
            $$$"""{"event_id":"{{{Guid.NewGuid()}}}","event_type":"annotation","timestamp":"{{{at}}}","user_id":"u","project_id":"p","data":{"type":"create","annotationType":"mask","duration":{{{ms}}},"success":true}}""",
            DateTimeOffset.Parse(at, System.Globalization.CultureInfo.InvariantCulture)
        );
}
