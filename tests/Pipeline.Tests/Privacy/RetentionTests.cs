using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Privacy;

/// <summary>Retention removes old data while the processors run, and keeps the aggregates.</summary>
[Slow]
public sealed class RetentionTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Retention_removes_old_weeks_and_ids_and_keeps_totals_conservation_and_recent_ids()
    {
        TestServers.NeedsRealKafka("settings of topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var events = RealEvents.Sample(2_000);
        await pipeline.Topic.PublishAsync(Records(events));
        var first = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));
        var stored = await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.events");

        await AgeAsync(pipeline);
        var old = await pipeline.Database.ValueAsync<long>(
            "SELECT count(*) FROM rev_1.event_ledger WHERE \"offset\" % 2 = 0"
        );
        var before = await TotalsAsync(pipeline);
        var second = await pipeline.StartProcessorsAsync(
            ("Pipeline__Retention__Rows", "20.00:00:00"),
            ("Pipeline__Retention__Interval", "00:00:01")
        );
        await Until.DoneAsync(
            "the old half is removed",
            () => CountsAsync(pipeline),
            counts => counts == (stored - old, stored - old)
        );
        Assert.Equal(before, await TotalsAsync(pipeline));
        await second.WaitForLogAsync("Retention dropped rev_", Within);
        await second.WaitForLogAsync($"Retention removed {old} ids from before", Within);
        Assert.Equal(
            ["user-10"],
            await pipeline.Database.RowsAsync("SELECT user_id FROM control.imported_rows", r => r.GetString(0))
        );
        await Until.TrueAsync(
            "the metrics report the removal",
            Within,
            async () => await PipelineUnderTest.Http.GetStringAsync(new Uri(second.Url, "metrics")),
            text =>
                text.Contains("pipeline_retention_dropped_weeks_total{} 1", StringComparison.Ordinal)
                && text.Contains($"pipeline_retention_trimmed_ids_total{{}} {old}", StringComparison.Ordinal)
                && text.Contains("pipeline_retention_ledger_seconds{} 1728000", StringComparison.Ordinal)
        );

        // Resend everything. Events that are still in the ledger are duplicates, and the older ones count as new.
        await pipeline.Topic.PublishAsync(Records(events));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal((stored, stored), await CountsAsync(pipeline));
        Assert.Equal(
            new Outcomes(Stored: stored + old, Duplicate: (2L * events.Count) - stored - old),
            await pipeline.Database.OutcomesAsync()
        );
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
        Assert.Equal(0, await second.StopAsync(TimeSpan.FromSeconds(30)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("100d")]
    public async Task A_resent_event_counts_once_for_as_long_as_it_has_a_row(string? rows)
    {
        TestServers.NeedsRealKafka("settings of topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var events = RealEvents.Sample(200);
        await pipeline.Topic.PublishAsync(Records(events));
        var first = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));
        var (stored, _) = await CountsAsync(pipeline);
        await AgeAsync(pipeline);
        // A sweep of release 0.5.0 had removed some of the old ids.
        await pipeline.Database.RowsAsync(
            """
            DELETE FROM rev_1.event_ledger WHERE "offset" % 4 = 0;
            DELETE FROM control.retention;
            INSERT INTO control.retention (revision, ledger_from) VALUES ('rev_1', now() - interval '20 days')
            """,
            _ => 0
        );

        await pipeline.StartProcessorsAsync(rows is null ? [] : [("Pipeline__Retention__Rows", rows)]);
        await Until.DoneAsync(
            "a retention pass has run",
            () => pipeline.Database.ValueAsync<bool>("SELECT passed_at IS NOT NULL FROM control.retention"),
            hasRun => hasRun
        );
        await pipeline.Topic.PublishAsync(Records(events));
        await pipeline.WaitUntilStoredAsync();

        Assert.Equal((stored, stored), await CountsAsync(pipeline));
        Assert.Equal(
            new Outcomes(Stored: stored, Duplicate: (2L * events.Count) - stored),
            await pipeline.Database.OutcomesAsync()
        );
    }

    /// <summary>Backdates half of the events by 40 days, and the rest by 10 days.</summary>
    static Task AgeAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            DO $$ BEGIN
                SET LOCAL search_path = rev_1, pg_catalog;
                PERFORM ensure_week(now() - interval '40 days'), ensure_week(now() - interval '10 days');
                UPDATE events SET logged_at = logged_at - CASE WHEN "offset" % 2 = 0 THEN interval '40 days' ELSE interval '10 days' END;
                UPDATE event_ledger SET logged_at = logged_at - CASE WHEN "offset" % 2 = 0 THEN interval '40 days' ELSE interval '10 days' END;
                INSERT INTO control.imported_rows
                SELECT gen_random_uuid(), now() - days * interval '1 day', now(), now(), now(), true, 'default', 'user-' || days
                FROM unnest(ARRAY[10, 40]) AS days;
            END $$
            """,
            _ => 0
        );

    static async Task<(long Rows, long Ids)> CountsAsync(PipelineUnderTest pipeline) =>
        (
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.events"),
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.event_ledger")
        );

    /// <summary>Reads all rows that the statistics are calculated from.</summary>
    static Task<List<string>> TotalsAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            SELECT a::text FROM pipeline.activity a UNION ALL SELECT o::text FROM pipeline.objects o UNION ALL SELECT t::text FROM pipeline.tasks t UNION ALL SELECT u::text FROM pipeline.user_stats u ORDER BY 1
            """,
            r => r.GetString(0)
        );

    static IEnumerable<TopicRecord> Records(IEnumerable<RawEvent> events) =>
        events.Select(e => new TopicRecord(e.Key, e.Bytes));
}
