using System.Diagnostics;
using Npgsql;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Diff;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Benchmarks;

/// <summary>
/// How fast a replay is beside live processing of the same events, what it costs live events that arrive meanwhile, for how
/// long a promotion holds them, and how long a comparison of a year takes.
/// </summary>
static class ReplayBenchmark
{
    const int ArrivingPerSecond = 1000,
        LogFiles = 64;

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await RunPacesAsync(servers, report, quick);
        await CompareYearAsync(servers, report, quick ? 500_000 : 5_000_000);
    }

    static async Task RunPacesAsync(Servers servers, Report report, bool quick)
    {
        var (trace, count) = (new Trace(servers.Repository), quick ? 60_000 : 400_000);
        report.Line($"  input: {trace.Description}");
        if (servers.InfluxV2)
            await RunBesideInfluxAsync(servers, report, count);
        var (topic, database) = (await servers.NewTopicAsync("replay"), await servers.NewDatabaseAsync());
        await using var store = NpgsqlDataSource.Create(Servers.Keywords(database));
        trace.Publish(servers.Kafka, topic, count, seed: 1);
        await using var host = Start(servers, topic, database);
        var replays = new ReplayStore(store);

        // 1. Beside nothing else.
        var replay = await RunAloneAsync(report, host, store, count, () => Progress.StoredAsync(store), "");

        // 2. While events arrive, with and without one.
        await MakeLogFilesAsync(store);
        using var ages = new ArrivalAges(servers, trace, topic, store, ArrivingPerSecond);
        await replays.DiscardAsync(replay, CancellationToken.None);
        var time = TimeSpan.FromSeconds(quick ? 5 : 30);
        await ages.MeasureAsync(time);
        var (without, _) = await ages.MeasureAsync(time);
        // It begins while they arrive: with nobody to give way to it would take all that there is.
        await ages.MeasureAsync(time / 2, async () =>
        {
            await replays.RequestAsync(new ReplayRequest("beside"), CancellationToken.None);
            while (await StoredAsync(replays, "beside") == 0)
                await Task.Delay(100);
        });
        var (with, _) = await ages.MeasureAsync(time);
        report.Figure("age of events when stored, p99", P99(without), "ms");
        report.Figure("the same beside a replay, p99", P99(with), "ms", $"{await LeftAsync(replays)} events were left");
        report.Ratio("p99 beside a replay / without", P99(with), P99(without), "≤ 1.2");

        // 3. A promotion, while they arrive.
        while (await LeftAsync(replays) > 0)
            await Task.Delay(100);
        var beside = (await replays.FindAsync("beside", CancellationToken.None))!;
        await FollowedAsync(store, beside.Revision);
        var (_, usual) = await ages.MeasureAsync(time);
        var took = TimeSpan.Zero;
        var (_, pause) = await ages.MeasureAsync(time, async () =>
        {
            await Task.Delay(time / 4);
            var started = Stopwatch.GetTimestamp();
            await new Promotion(store).RunAsync(beside, CancellationToken.None);
            took = Stopwatch.GetElapsedTime(started);
        });
        report.Figure("longest pause between writes", usual.TotalMilliseconds, "ms");
        report.Figure(
            "the same around a promotion",
            pause.TotalMilliseconds,
            "ms",
            $"it took {took.TotalSeconds:N1} s; target ≤ 1000"
        );
        await host.DisposeAsync();
        await store.DisposeAsync();
        await servers.DropDatabaseAsync(database);
        await servers.DropTopicAsync(topic);
    }

    /// <summary>Live as it is installed: every event goes to both stores.</summary>
    static async Task RunBesideInfluxAsync(Servers servers, Report report, int count)
    {
        var (topic, database) = (await servers.NewTopicAsync("replay"), await servers.NewDatabaseAsync());
        var bucket = await InfluxBenchmark.NewBucketAsync(servers);
        new Trace(servers.Repository, InfluxBenchmark.InOneMonth).Publish(servers.Kafka, topic, count, seed: 1);
        await using (var store = NpgsqlDataSource.Create(Servers.Keywords(database)))
        await using (var host = Start(servers, topic, database, bucket))
        {
            using var http = new HttpClient { BaseAddress = await host.ListeningAsync() };
            await RunAloneAsync(
                report,
                host,
                store,
                count,
                async () => Math.Min(await Progress.StoredAsync(store), await InfluxBenchmark.WrittenAsync(http)),
                " and events-influx"
            );
        }
        await InfluxBenchmark.DropBucketAsync(servers, bucket);
        await servers.DropDatabaseAsync(database);
        await servers.DropTopicAsync(topic);
    }

    static async Task<Replay> RunAloneAsync(
        Report report,
        HostProcess host,
        NpgsqlDataSource store,
        int count,
        Func<Task<long>> passed,
        string others
    )
    {
        var live = await RateAsync(host, count, passed);
        report.Figure($"events-postgres{others}, a backlog", live, "events/s");
        await FollowedAsync(store, "rev_1");
        var replays = new ReplayStore(store);
        var replay = (await replays.RequestAsync(new ReplayRequest("alone"), CancellationToken.None))!;
        var alone = await RateAsync(host, count, () => StoredAsync(replays, "alone"));
        report.Figure("a replay of the same events", alone, "events/s");
        report.Ratio($"replay / events-postgres{others}", alone, live, "≥ 1.5");
        var stored = Stopwatch.GetTimestamp();
        await FollowedAsync(store, replay.Revision);
        report.Figure("time until its task states are rebuilt", Stopwatch.GetElapsedTime(stored).TotalSeconds, "s");
        return replay;
    }

    /// <summary>
    /// As a server has them that has been at work for a while. A new one makes them one by one, and all commits wait for
    /// each, those of a replay's many rows more often.
    /// </summary>
    static async Task MakeLogFilesAsync(NpgsqlDataSource store)
    {
        await using var connection = await store.OpenConnectionAsync();
        foreach (
            var sql in Enumerable
                .Repeat("SELECT pg_logical_emit_message(false, 'bench', ''), pg_switch_wal()", LogFiles)
                .Append("CHECKPOINT")
        )
        {
            await using var command = new NpgsqlCommand(sql, connection);
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>Until states of tasks are made of all that a revision has stored.</summary>
    static async Task FollowedAsync(NpgsqlDataSource store, string revision)
    {
        await using var unfollowed = store.CreateCommand(
            $"SELECT count(*) FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id) WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)"
        );
        while (await unfollowed.ExecuteScalarAsync() is > 0L)
            await Task.Delay(100);
    }

    /// <param name="bucket">Null for PostgreSQL alone.</param>
    static HostProcess Start(Servers servers, string topic, string database, string? bucket = null)
    {
        var settings = new Dictionary<string, string>
        {
            ["Pipeline__Kafka__EventTopics__0__Name"] = topic,
            ["Pipeline__Kafka__GroupPrefix"] = topic + ".",
            ["Pipeline__Postgres__ConnectionString"] = database,
            ["Pipeline__Processors__Roles"] = "events-postgres" + (bucket is null ? "" : ",events-influx"),
        };
        if (bucket is not null)
        {
            settings["Pipeline__Influx__Url"] = servers.Influx.ToString();
            settings["Pipeline__Influx__Token"] = servers.InfluxToken;
            settings["Pipeline__Influx__Org"] = servers.InfluxOrg;
            settings["Pipeline__Influx__Bucket"] = bucket;
        }
        return HostProcess.Ours(servers, "Processors", settings);
    }

    static async Task<double> RateAsync(HostProcess host, int count, Func<Task<long>> look)
    {
        var progress = new Progress();
        while (await look() is var stored)
        {
            progress.Note(stored);
            if (stored >= count)
                break;
            if (!progress.Alive)
                throw new InvalidOperationException($"stopped at {stored} of {count}:\n{host.LastLines}");
            await Task.Delay(20);
        }
        return progress.Rate;
    }

    static async Task<long> StoredAsync(ReplayStore replays, string name) =>
        (
            await replays.ProgressAsync(
                (await replays.FindAsync(name, CancellationToken.None))!,
                CancellationToken.None
            )
        ).Processed;

    static async Task<long> LeftAsync(ReplayStore replays) =>
        (
            await replays.ProgressAsync(
                (await replays.FindAsync("beside", CancellationToken.None))!,
                CancellationToken.None
            )
        ).Remaining;

    static double P99(IReadOnlyList<double> ages) => ages.Order().ElementAt((int)(ages.Count * 0.99));

    /// <summary>Both revisions have the figures of the same year: nothing differs, and all of it is looked at.</summary>
    static async Task CompareYearAsync(Servers servers, Report report, int events)
    {
        var database = await servers.NewDatabaseAsync();
        var year = new SimulatedYear(events / 2500, events / 25_000, events, 0);
        using (IEnumerator<SimulatedEvent> simulated = year.Events().GetEnumerator())
            await StoredYear.WriteAsync(database, simulated, events, followsTasks: false);
        await using var store = NpgsqlDataSource.Create(Servers.Keywords(database));
        var replays = new ReplayStore(store);
        var replay = (await replays.RequestAsync(new ReplayRequest("same"), CancellationToken.None))!;
        await using (var session = await store.OpenConnectionAsync())
        {
            await Migrations.AddRevisionAsync(session, replay.Revision, CancellationToken.None);
            await using var copy = new NpgsqlCommand(
                $"""
                INSERT INTO {replay.Revision}.activity SELECT * FROM rev_1.activity;
                INSERT INTO {replay.Revision}.offsets OVERRIDING SYSTEM VALUE SELECT * FROM rev_1.offsets;
                UPDATE control.replays SET state = 'running' WHERE name = 'same'; ANALYZE {replay.Revision}.activity
                """,
                session
            );
            await copy.ExecuteNonQueryAsync();
        }
        var diffs = new RevisionDiffReader(store);
        var seconds = new List<double>();
        RevisionDiff? diff = null;
        for (var i = 0; i < 3; i++)
        {
            var started = Stopwatch.GetTimestamp();
            diff = await diffs.ReadAsync(
                (await replays.FindAsync("same", CancellationToken.None))!,
                tolerance: 0,
                CancellationToken.None
            );
            seconds.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
        }
        report.Figure(
            $"a diff of {events:N0} events' aggregates",
            Report.Median(seconds),
            "s",
            $"{diff!.Compared:N0} 15-minute buckets, {diff.Differing} differ; target ≤ 10"
        );
        await store.DisposeAsync();
        await servers.DropDatabaseAsync(database);
    }
}
