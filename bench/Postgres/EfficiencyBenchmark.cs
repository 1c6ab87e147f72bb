using System.Diagnostics;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>
/// The time of <c>stats/efficiency</c> over 30 days of 300 people. The build given by <c>--before</c> reads the same
/// database, and must return the same bytes.
/// </summary>
static class EfficiencyBenchmark
{
    const int WarmUpRounds = 2;

    /// <summary>The report also reads the previous period. Copying it is much faster than storing its events.</summary>
    const string CopyToPreviousPeriod = """
        CREATE TEMP TABLE earlier AS TABLE rev_1.activity;
        UPDATE earlier SET bucket = bucket - interval '720 hours', first_at = first_at - interval '720 hours',
            last_at = last_at - interval '720 hours';
        INSERT INTO rev_1.activity TABLE earlier;
        INSERT INTO rev_1.changed_days (tenant, user_id, project_id, day)
        SELECT DISTINCT tenant, user_id, project_id, date_bin('24 hours', bucket, 'epoch') FROM earlier
        """;

    static readonly HttpClient Http = new();

    static readonly (string Name, string Query)[] TimedQueries =
    [
        ("efficiency", "days=30&bucket=day&group_by=annotation_type"),
        ("efficiency in Shanghai", "period=last_30_days&bucket=day&group_by=tool&tz=Asia/Shanghai"),
    ];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var database = await BenchDatabase.CreateAsync(servers);
        report.Figure("stored events", await FillAsync(database, people: quick ? 30 : 300), "");
        var topic = await servers.NewTopicAsync("efficiency");
        await using (var ingest = StartIngest(servers, topic, database))
        await using (
            var earlier = servers.Before is { } clone
                ? StartIngest(new() { Repository = clone }, topic, database)
                : null
        )
        {
            HostProcess[] builds = earlier is null ? [ingest] : [ingest, earlier];
            var hosts = await Task.WhenAll(builds.Select(build => build.ListeningAsync()));
            foreach (var (name, query) in TimedQueries)
                await MeasureAsync(report, name, hosts, query, rounds: quick ? 3 : 5);
        }
        await servers.DropTopicAsync(topic);
    }

    static async Task<int> FillAsync(BenchDatabase database, int people)
    {
        var team = new SimulationOptions
        {
            Users = people,
            Days = 30,
            Until = DateTimeOffset.UtcNow,
        };
        using var events = new SimulatedWork(team).Events().GetEnumerator();
        var (stored, _, _) = await StoredYear.WriteAsync(database.Uri, events, int.MaxValue, followsTasks: false);
        await database.CountAsync(CopyToPreviousPeriod);
        await using (var session = await database.Source.OpenConnectionAsync())
            await new DailyRollup(session).RunPassAsync(DateTime.UtcNow, CancellationToken.None);
        await database.CountAsync("VACUUM (ANALYZE) rev_1.activity, rev_1.activity_days, rev_1.changed_days");
        return stored;
    }

    static HostProcess StartIngest(Servers build, string topic, BenchDatabase database) =>
        HostProcess.Ours(
            build,
            "Ingest",
            new()
            {
                ["Pipeline__Kafka__EventsTopic"] = topic,
                ["Pipeline__Postgres__ConnectionString"] = database.Uri,
                ["Pipeline__Postgres__MigrateAtStart"] = "false",
            }
        );

    /// <param name="hosts">This build's, and optionally the earlier one's. They take turns.</param>
    static async Task MeasureAsync(Report report, string name, Uri[] hosts, string query, int rounds)
    {
        var times = Array.ConvertAll(hosts, _ => new List<double>());
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            var responses = new HashSet<string>();
            foreach (var (build, host) in hosts.Index())
            {
                var clock = Stopwatch.StartNew();
                responses.Add(await Http.GetStringAsync(new Uri(host, $"/api/v1/stats/efficiency?{query}")));
                if (round >= 0)
                    times[build].Add(clock.Elapsed.TotalMilliseconds);
            }
            // The window ends now, so it can move between two requests.
            if (responses.CountBy(WindowOf).Any(window => window.Value > 1))
                throw new InvalidOperationException($"The two builds have different responses to {query}.");
        }
        report.Figure(name, Report.Median(times[0]), "ms");
        if (times is not [var now, var before])
            return;
        report.Figure($"{name}, before", Report.Median(before), "ms");
        report.Ratio($"{name}, before / now", [.. before.Zip(now, (b, n) => b / n)]);
    }

    static string WindowOf(string response) => JsonElement.Parse(response).GetProperty("window").GetRawText();
}
