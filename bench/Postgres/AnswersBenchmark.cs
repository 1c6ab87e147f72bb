using System.Diagnostics;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>
/// The time from a backlog until every answer is final, and the time of a team lead's queries afterwards. The build given
/// by <c>--before</c> gets the same backlog, and must derive the same tasks.
/// </summary>
static class AnswersBenchmark
{
    const int WarmUpRounds = 5,
        Rounds = 11;

    const string RolledUpSql = """
        SELECT count(*) FROM pipeline.days_state
        WHERE added_up_before > '2001-01-01' AND NOT EXISTS (SELECT FROM pipeline.changed_days)
        """;

    static readonly string[] Queries =
    [
        "timesheet?period=last_month&tz=Asia/Shanghai&format=xlsx",
        "timesheet/summary?period=last_month&tz=Asia/Shanghai",
        "projects",
        "attention",
        "people/summary?days=30",
    ];

    static readonly string[] DerivedRows =
    [
        "TABLE pipeline.annotation_tasks",
        "TABLE pipeline.task_submissions",
        "SELECT project_id, task_id, n, at, before, state, user_id FROM pipeline.task_moves",
        "SELECT project_id, task_id, user_id, day, annotated_s, reviewed_s FROM pipeline.task_times",
        "SELECT project_id, user_id, day, events, annotation_us, net, length(work_slots) FROM pipeline.activity_days",
    ];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var backlog = await Backlog.OfLargeTeamAsync(servers, days: quick ? 7 : 91);
        report.Line($"  input: {backlog.Description}, {backlog.Count:N0} events");
        await using var database = await BenchDatabase.CreateAsync(servers);
        var now = await StoreAsync(servers, backlog, database);
        report.Line($"  now     {now}");
        report.Ratio("time until final / time to store", now.FinalSeconds, now.StoredSeconds, "≤ 1.3");
        if (servers.Before is { } repository)
        {
            var earlier = new Servers { Repository = repository };
            await using var earlierDatabase = await BenchDatabase.CreateAsync(servers);
            var before = await StoreAsync(earlier, backlog, earlierDatabase);
            report.Line($"  before  {before}");
            report.Ratio("time until final, before / now", before.FinalSeconds, now.FinalSeconds, "≥ 2");
            await using var ingest = StartIngest(servers, backlog, database);
            await using var earlierIngest = StartIngest(earlier, backlog, earlierDatabase);
            await QueryAsync(report, ingest, earlierIngest);
            await AssertSameTasksAsync(database, earlierDatabase);
            report.Line("  Both builds derived the same states, verdicts, times and rollups.");
        }
        else
        {
            await using var ingest = StartIngest(servers, backlog, database);
            await QueryAsync(report, ingest);
        }
        await servers.DropTopicAsync(backlog.Topic);
    }

    /// <summary>Leaves the database rolled up and vacuumed, so that no background work disturbs what is measured next.</summary>
    public static async Task<ProcessorRun> StoreAsync(Servers build, Backlog backlog, BenchDatabase database)
    {
        var run = await ProcessorRun.MeasureAsync(build, backlog, database);
        await RollUpAsync(build, backlog, database);
        return run;
    }

    public static async Task RollUpAsync(Servers build, Backlog backlog, BenchDatabase database)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        await using (ProcessorRun.Start(build, backlog, database))
            while (await database.CountAsync(RolledUpSql) == 0)
                await Task.Delay(500, timeout.Token);
        await database.CountAsync("VACUUM (ANALYZE)");
    }

    public static HostProcess StartIngest(
        Servers build,
        Backlog backlog,
        BenchDatabase database,
        Dictionary<string, string>? settings = null
    ) =>
        HostProcess.Ours(
            build,
            "Ingest",
            new(settings ?? [])
            {
                ["Pipeline__Kafka__EventsTopic"] = backlog.Topic,
                ["Pipeline__Ingest__Operations"] = "true",
                ["Pipeline__Postgres__ConnectionString"] = database.Uri,
            }
        );

    /// <param name="builds">This build's, and optionally the earlier one's. They take turns.</param>
    static async Task QueryAsync(Report report, params HostProcess[] builds)
    {
        using var http = new HttpClient();
        foreach (var query in Queries)
        {
            var times = Array.ConvertAll(builds, _ => new List<double>());
            for (var round = -WarmUpRounds; round < Rounds; round++)
                foreach (var (build, host) in builds.Index())
                {
                    var url = new Uri(await host.ListeningAsync(), $"/api/v1/stats/{query}");
                    var clock = Stopwatch.StartNew();
                    using var response = await http.GetAsync(url);
                    if (round < 0)
                        continue;
                    response.EnsureSuccessStatusCode();
                    times[build].Add(clock.Elapsed.TotalMilliseconds);
                }
            var name = $"stats/{query.Split('?')[0]}";
            report.Figure(name, Report.Median(times[0]), "ms");
            if (times is [var now, var before])
                report.Ratio($"{name}, before / now", [.. before.Zip(now, (b, n) => b / n)]);
        }
    }

    static async Task AssertSameTasksAsync(BenchDatabase now, BenchDatabase before)
    {
        foreach (var rows in DerivedRows)
        {
            var checksum = $"SELECT sum(hashtext(r::text)) FROM ({rows}) AS r";
            if (await now.CountAsync(checksum) is var sum && (sum == 0 || sum != await before.CountAsync(checksum)))
                throw new InvalidOperationException($"The two builds have different rows, or none, in: {rows}");
        }
    }
}
