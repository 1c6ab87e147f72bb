using System.Diagnostics;
using Pipeline.Benchmarks.Latency;
using Pipeline.Benchmarks.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Diff;

namespace Pipeline.Benchmarks;

/// <summary>
/// Compares a replay's rate with that of storing the same backlog, and the latency of live events with and without a
/// replay. It also times a diff and a promotion.
/// </summary>
static class ReplayBenchmark
{
    const int LiveRate = 1000;

    static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var backlog = await Backlog.OfTraceAsync(servers, quick ? 200_000 : 400_000);
        report.Line($"  input: {backlog.Description}, {backlog.Count:N0} events");
        if (servers.Before is { } before)
            await CompareBuildsAsync([servers, new Servers { Repository = before }], backlog, report, quick ? 3 : 5);
        var (rounds, ratios, finalRatios) = (quick ? 1 : 5, new List<double>(), new List<double>());
        while (ratios.Count < rounds)
        {
            await using var database = await BenchDatabase.CreateAsync(servers);
            await using var host = ProcessorRun.Start(servers, backlog, database);
            var replays = new ReplayStore(database.Source);
            var liveRate = await Progress.WaitForAsync(backlog.Count, () => Progress.StoredAsync(database.Source));
            var liveSeconds = (backlog.Count / liveRate) + await WaitForTasksAsync(database, "rev_1");
            var (replay, rate) = await ReplayAsync(replays, "alone", backlog.Count);
            var seconds = (backlog.Count / rate) + await WaitForTasksAsync(database, replay.Revision);
            report.Line(
                $"  backlog {liveRate:N0} events/s, final after {liveSeconds:N1} s; "
                    + $"replay {rate:N0} events/s, final after {seconds:N1} s"
            );
            ratios.Add(rate / liveRate);
            finalRatios.Add(liveSeconds / seconds);
            // Live events would add to the backlog of a later round.
            if (ratios.Count < rounds)
                continue;
            using var events = new LiveEvents(servers, backlog.Topic, database.Source, LiveEvents.RowsOf("rev_1"));
            await PromoteAsync(report, database, replay, events);
            await CompareLatencyAsync(report, replays, events, rounds: quick ? 2 : 5);
        }
        report.Ratio("replay rate / backlog", ratios);
        // The task follower pauses for a short backlog, but not for a replay. Only this ratio compares the same work.
        report.Ratio("replay rate / backlog, with tasks", finalRatios);
        await servers.DropTopicAsync(backlog.Topic);
    }

    static async Task CompareBuildsAsync(Servers[] builds, Backlog backlog, Report report, int rounds)
    {
        var (ratios, rates) = (new List<double>(), new double[builds.Length]);
        while (ratios.Count < rounds)
        {
            foreach (var build in (int[])[ratios.Count % 2, 1 - (ratios.Count % 2)])
            {
                await using var database = await BenchDatabase.CreateAsync(builds[build]);
                await using var host = ProcessorRun.Start(builds[build], backlog, database);
                await Progress.WaitForAsync(backlog.Count, () => Progress.StoredAsync(database.Source));
                await WaitForTasksAsync(database, "rev_1");
                (_, rates[build]) = await ReplayAsync(new ReplayStore(database.Source), "alone", backlog.Count);
            }
            report.Line($"  replay now {rates[0]:N0} events/s, before {rates[1]:N0}");
            ratios.Add(rates[0] / rates[1]);
        }
        report.Ratio("replay rate / before", ratios);
    }

    static async Task PromoteAsync(Report report, BenchDatabase database, Replay replay, LiveEvents events)
    {
        var clock = Stopwatch.StartNew();
        var diff = await new RevisionDiffReader(database.Source).ReadAsync(replay, tolerance: 0, default);
        report.Figure("diff", clock.Elapsed.TotalSeconds, "s", $"{diff!.Compared:N0} buckets, {diff.Differing} differ");
        await events.MeasureAsync(LiveRate, 2 * Window);
        events.RowsSql += $" UNION ALL {LiveEvents.RowsOf(replay.Revision)}";
        var measuring = events.MeasureAsync(LiveRate, Window);
        await Task.Delay(Window / 4);
        await new Promotion(database.Source).RunAsync(replay, default);
        report.Figure("longest latency around a promotion", (await measuring).Max, "ms");
        events.RowsSql = LiveEvents.RowsOf(replay.Revision);
    }

    static async Task CompareLatencyAsync(Report report, ReplayStore replays, LiveEvents events, int rounds)
    {
        var ratios = new List<double>();
        while (ratios.Count < rounds)
        {
            foreach (var running in await replays.RunningAsync(default))
                await replays.DiscardAsync(running, default);
            await events.MeasureAsync(LiveRate, Window / 2);
            var without = await events.MeasureAsync(LiveRate, Window);
            // The window includes the replay's start.
            var starting = ReplayAsync(replays, $"beside-{ratios.Count}", events: 1);
            var with = await events.MeasureAsync(LiveRate, 2 * Window);
            var replayed = (await replays.ProgressAsync((await starting).Replay, default)).Processed;
            report.Line($"  alone: {without}; while {replayed:N0} events are replayed: {with}");
            ratios.Add(with.P99 / without.P99);
        }
        report.Ratio("live p99 with a replay / without", ratios);
    }

    /// <summary>Requests a replay, and waits until it has processed this many events.</summary>
    static async Task<(Replay Replay, double Rate)> ReplayAsync(ReplayStore replays, string name, int events)
    {
        var replay = await replays.RequestAsync(new ReplayRequest(name), default);
        var rate = await Progress.WaitForAsync(events, async () =>
        {
            replay = await replays.FindAsync(name, default);
            return (await replays.ProgressAsync(replay!, default)).Processed;
        });
        return (replay!, rate);
    }

    /// <returns>The seconds until the states and times of all tasks were final.</returns>
    public static async Task<double> WaitForTasksAsync(BenchDatabase database, string revision)
    {
        var clock = Stopwatch.StartNew();
        var pending = $"""
            SELECT count(*) + EXISTS (SELECT FROM {revision}.changed_task_days)::int
            FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id)
            WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
            """;
        while (await database.CountAsync(pending) > 0)
            await Task.Delay(100);
        return clock.Elapsed.TotalSeconds;
    }
}
