using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.EventQueries;

/// <summary>Times queries of events over HTTP and through Grafana's function, against DuckDB and <c>--before</c>.</summary>
sealed class EventQueriesBenchmark(Servers servers, Report report)
{
    const int Rounds = 5,
        WarmUpRounds = 30;

    const string DiskSql = """
        SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class
        WHERE relkind = 'r' AND relname ~ '^(event_blocks|event_columns|named_events_)'
        """;

    static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(10) };

    readonly Servers? _earlier = servers.Before is { } repository ? new() { Repository = repository } : null;

    /// <summary>The milliseconds of each question with a small cache, by the number of events.</summary>
    readonly Dictionary<(int Count, string Title), double> _limited = [];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var (benchmark, count) = (new EventQueriesBenchmark(servers, report), quick ? 400_000 : 4_000_000);
        var file = Environment.GetEnvironmentVariable("PIPELINE_EVENTS");
        // The lines of a file can be enumerated only once, so each pass opens it again.
        var wide = file is null ? EventSet.Wide.Generate(count) : new[] { file }.SelectMany(File.ReadLines);
        // Runs of ten keep both types of event.
        await benchmark.MeasureAsync(
            EventSet.Wide,
            wide.Chunk(100).SelectMany(lines => lines.Take(10)),
            isCompared: false
        );
        await benchmark.MeasureAsync(EventSet.Wide, wide, isCompared: true);
        await benchmark.MeasureAsync(EventSet.Scattered, EventSet.Scattered.Generate(count / 4), isCompared: true);
    }

    /// <summary>Blocks are written with their events, so an event can be queried as soon as it is stored.</summary>
    public static async Task RunBacklogsAsync(Servers servers, Report report, bool quick)
    {
        var earlier = new Servers { Repository = servers.Before ?? servers.Repository };
        foreach (var set in (EventSet[])[EventSet.Wide, EventSet.OnlyWork, EventSet.Scattered])
        {
            var backlog = await set.PublishAsync(servers, set.Generate(quick ? 400_000 : 1_000_000));
            List<double> ratios = [];
            for (var pair = 0; pair < 5; pair++)
            {
                var (now, before) = (
                    await ProcessorRun.MeasureAsync(servers, backlog),
                    await ProcessorRun.MeasureAsync(earlier, backlog)
                );
                report.Line($"  {set.Name}: {now}\n  before: {before}");
                ratios.Add(now.Rate / before.Rate);
            }
            report.Ratio($"{set.Name}, events/s, now / before", ratios);
            await servers.DropTopicAsync(backlog.Topic);
        }
    }

    async Task MeasureAsync(EventSet set, IEnumerable<string> lines, bool isCompared)
    {
        var backlog = await set.PublishAsync(servers, lines);
        await using var database = await StoreAsync(servers, backlog);
        await using var earlierDatabase =
            isCompared && _earlier is not null ? await StoreAsync(_earlier, backlog) : null;
        using var duck = isCompared ? await DuckDb.LoadAsync(set, lines) : null;
        if (isCompared && duck is null)
            report.Line("  DuckDB is skipped, because PIPELINE_DUCKDB isn't set.");
        await using var cached = StartIngest(backlog, database, cacheMiB: 96);
        // No setting empties a cache, but this one holds almost nothing.
        await using var uncached = StartIngest(backlog, database, cacheMiB: 1);
        var tenthMiB = Math.Max(1, await database.CountAsync(DiskSql) / 10 >> 20);
        await using var limited = StartIngest(backlog, database, tenthMiB);
        await using var before = earlierDatabase is null
            ? null
            : AnswersBenchmark.StartIngest(_earlier!, backlog, earlierDatabase);
        foreach (var question in set.Questions)
        {
            var (title, path) = (question.Title, $"/series?{question.Parameters}&");
            var (warm, body) = await TimeAsync(cached, $"{path}groups=10000&", WarmUpRounds);
            report.Figure(title, warm, "ms");
            if (duck is not null)
            {
                var (rows, times) = await duck.QueryAsync(question.DuckDb, Rounds);
                DuckDb.AssertEqual(rows, JsonElement.Parse(body).GetProperty("rows"));
                report.Ratio($"{set.Name}, {title}, cached / DuckDB", warm, Report.Median(times), "≤ 0.5");
            }
            var small = _limited[(backlog.Count, title)] = (await TimeAsync(limited, path)).Ms;
            if (_limited.TryGetValue((backlog.Count / 10, title), out var tenth))
                report.Ratio($"{set.Name}, {title}, 10 × the events", small, tenth, "≤ 12");
            if (before is null || !question.IsInEarlierRelease)
                continue;
            report.Ratio(
                $"{set.Name}, {title}, empty cache / before",
                (await TimeAsync(uncached, path)).Ms,
                (await TimeAsync(before, path)).Ms,
                "≤ 0.4"
            );
            var sql =
                $"SELECT count(*) FROM pipeline.panel_event_series(now() - interval '30 days', now(), {question.Panel})";
            var panel = await TimeAsync(() => database.CountAsync(sql));
            report.Ratio(
                $"{set.Name}, {title}, Grafana / before",
                panel,
                await TimeAsync(() => earlierDatabase!.CountAsync(sql)),
                "≤ 0.75"
            );
        }
        var name = set.Questions[^2].Parameters.Split('&')[0];
        foreach (var path in (string[])["?", "?project_id=project-1&", $"/rows?{name}&", $"/rows?{name}&sort=data.ms&"])
        {
            report.Figure($"stats/events{path}", (await TimeAsync(cached, path)).Ms, "ms");
            if (before is not null && !path.Contains("sort", StringComparison.Ordinal))
                report.Figure("  before", (await TimeAsync(before, path)).Ms, "ms");
        }
        var (clock, events) = (Stopwatch.StartNew(), 0);
        using (
            var file = new StreamReader(
                await Http.GetStreamAsync(await UrlAsync(limited, $"/rows?{name}&format=ndjson&"))
            )
        )
            while (await file.ReadLineAsync() is not null)
                events++;
        report.Figure("export", clock.Elapsed.TotalMicroseconds / events, "µs per event", $"{events:N0} events");
        report.Figure(
            "Ingest's peak",
            cached.PeakResidentMiB,
            "MiB",
            $"{limited.PeakResidentMiB:N0} MiB with a cache of {tenthMiB} MiB"
        );
        await servers.DropTopicAsync(backlog.Topic);
    }

    async Task<BenchDatabase> StoreAsync(Servers build, Backlog backlog)
    {
        var database = await BenchDatabase.CreateAsync(build);
        report.Line(
            $"  {backlog.Count:N0} {backlog.Name} events{(build == servers ? "" : ", before")}: {await ProcessorRun.MeasureAsync(build, backlog, database)}"
        );
        // A process merges in its first pass, and finishes in the next, 20 seconds later.
        await using (ProcessorRun.Start(build, backlog, database))
            for (
                long last = -1, size;
                last != (size = await database.CountAsync("SELECT count(*) FROM rev_1.event_blocks")) && size > 0;
                last = size
            )
                await Task.Delay(TimeSpan.FromSeconds(25));
        await database.CountAsync("VACUUM (ANALYZE)");
        report.Figure("disk for queries", (double)await database.CountAsync(DiskSql) / backlog.Count, "B per event");
        return database;
    }

    /// <summary>The runtime limits its heap as in a container with 512 MiB.</summary>
    HostProcess StartIngest(Backlog backlog, BenchDatabase database, long cacheMiB) =>
        AnswersBenchmark.StartIngest(
            servers,
            backlog,
            database,
            new()
            {
                ["Pipeline__Postgres__BlockCacheMiB"] = $"{cacheMiB}",
                ["DOTNET_GCTotalPhysicalMemory"] = $"{512 << 20:x}",
            }
        );

    static async Task<Uri> UrlAsync(HostProcess ingest, string path) =>
        new(await ingest.ListeningAsync(), $"/api/v1/stats/events{path}days=31");

    static async Task<(double Ms, byte[] Body)> TimeAsync(HostProcess ingest, string path, int warmUpRounds = 2)
    {
        var (url, body) = (await UrlAsync(ingest, path), Array.Empty<byte>());
        return (await TimeAsync(async () => body = await Http.GetByteArrayAsync(url), warmUpRounds), body);
    }

    static async Task<double> TimeAsync(Func<Task> run, int warmUpRounds = 1)
    {
        List<double> times = [];
        for (var round = -warmUpRounds; round < Rounds; round++)
        {
            var clock = Stopwatch.StartNew();
            await run();
            times.Add(clock.Elapsed.TotalMilliseconds);
        }
        return Report.Median(times[warmUpRounds..]);
    }
}
