using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>After a promotion InfluxDB has the points of the live revision's rows, each once, and no others.</summary>
[Slow]
public sealed class PointRewriteTests
{
    /// <summary>What is on its way when a stretch begins is waited for by this.</summary>
    static readonly (string, string) ShortWrites = ("Pipeline__Influx__Timeout", "00:00:03");

    /// <summary>Every tenth event's tenant, where headers are believed.</summary>
    const string Other = "acme";

    static readonly DateTime Now = DateTime.UtcNow;

    [Fact]
    public async Task Points_get_the_times_tags_and_ids_of_the_promoted_rows_while_events_come_and_again_after_rollbacks()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, withInflux: true);
        // Headers that are not believed: events have the time of their sender's clock, no tool, and ids of their places.
        var processor = await pipeline.StartProcessorsAsync(("Pipeline__Kafka__EventTopics__0__TrustHeaders", "false"));
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 3000).Select(Record));
        await FollowsAsync(pipeline);
        var before = await pipeline.Influx!.EventsAsync();
        // As an upgrade notes it where other tenants' points lay there.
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
        await FollowsAsync(pipeline);
        Assert.Empty((await pipeline.Influx.EventsAsync()).Intersect(before));
        Assert.True(
            await pipeline.Database.ValueAsync<bool>(
                "SELECT shared_until < '1800-01-01Z' FROM control.point_buckets WHERE tenant = 'default'"
            )
        );

        // Back, there, and back again, before points of either are written.
        foreach (var revision in (string[])["rev_1", "believed", "rev_1"])
        {
            await replays.CaughtUpAsync(revision);
            await replays.PromoteAsync(revision, force: true);
        }
        await replays.PointsWrittenAsync("rev_1");
        await FollowsAsync(pipeline);
        Assert.Equal(
            before.Where(p => !p.Contains(" u7 ", StringComparison.Ordinal)).Order(),
            before.Intersect(await pipeline.Influx.EventsAsync()).Order()
        );
    }

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_process_that_dies_in_the_middle_and_an_InfluxDB_that_is_away_cost_no_point_and_double_none()
    {
        await using var influx = await OwnInflux.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, influx: await influx.NewStoreAsync());
        var processor = await pipeline.StartProcessorsAsync(ShortWrites);
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        // A range has at most 10,000 events, so there are at least four.
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 35_000).Select(OldRecord));
        await FollowsAsync(pipeline);
        // As if an older release had taken other times for them.
        foreach (var year in (int[])[2001, 2013, 2020])
            await pipeline.Influx!.WriteAsync(
                $"efficiency_events,event_type=annotation,project_id=p,user_id=old count=1i,event_id=\"{year}\" {Ns(year)}"
            );
        var revision = (await replays.StartAsync("name=again")).GetProperty("revision").GetString();
        await replays.CaughtUpAsync("again");
        // As if the topic had had more partitions before it was made anew.
        await pipeline.Database.RowsAsync(
            $"INSERT INTO {revision}.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'earlier', 7, '{pipeline.Topic.Name}', 0, 0)",
            _ => 0
        );
        await replays.PromoteAsync("again");

        var from = await WrittenFromAsync(pipeline, "a stretch is written", DateTime.MaxValue);
        await processor.KillAsync();
        Assert.True(
            await pipeline.Database.ValueAsync<bool>("SELECT finished_at IS NULL FROM control.point_rewrites"),
            "nothing was left to be done"
        );
        await pipeline.StartProcessorsAsync(ShortWrites);
        await WrittenFromAsync(pipeline, "another process goes on", from);
        await influx.KillAsync();
        await Until.DoneAsync(
            "what it waits for is said, or it was ready before",
            () =>
                pipeline.Database.ValueAsync<bool>(
                    "SELECT finished_at IS NOT NULL OR problem IS NOT NULL FROM control.point_rewrites"
                ),
            said => said
        );
        await influx.StartAgainAsync();
        await replays.PointsWrittenAsync("again");
        await FollowsAsync(pipeline);
    }

    [Theory]
    [InlineData("3.4.1", "InfluxDB 3 can't delete points")]
    [InlineData("v2.7.12", "InfluxDB rejected the request to delete points: 404 not found")]
    public async Task An_InfluxDB_that_deletes_no_points_keeps_them_and_that_is_said(string version, string reason)
    {
        await using var influx = await DescribedInflux.StartAsync(version);
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,events-influx"),
            ("Pipeline__Influx__Url", influx.Url.OriginalString)
        );
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 100).Select(Record));
        await pipeline.StoredToTheEndAsync();
        await Until.DoneAsync(
            "no session is kept for what nobody asked for",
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
            // It may be a wrong token or a bucket that is still to be made.
            await Until.DoneAsync(
                "it is tried again for a day",
                async () => (await replays.SendAsync(HttpMethod.Get, "/again")).Answer,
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
            "it is said",
            async () => (await replays.SendAsync(HttpMethod.Get, "/again")).Answer,
            r => r.GetProperty("points").GetString() == "kept"
        );
        Assert.StartsWith(reason, live.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal(version[0] != '3', influx.Asked.Any(a => a.Contains("delete", StringComparison.Ordinal)));
    }

    /// <summary>Waits until earlier points than before are written.</summary>
    static Task<DateTime> WrittenFromAsync(PipelineUnderTest pipeline, string what, DateTime before) =>
        Until.DoneAsync(
            what,
            () =>
                pipeline.Database.ValueAsync<DateTime>(
                    "SELECT coalesce(written_from, '9999-12-31Z') FROM control.point_rewrites"
                ),
            from => from < before && from.Year < 9999
        );

    /// <summary>
    /// Waits until each stored event has its point, as its row says, in its tenant's bucket, and there are no others.
    /// </summary>
    static async Task FollowsAsync(PipelineUnderTest pipeline)
    {
        await pipeline.StoredToTheEndAsync();
        await Until.DoneAsync(
            "points are those of the rows",
            async () =>
            {
                var rows = await RowsAsync(pipeline);
                List<string> points =
                [
                    .. await pipeline.Influx!.EventsAsync(),
                    .. (await pipeline.Influx.Of(Other).EventsAsync()).Select(p => p + Other),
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

    /// <summary>Whole milliseconds, and behind them a number made of the id; as InfluxDB shows it, without zeros at its end.</summary>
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
    /// Without an id of its own, in a batch that names a tool. Every second sender's clock is an hour ahead. They happened
    /// within ten days.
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
