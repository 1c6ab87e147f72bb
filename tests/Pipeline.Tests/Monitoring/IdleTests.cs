using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

[Slow]
public sealed class IdleTests
{
    /// <summary>Every idle partition is checked once in this time.</summary>
    static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Idle_hosts_run_at_most_ten_statements_a_second_and_open_no_connection()
    {
        await using var server = await OwnPostgres.StartAsync("shared_preload_libraries=pg_stat_statements");
        await using var pipeline = await PipelineUnderTest.CreateAsync(withInflux: true, postgres: server.Uri());
        await pipeline.WithAnalysisAsync(12);
        await pipeline.Database.RowsAsync("CREATE EXTENSION pg_stat_statements", _ => 0);
        await using var queues = RabbitQueues.Create();
        await pipeline.StartProcessorsAsync([
            .. queues.Settings,
            (
                "Pipeline__Processors__Roles",
                "events-postgres,events-influx,failures,analysis,results-postgres,schedules"
            ),
            ("Pipeline__Processors__DaysInterval", "1s"),
            ("Pipeline__Analysis__Python", "off"),
        ]);
        await pipeline.StartIngestAsync();
        var annotation = $$$"""
            {"event_id":"{{{Guid.NewGuid()}}}","event_type":"annotation","user_id":"ann","project_id":"p",
             "timestamp":"{{{DateTimeOffset.UtcNow.AddDays(
                -3
            ):O}}}","data":{"type":"create","annotationType":"box","duration":900,"success":true}}
            """;
        await pipeline.Topic.PublishAsync([
            new TopicRecord([1], System.Text.Encoding.UTF8.GetBytes(annotation)),
            new TopicRecord([2], "a dead letter"u8.ToArray()),
        ]);
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForDailyRollupAsync();
        await pipeline.Conservation.AssertAlwaysZeroAsync();

        // The first windows may still include work from the start.
        await Until.TrueAsync("a window is quiet", 6 * Window, MeasureAsync, cost => cost is (<= 10, 0));

        async Task<(double StatementsPerSecond, long Connections)> MeasureAsync()
        {
            var before = await ReadTotalsAsync(pipeline.Database);
            await Task.Delay(Window);
            var after = await ReadTotalsAsync(pipeline.Database);
            return (
                (after.Statements - before.Statements) / (after.At - before.At).TotalSeconds,
                after.Sessions - before.Sessions
            );
        }
    }

    static async Task<(DateTime At, long Statements, long Sessions)> ReadTotalsAsync(TestDatabase database)
    {
        const string Sql = """
            SELECT now(), (SELECT sum(calls)::bigint FROM pg_stat_statements), sessions
            FROM pg_stat_database WHERE datname = current_database()
            """;
        return (await database.RowsAsync(Sql, r => (r.GetDateTime(0), r.GetInt64(1), r.GetInt64(2))))[0];
    }
}
