using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>The rows of earlier releases are converted once, when the database is migrated.</summary>
public sealed class ConversionTests
{
    const int Partitions = 3;

    /// <summary>
    /// The earlier rules: only a create adds an object, and a delete subtracts it even if it was never added.
    /// </summary>
    const string ApplyOldRules = """
        WITH old AS (UPDATE rev_1.objects SET rules = NULL WHERE object_id LIKE 'only %' OR hashtext(object_id) % 4 <> 0 RETURNING *), differing AS (
            SELECT tenant, project_id, created AS at, 1 AS n FROM old WHERE created IS NOT NULL AND (created).event_id <> (completed).event_id
            UNION ALL SELECT tenant, project_id, completed, -1 FROM old WHERE completed IS NOT NULL AND (created).event_id IS DISTINCT FROM (completed).event_id
            UNION ALL SELECT tenant, project_id, deleted, -1 FROM old WHERE deleted IS NOT NULL AND completed IS NULL)
        INSERT INTO rev_1.activity (tenant, user_id, project_id, bucket, log_id, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, net, first_at, last_at)
        SELECT tenant, (at).user_id, project_id, date_bin('15 min', (at).occurred_at, '2000-01-01 00:00Z'), 0, 1, (at).tool, (at).annotation_type, 0, 0, 0, 0, 0, n, (at).occurred_at, (at).occurred_at FROM differing;
        UPDATE rev_1.activity_days d SET net = (SELECT coalesce(sum(net), 0) FROM rev_1.activity a
            WHERE (a.tenant, a.user_id, a.project_id) = (d.tenant, d.user_id, d.project_id) AND date_bin('24 hours', bucket, 'epoch') = day)
        """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Objects_that_were_counted_by_the_earlier_rules_are_recounted(int seed)
    {
        var random = new Random(seed);
        var generated = Traces.Of(seed);
        // The earlier rules miscount these two objects. A generated trace may have no such object.
        List<TraceEvent> trace =
        [
            Raw.Annotation($"{generated[0].ReceivedAt:O}", "complete", on: "only completed"),
            Raw.Annotation($"{generated[1].ReceivedAt:O}", "delete", on: "only deleted"),
            .. generated,
        ];
        await using var store = await MetricsStore.CreateAsync();
        var half = trace.Count / 2;
        await store.WriteAsync([.. trace.Take(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        await store.RollUpAsync(DateTime.UtcNow);
        await store.Database.StoreAsEarlierReleaseAsync(ApplyOldRules);
        Assert.InRange(
            await store.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.activity WHERE log_id = 0"),
            2,
            long.MaxValue
        );

        await store.Database.UpgradeAsync();

        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of([.. trace.Take(half)]), random);
        await store.WriteAsync([.. trace.Skip(half)], _ => random.Next(Partitions), () => random.Next(1, 60));
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(trace), random);
    }

    [Fact]
    public async Task A_plan_keeps_its_newer_total_and_an_erased_persons_invitation_is_closed()
    {
        await using var store = await MetricsStore.CreateAsync();
        await store.Database.StoreAsEarlierReleaseAsync(
            """
            INSERT INTO control.plans (tenant, project_id, total_tasks, total_objects) VALUES ('t', 'a', 7, 400), ('t', 'b', NULL, 400);
            INSERT INTO control.keys (id, hash, name, role, user_id, made_by, invited_until)
            SELECT id, sha256(id::bytea), '', 'reader', user_id, '', now() + interval '1 day'
            FROM (VALUES ('erased', ''), ('open', 'ben')) AS k (id, user_id)
            """
        );

        await store.Database.UpgradeAsync();

        Assert.Equal(
            ["a 7 ", "b  400", "open"],
            await store.Database.RowsAsync(
                """
                SELECT format('%s %s %s', project_id, total_tasks, total_objects) FROM control.plans
                UNION SELECT id FROM control.keys WHERE invited_until IS NOT NULL ORDER BY 1
                """,
                row => row.GetString(0)
            )
        );
    }

    [Fact]
    public async Task An_interrupted_conversion_runs_at_the_next_start_and_then_never_again()
    {
        await using var store = await MetricsStore.CreateAsync();
        Assert.Empty(await store.Database.UpgradeAsync());
        await store.Database.RowsAsync(
            "INSERT INTO control.conversions VALUES ('review_buckets', 'rev_1'), ('review_buckets', 'rev_9')",
            _ => 0
        );

        Assert.Equal(["rev_1/review_buckets"], await store.Database.UpgradeAsync());
        Assert.Empty(await store.Database.UpgradeAsync());
    }
}
