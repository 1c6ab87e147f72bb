using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Features.Statistics.Insights;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Metrics;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>Compares the product with the oracle, which shares no code with it.</summary>
public sealed class AgreementTests
{
    const int Partitions = 3,
        Traces = 4;

    static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    internal static int Seed =>
        int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_TEST_SEED"), out var seed) ? seed : 20261121;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Seed, Traces)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Any_order_split_and_repetition_of_a_trace_agrees_with_the_oracle(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        var oracle = MetricsOracle.Of(trace);
        await using var store = await MetricsStore.CreateAsync();
        // Shuffle the events, repeat some, and spread them over random partitions and batches.
        var sent = trace.Concat(trace.Where(_ => random.Next(8) == 0)).ToArray();
        random.Shuffle(sent);
        await store.WriteAsync(sent, _ => random.Next(Partitions), () => random.Next(1, 60));
        await AssertAgreesAsync(store.Reader, oracle, random);
    }

    [Fact]
    public async Task Partitions_that_write_the_same_objects_at_the_same_time_agree_with_the_oracle()
    {
        var random = new Random(Seed);
        var trace = Oracle.Traces.Of(Seed, 900);
        await using var store = await MetricsStore.CreateAsync();
        var parts = trace
            .GroupBy(_ => random.Next(Partitions))
            .Select(p => (p.Key, Events: p.ToList(), Random: new Random(random.Next())))
            .ToList();
        var writers = await Task.WhenAll(parts.Select(p => store.AcquireWriterAsync(p.Key)));
        await Task.WhenAll(
            parts.Select((p, i) => MetricsStore.WriteAsync(writers[i], p.Key, p.Events, () => p.Random.Next(1, 25)))
        );
        await store.FollowAsync();
        await AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace), random);
    }

    /// <summary>Keeps the order of the trace, because the first committed copy decides the time of receipt.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Data_quality_agrees_with_the_oracle(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        var oracle = MetricsOracle.Of(trace);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => 0, () => random.Next(1, 60));
        var reader = new QualityReader(store.Pool);
        foreach (var project in oracle.Projects.Append(null))
        {
            var buckets = oracle.QualityByReceipt(project);
            var middle = buckets[buckets.Count / 2].Bucket;
            foreach (
                var window in (Window[])[Window.Open, new(null, middle), new(middle.AddHours(-3), middle.AddHours(1))]
            )
                await CompareAsync(reader, project, window, oracle.Quality(project, window));
            foreach (var (bucket, quality) in buckets.OrderBy(_ => random.Next()).Take(20))
                await CompareAsync(reader, project, new Window(bucket, bucket.AddMinutes(15)), quality);
        }
    }

    /// <summary>Covers what the endpoints for teams, exports and insights read.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Members_tools_and_hours_agree_with_the_oracle(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        var oracle = MetricsOracle.Of(trace);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => random.Next(Partitions), () => random.Next(1, 60));
        var cancellationToken = TestContext.Current.CancellationToken;
        var reader = new MemberReader(store.Pool);
        var all = new List<Member>();
        for (Member? after = null; ; after = all[^1])
        {
            var page = await reader.ReadAsync(new(Topics.DefaultTenant, null, null), after, 3, cancellationToken);
            all.AddRange(page);
            if (page.Count < 3)
                break;
        }
        Assert.Equal(
            oracle.Projects.SelectMany(p => oracle.UsersOf(p).Select(u => (p, u.User))),
            all.Select(m => (m.ProjectId, m.UserId))
        );
        foreach (var user in oracle.Users)
        {
            Assert.Equal(
                all.Where(m => m.UserId == user),
                await reader.ReadAsync(new(Topics.DefaultTenant, user, null), null, 100, cancellationToken)
            );
            var query = new MetricsQuery(Topics.DefaultTenant, user, null);
            var tools = await store.Reader.ReadAsync(query with { Split = MetricsSplit.Tool }, cancellationToken);
            foreach (var tool in oracle.Tools)
                Assert.Empty(
                    oracle
                        .User(user, new OracleQuery { Tool = tool })
                        .DifferencesFrom(JsonSerializer.SerializeToElement(tools.ValuesAt(tool, 0), Json))
                );
            var types = await store.Reader.ReadAsync(
                query with
                {
                    Split = MetricsSplit.AnnotationType,
                },
                cancellationToken
            );
            foreach (var type in oracle.AnnotationTypes)
                Assert.Empty(
                    oracle
                        .User(user, new OracleQuery { AnnotationType = type })
                        .DifferencesFrom(JsonSerializer.SerializeToElement(types.ValuesAt(type, 0), Json))
                );
            foreach (var zone in Oracle.Traces.Zones.Select(TimeZoneInfo.FindSystemTimeZoneById))
                await CompareWorkPatternAsync(store, oracle, query, zone);
            var raw = await new RawCountsReader(store.Pool).ReadAsync(query, cancellationToken);
            foreach (var by in raw.GroupBy(r => r.By).Where(g => g.Key != RawCountsBy.AnnotationType))
                Assert.Equal(oracle.User(user).Events, by.Sum(r => r.Events));
            Assert.Equal(
                oracle.User(user).TotalAnnotations,
                raw.Where(r => r.By == RawCountsBy.AnnotationType).Sum(r => r.Events)
            );
        }
    }

    /// <summary>Groups the oracle's hourly series by local time.</summary>
    static async Task CompareWorkPatternAsync(
        MetricsStore store,
        MetricsOracle oracle,
        MetricsQuery query,
        TimeZoneInfo zone
    )
    {
        var pattern = await new WorkPatternReader(store.Pool).ReadAsync(
            query,
            zone,
            TestContext.Current.CancellationToken
        );
        var hours = oracle
            .Series(new OracleQuery { User = query.UserId }, BucketSize.Hour, zone)
            .Select(b => (Local: TimeZoneInfo.ConvertTime(b.Window.From!.Value, zone), b.Metrics))
            .ToList();
        foreach (var (hour, sums) in pattern.Hours.Index())
        {
            var expected = hours.Where(h => h.Local.Hour == hour).Select(h => h.Metrics).ToList();
            Assert.Equal(
                (
                    expected.Sum(f => f.ActiveTimeS),
                    expected.Sum(f => f.TotalAnnotations),
                    expected.Sum(f => f.AnnotationsCompleted)
                ),
                (sums.ActiveSlots * 10, sums.Annotations, sums.Completed)
            );
        }
        foreach (var (day, sums) in pattern.Weekdays.Index())
            Assert.Equal(
                hours.Where(h => ((int)h.Local.DayOfWeek + 6) % 7 == day).Sum(h => h.Metrics.ActiveTimeS),
                sums.ActiveSlots * 10
            );
        Assert.Equal(
            hours.Where(h => h.Metrics.ActiveTimeS > 0).Select(h => h.Local.Date).Distinct().Count(),
            pattern.ActiveDays
        );
    }

    static async Task CompareAsync(QualityReader reader, string? project, Window window, Quality expected)
    {
        var query = new MetricsQuery(Topics.DefaultTenant, null, project)
        {
            Edges = [window.From?.UtcDateTime ?? TimeLimits.Beginning, window.To?.UtcDateTime ?? TimeLimits.End],
        };
        var sums = (await reader.ReadAsync(query, TestContext.Current.CancellationToken)).Single();
        var differences = expected
            .DifferencesFrom(
                JsonSerializer.SerializeToElement(new QualityMetrics(sums, (project is not null, false)), Json)
            )
            .ToList();
        Assert.True(differences.Count == 0, $"{project} {window}\n{string.Join('\n', differences)}");
    }

    internal static async Task AssertAgreesAsync(MetricsReader reader, MetricsOracle oracle, Random random)
    {
        var times = oracle.Users.SelectMany(u => oracle.ProjectsOf(u)).Select(p => p.LastActivity).Order().ToList();
        var middle = BucketStart(times[times.Count / 2]);
        Window[] windows = [Window.Open, new(middle.AddHours(-2), middle.AddHours(3)), new(null, middle)];
        foreach (var window in windows)
        {
            foreach (var project in oracle.Projects)
                await CompareAsync(reader, oracle, new OracleQuery { Projects = [project], Window = window });
            foreach (var user in oracle.Users)
            {
                await CompareAsync(
                    reader,
                    oracle,
                    new OracleQuery
                    {
                        User = user,
                        Window = window,
                        GapS = random.Next(30, 601),
                    }
                );
                await CompareAsync(
                    reader,
                    oracle,
                    new OracleQuery
                    {
                        User = user,
                        Projects = [oracle.Projects[random.Next(oracle.Projects.Count)]],
                        Window = window,
                    }
                );
            }
            foreach (var tool in oracle.Tools)
                await CompareAsync(
                    reader,
                    oracle,
                    new OracleQuery
                    {
                        Projects = [oracle.Projects[0]],
                        Tool = tool,
                        Window = window,
                    }
                );
            foreach (var type in oracle.AnnotationTypes)
                await CompareAsync(
                    reader,
                    oracle,
                    new OracleQuery
                    {
                        User = oracle.Users[0],
                        AnnotationType = type,
                        Tool = random.Next(2) == 0 ? oracle.Tools[0] : null,
                        Window = window,
                    }
                );
        }
        Assert.False(
            (
                await reader.ReadAsync(
                    new MetricsQuery(Topics.DefaultTenant, "nobody", null),
                    TestContext.Current.CancellationToken
                )
            ).Known
        );
    }

    internal static async Task CompareAsync(MetricsReader reader, MetricsOracle oracle, OracleQuery oracleQuery)
    {
        var query = new MetricsQuery(Topics.DefaultTenant, oracleQuery.User, oracleQuery.Projects?.Single())
        {
            Edges =
            [
                oracleQuery.Window.From?.UtcDateTime ?? TimeLimits.Beginning,
                oracleQuery.Window.To?.UtcDateTime ?? TimeLimits.End,
            ],
            GapSeconds = oracleQuery.GapS,
            Tool = oracleQuery.Tool,
            AnnotationType = oracleQuery.AnnotationType,
        };
        var result = await reader.ReadAsync(query, TestContext.Current.CancellationToken);
        Assert.True(result.Known);
        var differences = oracle
            .Query(oracleQuery)
            .DifferencesFrom(JsonSerializer.SerializeToElement(result.Values(), Json))
            .ToList();
        Assert.True(differences.Count == 0, $"{oracleQuery}\n{string.Join('\n', differences)}");
        if (oracleQuery.User is null && oracleQuery.Projects is not null && query.IncludesTime)
            await CompareUsersAsync(reader, oracle, oracleQuery, query);
    }

    /// <summary>The metrics of a project's users must add up to the project's.</summary>
    static async Task CompareUsersAsync(
        MetricsReader reader,
        MetricsOracle oracle,
        OracleQuery oracleQuery,
        MetricsQuery query
    )
    {
        var result = await reader.ReadAsync(
            query with
            {
                Split = MetricsSplit.User,
            },
            TestContext.Current.CancellationToken
        );
        var users = oracle.UsersOf(oracleQuery.Projects!.Single(), oracleQuery);
        Assert.Equal(
            users.Select(u => u.User).Order(StringComparer.Ordinal),
            result.Parts.Order(StringComparer.Ordinal)
        );
        foreach (var (user, expectedMetrics) in users)
            Assert.Empty(expectedMetrics.DifferencesFrom(JsonSerializer.SerializeToElement(result.Values(user), Json)));
    }

    static DateTimeOffset BucketStart(DateTimeOffset time) =>
        new(time.UtcTicks - (time.UtcTicks % TimeSpan.FromMinutes(15).Ticks), TimeSpan.Zero);
}
