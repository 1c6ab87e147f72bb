using Pipeline.Oracle;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Objects stored by an earlier release keep their old counts until a batch or a pass recounts them, once each.
/// </summary>
public sealed class ObjectRecounterTests
{
    const int Partitions = 3;

    /// <summary>
    /// The earlier rules: only a create adds an object, and a delete subtracts it even if it was never added.
    /// </summary>
    const string ApplyOldRules = """
        WITH differing AS (
            SELECT tenant, project_id, created AS at, 1 AS n FROM rev_1.objects WHERE created IS NOT NULL AND (created).event_id <> (completed).event_id
            UNION ALL SELECT tenant, project_id, completed, -1 FROM rev_1.objects WHERE completed IS NOT NULL AND (created).event_id IS DISTINCT FROM (completed).event_id
            UNION ALL SELECT tenant, project_id, deleted, -1 FROM rev_1.objects WHERE deleted IS NOT NULL AND completed IS NULL),
        counted AS (
            INSERT INTO rev_1.activity (tenant, user_id, project_id, bucket, log_id, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, net, first_at, last_at)
            SELECT tenant, (at).user_id, project_id, date_bin('15 min', (at).occurred_at, '2000-01-01 00:00Z'), 1, 1, (at).tool, (at).annotation_type, 0, 0, 0, 0, 0, n, (at).occurred_at, (at).occurred_at FROM differing
            RETURNING 1),
        old AS (UPDATE rev_1.objects SET rules = NULL), page AS (UPDATE rev_1.days_state SET objects_page = 0)
        SELECT count(*) FROM counted
        """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task An_old_object_is_recounted_once_by_either_a_batch_or_a_pass(int seed)
    {
        var random = new Random(seed);
        var trace = Traces.Of(seed);
        await using var store = await MetricsStore.CreateAsync();
        var half = trace.Count / 2;
        await store.WriteAsync([.. trace.Take(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        Assert.True(await store.Database.ValueAsync<long>(ApplyOldRules) > 0);
        await Assert.ThrowsAsync<CrashException>(() =>
            store.RollUpAsync(DateTime.UtcNow, point => CrashIf(point == RollupFailpoint.InsideRecount))
        );
        // Batches change some of them before a pass does.
        await store.WriteAsync([.. trace.Skip(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        for (var pass = 0; pass < 2; pass++)
        {
            await store.RollUpAsync(DateTime.UtcNow);
            Assert.Empty(await store.WrongDaysAsync());
            await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace), random);
        }
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM rev_1.days_state WHERE objects_page IS NOT NULL"
            )
        );
    }

    static void CrashIf(bool condition)
    {
        if (condition)
            throw new CrashException();
    }

    sealed class CrashException : Exception;
}
