using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>
/// After a promotion, InfluxDB has exactly one point for each row of the live revision, and no other points.
/// </summary>
[Release]
public sealed class PointRewriteTests
{
    /// <summary>Before it rewrites a range, the rewriter waits this long for writes in flight.</summary>
    static readonly (string, string) ShortWrites = ("Pipeline__Influx__Timeout", "00:00:03");

    /// <summary>The tenant of every tenth event, if the headers are trusted.</summary>
    const string Other = "acme";

    static readonly DateTime Now = DateTime.UtcNow;

    [Fact]
    public async Task Points_match_the_promoted_rows_while_events_arrive_and_again_after_rollbacks()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, withInflux: true);
        // With untrusted headers, events keep their uncorrected time, have no tool, and get ids from their offsets.
        var processor = await pipeline.StartProcessorsAsync(("Pipeline__Kafka__EventTopics__0__TrustHeaders", "false"));
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 3000).Select(Record));
        await WaitForMatchingPointsAsync(pipeline);
        var before = await pipeline.Influx!.EventsAsync();
        // An upgrade writes this row if the default bucket contains points of other tenants.
        await pipeline.Database.RowsAsync("INSERT INTO control.point_buckets VALUES ('default', 'infinity')", _ => 0);
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));

        await pipeline.StartProcessorsAsync(ShortWrites);
        await pipeline.StartProcessorsAsync(ShortWrites);
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var replays = new ReplayCalls(ingest);
        await replays.StartAsync("name=believed");
        await replays.CaughtUpAsync("believed");
        var loading = pipeline.Topic.PublishOverAsync(
            [.. Enumerable.Range(3000, 6000).Select(Record)],
            TimeSpan.FromSeconds(40)
        );
        Assert.Empty(before.Except(await pipeline.Influx.EventsAsync()));
        await replays.PromoteAsync("believed", force: true);
        var erasing = ReplayRulesTests.EraseAsync(ingest, "u7");
        await replays.PointsWrittenAsync("believed");
        await loading;
        await erasing;
        await WaitForMatchingPointsAsync(pipeline);
        Assert.Empty((await pipeline.Influx.EventsAsync()).Intersect(before));
        Assert.True(
            await pipeline.Database.ValueAsync<bool>(
                "SELECT shared_until < '1800-01-01Z' FROM control.point_buckets WHERE tenant = 'default'"
            )
        );

        // Roll back, promote and roll back again, without waiting for the points to be rewritten.
        foreach (var revision in (string[])["rev_1", "believed", "rev_1"])
        {
            await replays.CaughtUpAsync(revision);
            await replays.PromoteAsync(revision, force: true);
        }
        await replays.PointsWrittenAsync("rev_1");
        await WaitForMatchingPointsAsync(pipeline);
        Assert.Equal(
            before.Where(p => !p.Contains(" u7 ", StringComparison.Ordinal)).Order(),
            before.Intersect(await pipeline.Influx.EventsAsync()).Order()
        );
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_processor_kill_and_an_InfluxDB_outage_during_a_rewrite_lose_and_duplicate_no_points()
    {
        await using var influx = await OwnInflux.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, influx: await influx.NewStoreAsync());
        var processor = await pipeline.StartProcessorsAsync(ShortWrites);
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        // A range has at most 10,000 events, so there are at least four.
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 35_000).Select(OldRecord));
        await WaitForMatchingPointsAsync(pipeline);
        // Simulates points that an older release wrote with different times.
        foreach (var year in (int[])[2001, 2013, 2020])
            await pipeline.Influx!.WriteAsync(
                $"efficiency_events,event_type=annotation,project_id=p,user_id=old count=1i,event_id=\"{year}\" {Ns(year)}"
            );
        var revision = (await replays.StartAsync("name=again")).GetProperty("revision").GetString();
        await replays.CaughtUpAsync("again");
        // Simulates a topic that had more partitions before it was recreated.
        await pipeline.Database.RowsAsync(
            $"INSERT INTO {revision}.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'earlier', 7, '{pipeline.Topic.Name}', 0, 0)",
            _ => 0
        );
        await replays.PromoteAsync("again");

        var from = await WrittenFromAsync(pipeline, "a range is rewritten", DateTime.MaxValue);
        await processor.KillAsync();
        Assert.True(
            await pipeline.Database.ValueAsync<bool>("SELECT finished_at IS NULL FROM control.point_rewrites"),
            "The rewrite finished before the processor was killed."
        );
        await pipeline.StartProcessorsAsync(ShortWrites);
        await WrittenFromAsync(pipeline, "another process continues the rewrite", from);
        await influx.KillAsync();
        await Until.DoneAsync(
            "the rewrite reports a problem or has already finished",
            () =>
                pipeline.Database.ValueAsync<bool>(
                    "SELECT finished_at IS NOT NULL OR problem IS NOT NULL FROM control.point_rewrites"
                ),
            isReported => isReported
        );
        await influx.EnsureRunningAsync();
        await replays.PointsWrittenAsync("again");
        await WaitForMatchingPointsAsync(pipeline);
    }

    [Theory]
    [InlineData("3.4.1", "InfluxDB 3 can't delete points")]
    [InlineData("v2.7.12", "InfluxDB rejected the request to delete points: 404 not found")]
    public async Task Points_are_kept_and_the_reason_is_reported_if_InfluxDB_cannot_delete_them(
        string version,
        string reason
    )
    {
        await using var influx = await FakeInflux.StartAsync(version);
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,events-influx"),
            ("Pipeline__Influx__Url", influx.Url.OriginalString)
        );
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 100).Select(Record));
        await pipeline.WaitUntilStoredAsync();
        await Until.DoneAsync(
            "the idle rewriter holds no database session",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'pipeline-points'"
                ),
            sessions => sessions == 0
        );
        await replays.StartAsync("name=again");
        await replays.CaughtUpAsync("again");
        await replays.PromoteAsync("again");
        if (version[0] != '3')
        {
            // The cause could be a wrong token or a bucket that doesn't exist yet, so the rewriter retries for a day.
            await Until.DoneAsync(
                "the rewrite is waiting to retry",
                async () => (await replays.SendAsync(HttpMethod.Get, "/again")).Body,
                r =>
                    r.GetProperty("points").GetString() == "waiting"
                    && r.GetProperty("error").GetString() == "404 not found"
            );
            await pipeline.Database.RowsAsync(
                "UPDATE control.point_rewrites SET requested_at = requested_at - interval '1 day'",
                _ => 0
            );
        }
        var live = await Until.DoneAsync(
            "the replay reports that the points are kept",
            async () => (await replays.SendAsync(HttpMethod.Get, "/again")).Body,
            r => r.GetProperty("points").GetString() == "kept"
        );
        Assert.StartsWith(reason, live.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal(version[0] != '3', influx.Requests.Any(a => a.Contains("delete", StringComparison.Ordinal)));
    }

    /// <summary>Waits until the rewrite, which works backwards in time, has passed the given time.</summary>
    static Task<DateTime> WrittenFromAsync(PipelineUnderTest pipeline, string description, DateTime before) =>
        Until.DoneAsync(
            description,
            () =>
                pipeline.Database.ValueAsync<DateTime>(
                    "SELECT coalesce(written_from, '9999-12-31Z') FROM control.point_rewrites"
                ),
            from => from < before && from.Year < 9999
        );

    /// <summary>
    /// Waits until each stored event has a matching point in its tenant's bucket, and there are no other points.
    /// </summary>
    static async Task WaitForMatchingPointsAsync(PipelineUnderTest pipeline)
    {
        await pipeline.WaitUntilStoredAsync();
        await Until.DoneAsync(
            "the points match the rows",
            async () =>
            {
                var rows = await RowsAsync(pipeline);
                List<string> points =
                [
                    .. await pipeline.Influx!.EventsAsync(),
                    .. (await pipeline.Influx.ForTenant(Other).EventsAsync()).Select(p => p + Other),
                ];
                return (
                    Rows: rows.Count,
                    Missing: rows.Except(points).Count(),
                    Other: points.Except(rows).Count(),
                    Example: points.Except(rows).FirstOrDefault(),
                    Doubled: points.Count - points.Distinct().Count()
                );
            },
            r => r is { Rows: > 0, Missing: 0, Other: 0, Doubled: 0 }
        );
    }

    static Task<List<string>> RowsAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            "SELECT event_id, occurred_at, convert_from(value, 'UTF8')::jsonb->>'event_type', project_id, user_id, concat(tool, nullif(tenant, 'default')) FROM pipeline.events",
            r =>
                $"{r.GetGuid(0)} {Time(r.GetDateTime(1), r.GetGuid(0))} {r.GetString(2)} {r.GetString(3)} {r.GetString(4)} {r.GetString(5)}"
        );

    /// <summary>
    /// Returns a point's time: whole milliseconds plus nanoseconds derived from the id. Like InfluxDB, it omits
    /// trailing zeros.
    /// </summary>
    static string Time(DateTime at, Guid id)
    {
        var last = Convert.ToUInt64($"{id:N}"[16..], 16) % 1_000_000;
        var seconds = at.ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture);
        var rest = $"{at.Millisecond:000}{last:000000}".TrimEnd('0');
        return rest.Length == 0 ? $"{seconds}Z" : $"{seconds}.{rest}Z";
    }

    static long Ns(int year) =>
        new DateTimeOffset(year, 6, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() * 1_000_000;

    /// <summary>
    /// An event without an id, in a batch that names a tool. Every second sender's clock is an hour ahead. The events
    /// are two minutes apart.
    /// </summary>
    static TopicRecord Record(int number)
    {
        var received = Now.AddMinutes(-number * 2);
        var sent = number % 2 == 0 ? received : received.AddHours(1);
        var at = sent.AddSeconds(-10).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        var header = string.Create(
            CultureInfo.InvariantCulture,
            $"1;{Ms(received)};{(number % 10 == 9 ? Other : "default")};b{number};0;{Ms(sent)};marker;"
        );
        return new TopicRecord(
            Encoding.UTF8.GetBytes($"u{number % 50}"),
            Encoding.UTF8.GetBytes(
                $$$"""{"event_type":"performance","timestamp":"{{{at}}}","user_id":"u{{{number % 50}}}","project_id":"p","data":{"fps":{{{number}}}}}"""
            ),
            Headers: new Headers { { "ingest", Encoding.ASCII.GetBytes(header) } }
        );
    }

    /// <summary>An event every three hours, from 2010 on.</summary>
    static TopicRecord OldRecord(int number) =>
        new(
            Encoding.UTF8.GetBytes($"u{number % 50}"),
            Encoding.UTF8.GetBytes(
                $$$"""{"event_type":"performance","timestamp":"{{{new DateTime(2010, 1, 1).AddHours(3 * number):s}}}Z","user_id":"u{{{number % 50}}}","project_id":"p","data":{"fps":60}}"""
            )
        );

    static long Ms(DateTime time) => new DateTimeOffset(time).ToUnixTimeMilliseconds();
}
