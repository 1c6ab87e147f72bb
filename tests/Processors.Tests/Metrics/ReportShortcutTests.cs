using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Statistics.Efficiency;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Metrics;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>Reports that read rollups or current states get the same result as a query of the whole history.</summary>
public sealed class ReportShortcutTests
{
    const string WorkSql = """
        SELECT concat_ws(' ', project_id, user_id, tool, width_bucket(bucket, $2) - 1,
            to_char(min(first_at) AT TIME ZONE 'UTC', 'DD HH24:MI:SS.US'),
            to_char(max(last_at) AT TIME ZONE 'UTC', 'DD HH24:MI:SS.US'),
            sum(events), sum(events * (event_type = 6)::int), sum((events - succeeded) * (event_type IN (1, 3))::int),
            coalesce(sum(completed), 0), coalesce(sum(items), 0), coalesce(sum(length(load_times)), 0),
            coalesce(sum(length(save_times)), 0), coalesce(sum(length(frame_switch_times)), 0))
        FROM pipeline.activity WHERE tenant = $1 AND width_bucket(bucket, $2) BETWEEN 1 AND cardinality($2) - 1
        GROUP BY project_id, user_id, tool, width_bucket(bucket, $2)
        """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 3)];

    [Fact]
    public async Task Erasing_a_later_range_keeps_the_work_whose_events_have_expired()
    {
        var august = new DateTime(2026, 8, 1, 0, 0, 0, DateTimeKind.Utc);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(TeamQuarter.Of(1, days: 2), _ => 0, () => 400);
        var query = new MetricsQuery(Topics.DefaultTenant, "5", null) { Edges = [august.AddMonths(-1), august] };
        async Task<long> EventsAsync() =>
            (await new WorkDayReader(store.Pool).ReadAsync(query, false, TestContext.Current.CancellationToken)).Sum(
                d => d.Events
            );
        var events = await EventsAsync();

        await store.DropWeeksAsync(august);
        await store.EraseAsync("5", august.AddDays(10), august.AddDays(11));

        Assert.True(events > 0);
        Assert.Equal(events, await EventsAsync());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Work_by_tool_and_local_day_is_the_same_in_every_state_of_the_rollup(int seed)
    {
        var random = new Random(seed);
        var trace = Traces.Of(seed).ToArray();
        random.Shuffle(trace);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace[..^20], _ => random.Next(3), () => 60, follows: false);
        var buckets = await store.Database.RowsAsync(
            $"SELECT bucket FROM pipeline.activity WHERE tenant = '{Topics.DefaultTenant}' ORDER BY 1",
            row => row.GetDateTime(0)
        );
        await AssertSameAsync();

        await store.RollUpAsync(buckets[buckets.Count / 2].AddDays(1));
        await AssertSameAsync();

        await store.RollUpAsync(DateTime.UtcNow);
        Assert.True(
            await store.Database.ValueAsync<bool>(
                "SELECT every((tool_sums, efficiency_sums) IS NOT NULL) FROM rev_1.activity_days"
            )
        );
        await AssertSameAsync();

        await store.WriteAsync(trace[^20..], _ => random.Next(3), () => 5, follows: false);
        await AssertSameAsync();

        // As if an earlier release had rolled up the days.
        await store.RollUpAsync(DateTime.UtcNow);
        await store.Database.StoreAsEarlierReleaseAsync(
            "UPDATE rev_1.activity_days SET tool_sums = NULL, efficiency_sums = NULL"
        );
        await store.Database.UpgradeAsync();
        await AssertSameAsync();
        await store.RollUpAsync(DateTime.UtcNow);
        await AssertSameAsync();

        async Task AssertSameAsync()
        {
            DateTime[] edges = [.. random.GetItems(buckets.ToArray(), 8).Distinct().Order()];
            var query = new MetricsQuery(Topics.DefaultTenant, null, null) { Edges = edges };
            var expected = await store.Database.RowsAsync(WorkSql, row => row.GetString(0), query.Tenant, edges);
            var actual = await new WorkDayReader(store.Pool).ReadAsync(
                query,
                withHistograms: true,
                TestContext.Current.CancellationToken
            );
            Assert.NotEmpty(expected);
            Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Select(Format).Order(StringComparer.Ordinal));
            await AssertSameEfficiencyAsync(store, query with { Split = MetricsSplit.AnnotationType });
            await AssertSameEfficiencyAsync(store, query with { Split = MetricsSplit.User, Tool = actual[0].Tool });
        }
    }

    static async Task AssertSameEfficiencyAsync(MetricsStore store, MetricsQuery query)
    {
        var (metrics, cancellationToken) = (new MetricsReader(store.Pool), TestContext.Current.CancellationToken);
        var expected = await metrics.ReadAsync(query, cancellationToken);
        var actual = await new EfficiencyReader(store.Pool, metrics).ReadAsync(query, query.Split, cancellationToken);
        Assert.Equal(
            Describe(expected).Order(StringComparer.Ordinal),
            Describe(actual.Groups).Order(StringComparer.Ordinal)
        );

        // MetricsReader has no object times, so they are left out. EfficiencyTests covers them.
        static IEnumerable<string> Describe(MetricsResult result) =>
            from work in result.Work
            let sums = work.Value
            select $"{work.Key} {sums.Events} {sums.Annotations} {sums.TimedCompletions} {sums.CompletionUs} "
                + JsonSerializer.Serialize(new EfficiencyValues(new(sums, null), new WorkSums(), null));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Task_counts_at_any_time_are_the_sum_of_the_earlier_moves(int seed)
    {
        const string ofProject = "tenant = p.tenant AND project_id = p.project_id";
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(Traces.Of(seed), _ => 0, () => 200);
        var counts = await store.Database.RowsAsync(
            $"""
            SELECT c.tasks, (SELECT count(*) FILTER (WHERE state = c.state) - count(*) FILTER (WHERE before = c.state)
                FROM pipeline.task_moves WHERE {ofProject} AND at < p.at)
            FROM pipeline.task_moves p, LATERAL ({TaskCountSql.At(ofProject, "p.at")}) AS c
            """,
            row => (Actual: row.GetInt64(0), Expected: row.GetInt64(1))
        );
        Assert.NotEmpty(counts);
        Assert.All(counts, count => Assert.Equal(count.Expected, count.Actual));
    }

    static string Format(WorkDay day) =>
        $"{day.ProjectId} {day.UserId} {day.Tool} {day.Day} {day.FirstAt:dd HH:mm:ss.ffffff} "
        + $"{day.LastAt:dd HH:mm:ss.ffffff} {day.Events} {day.Errors} {day.Failures} {day.Completed} {day.Items} "
        + $"{day.LoadTimes?.Length ?? 0} {day.SaveTimes?.Length ?? 0} {day.FrameSwitchTimes?.Length ?? 0}";
}
