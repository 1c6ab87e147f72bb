using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Oracle;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Metrics agree with the oracle whenever days are rolled up, and every snapshot of the rollups matches their rows.
/// </summary>
public sealed class DailyRollupTests
{
    const int Partitions = 3;

    static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 3)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_late_event_counts_at_once_and_its_day_is_rolled_up_again(int seed)
    {
        var random = new Random(seed);
        var sent = Traces.Of(seed).ToArray();
        random.Shuffle(sent);
        await using var store = await MetricsStore.CreateAsync();
        var days = DaysOf(sent);
        var written = 0;
        foreach (var part in sent.Chunk((sent.Length / 3) + 1))
        {
            await store.WriteAsync(part, _ => random.Next(Partitions), () => random.Next(1, 60));
            written += part.Length;
            var oracle = MetricsOracle.Of(sent.Take(written));
            Assert.Empty(await store.WrongDaysAsync());
            await AgreementTests.AssertAgreesAsync(store.Reader, oracle, random);
            await store.RollUpAsync(days[random.Next(days.Count)].AddHours(random.Next(48)));
            Assert.Empty(await store.WrongDaysAsync());
            await AgreementTests.AssertAgreesAsync(store.Reader, oracle, random);
        }
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.changed_days"));
        Assert.Equal(
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM (SELECT FROM pipeline.activity GROUP BY tenant, user_id, project_id, date_trunc('day', bucket, 'UTC')) AS days"
            ),
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.activity_days")
        );
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(sent), random);
    }

    /// <summary>
    /// Covers days of 23, 24.5 and 25 hours, and days that start at 18:15 UTC. These are read from 15-minute buckets.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Series_in_any_time_zone_agree_with_the_oracle(int seed)
    {
        var random = new Random(seed);
        var trace = Traces.Of(seed);
        var oracle = MetricsOracle.Of(trace);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => random.Next(Partitions), () => random.Next(1, 60));
        await store.RollUpAsync(DateTime.UtcNow);
        var days = DaysOf(trace);
        foreach (var zone in Traces.Zones.Select(TimeZoneInfo.FindSystemTimeZoneById))
        foreach (var size in Enum.GetValues<BucketSize>())
        foreach (
            var window in (Window[])
                [new(days[0].AddDays(-1), days[^1].AddDays(2)), new(days[0].AddHours(7), days[^1].AddMinutes(1005))]
        )
        {
            foreach (var project in oracle.Projects)
                await CompareSeriesAsync(
                    store.Reader,
                    oracle,
                    new OracleQuery { Projects = [project], Window = window },
                    size,
                    zone
                );
            await CompareSeriesAsync(
                store.Reader,
                oracle,
                new OracleQuery { User = oracle.Users[random.Next(oracle.Users.Count)], Window = window },
                size,
                zone
            );
        }
    }

    /// <summary>Three partitions write while the rollup advances and sometimes crashes, and a user is erased.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_snapshot_shows_a_rollup_that_differs_from_its_rows(int seed)
    {
        var random = new Random(seed);
        var trace = Traces.Of(seed, 900);
        var users = MetricsOracle.Of(trace).Users;
        var erased = users[random.Next(users.Count)];
        // A task keeps the anonymized effects of events from before the erasure, and this test cannot know which those
        // are.
        trace = [.. trace.Where(e => ErasureTests.UserOf(e) != erased || !IsOfTask(e))];
        await using var store = await MetricsStore.CreateAsync();
        var days = DaysOf(trace);
        var parts = trace
            .GroupBy(_ => random.Next(Partitions))
            .Select(p => (p.Key, Events: p.ToList(), Random: new Random(random.Next())))
            .ToList();
        var writers = await Task.WhenAll(parts.Select(p => store.AcquireWriterAsync(p.Key)));
        var writing = Task.WhenAll(
            parts.Select((p, i) => MetricsStore.WriteAsync(writers[i], p.Key, p.Events, () => p.Random.Next(1, 25)))
        );
        var (passes, crashes) = (0, 0);
        async Task RunRollupsAsync()
        {
            for (var crashRandom = new Random(seed); !writing.IsCompleted || passes < 20; passes++)
            {
                // Every other pass crashes in its first transaction. The rest crash later or not at all.
                var left = passes % 2 == 0 ? 1 : crashRandom.Next(1, 40);
                try
                {
                    await store.RollUpAsync(days[Math.Min(passes / 2, days.Count - 1)].AddHours(30), _ =>
                        CrashIfZero(--left)
                    );
                }
                catch (CrashException)
                {
                    crashes++;
                }
            }
        }
        var rollingUp = RunRollupsAsync();
        await store.EraseAsync(erased);
        while (!writing.IsCompleted || !rollingUp.IsCompleted)
            Assert.Empty(await store.WrongDaysAsync());
        await writing;
        await rollingUp;
        Assert.True(crashes > 0);
        await store.FollowAsync();
        var oracle = MetricsOracle.Of(trace.Where(e => ErasureTests.UserOf(e) != erased));
        await AgreementTests.AssertAgreesAsync(store.Reader, oracle, random);
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.True(await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.activity_days") > 0);
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, oracle, random);
    }

    [Theory]
    [InlineData(RollupFailpoint.InsideMove, 1)]
    [InlineData(RollupFailpoint.InsideDays, 1)]
    [InlineData(RollupFailpoint.InsideDays, 2)]
    [InlineData(RollupFailpoint.InsideDays, 3)]
    [InlineData(RollupFailpoint.InsideChanged, 1)]
    internal async Task A_crash_during_a_pass_changes_no_metric_and_the_next_pass_continues(
        RollupFailpoint point,
        int time
    )
    {
        var random = new Random(AgreementTests.Seed);
        var trace = Traces.Of(AgreementTests.Seed);
        var half = trace.Count / 2;
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync([.. trace.Take(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        if (point == RollupFailpoint.InsideChanged)
            await store.RollUpAsync(DateTime.UtcNow);
        else
            await CrashAsync(store, point, time);
        // These events are late for days that are partly rolled up.
        await store.WriteAsync([.. trace.Skip(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        if (point == RollupFailpoint.InsideChanged)
            await CrashAsync(store, point, time);
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace), random);
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.changed_days"));
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace), random);
    }

    [Fact]
    public async Task An_event_of_an_open_day_records_no_changed_day()
    {
        var trace = Traces.Of(AgreementTests.Seed);
        await using var store = await MetricsStore.CreateAsync();
        await store.RollUpAsync(DaysOf(trace)[0]);
        await store.WriteAsync(trace, _ => 0, () => 60);
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.changed_days"));
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.activity_days"));
    }

    static async Task CrashAsync(MetricsStore store, RollupFailpoint point, int time)
    {
        var left = time;
        await Assert.ThrowsAsync<CrashException>(() =>
            store.RollUpAsync(DateTime.UtcNow, p => CrashIfZero(p == point ? --left : 1))
        );
    }

    static void CrashIfZero(int left)
    {
        if (left == 0)
            throw new CrashException();
    }

    sealed class CrashException : Exception;

    /// <summary>Whether the event affects a task, through its status or one of its objects.</summary>
    static bool IsOfTask(TraceEvent e)
    {
        using var json = JsonDocument.Parse(e.Bytes);
        var type = json.RootElement.GetProperty("event_type").GetString();
        return type == "task_status" || (type == "annotation" && json.RootElement.TryGetProperty("task_id", out _));
    }

    /// <summary>The UTC days in which something occurred, from first to last.</summary>
    static List<DateTime> DaysOf(IReadOnlyList<TraceEvent> trace)
    {
        var times = trace
            .Select(e => MetricsOracle.Of([e], e.Tenant))
            .SelectMany(o => o.Users.SelectMany(u => o.ProjectsOf(u)))
            .Select(p => p.LastActivity.UtcDateTime.Date)
            .ToList();
        return [.. Enumerable.Range(0, (times.Max() - times.Min()).Days + 1).Select(i => times.Min().AddDays(i))];
    }

    static async Task CompareSeriesAsync(
        MetricsReader reader,
        MetricsOracle oracle,
        OracleQuery oracleQuery,
        BucketSize size,
        TimeZoneInfo zone
    )
    {
        var series = oracle.Series(oracleQuery, size, zone);
        var query = new MetricsQuery(Topics.DefaultTenant, oracleQuery.User, oracleQuery.Projects?.Single())
        {
            Edges = [.. series.Select(b => b.Window.From!.Value.UtcDateTime), series[^1].Window.To!.Value.UtcDateTime],
        };
        var result = await reader.ReadAsync(query, TestContext.Current.CancellationToken);
        foreach (var (i, bucket) in series.Index())
        {
            var differences = bucket
                .Metrics.DifferencesFrom(JsonSerializer.SerializeToElement(result.Values(i), Json))
                .ToList();
            Assert.True(
                differences.Count == 0,
                $"{oracleQuery} {bucket.Window} in {zone.Id}\n{string.Join('\n', differences)}"
            );
        }
    }
}
