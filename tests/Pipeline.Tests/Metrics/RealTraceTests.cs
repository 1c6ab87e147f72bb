using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Metrics;

/// <summary>
/// Sends the whole commit trace through the topic, the processors, PostgreSQL and the API, and compares the results
/// with the oracle. Covers every metric of every user, project and project member, in three windows and two time zones.
/// </summary>
[Slow]
[Collection(nameof(LoadedTrace))]
public sealed class RealTraceTests(LoadedTrace trace)
{
    const int Clients = 3,
        DifferencesShown = 20;

    readonly ConcurrentBag<string> _differences = [];
    int _compared;

    /// <summary>A time window, with the bucket size and time zone of its series.</summary>
    sealed record WindowQuery(Window Window, BucketSize? Size, TimeZoneInfo Zone)
    {
        public string Text => $"from={Window.From:yyyy-MM-ddTHH:mm:ss}Z&to={Window.To:yyyy-MM-ddTHH:mm:ss}Z";

        public string SeriesText =>
            Size is null
                ? Text
                : $"{Text}&bucket={Size.ToString()!.ToLowerInvariant()}&tz={Uri.EscapeDataString(Zone.Id)}";
    }

    [Fact]
    public async Task Every_metric_of_every_user_and_project_in_the_real_trace_matches_the_oracle()
    {
        if (Repository.FullTrace is null || TestServers.IsEmbedded)
            TestContext.Current.TestOutputHelper!.WriteLine(
                $"PIPELINE_TRACE is not set or the embedded broker is too small, so an excerpt of {RealEvents.All.Count} events is used."
            );
        var (_, ingest) = await trace.GetAsync();
        var oracle = MetricsOracle.Of(RealEvents.All.Select(e => new TraceEvent(e.Bytes, DateTimeOffset.UtcNow)));
        var queries = CreateQueries();
        var (users, projects) = (oracle.Users, oracle.Projects);
        await Parallel.ForEachAsync(users, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (user, _) =>
            await CompareUserAsync(ingest, oracle, user, queries)
        );
        await Parallel.ForEachAsync(
            projects,
            new ParallelOptions { MaxDegreeOfParallelism = Clients },
            async (project, _) =>
            {
                await CompareProjectAsync(ingest, oracle, project, queries);
                await CompareMembersAsync(ingest, oracle, project, queries);
            }
        );
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{users.Count} users, {projects.Count} projects, {_compared} responses and rows compared"
        );
        Assert.True(
            _differences.IsEmpty,
            $"{_differences.Count} differences, such as\n{string.Join('\n', _differences.Order().Take(DifferencesShown))}"
        );
        Assert.True(_compared > queries.Count * (users.Count + projects.Count), $"only {_compared} compared");
    }

    /// <summary>
    /// For each time zone: the whole trace, its busiest year by week, and that year's busiest month by day. All windows
    /// start and end at local midnight.
    /// </summary>
    static List<WindowQuery> CreateQueries()
    {
        var queries = new List<WindowQuery>();
        foreach (var zone in (TimeZoneInfo[])[TimeZoneInfo.Utc, TimeZoneInfo.FindSystemTimeZoneById("Asia/Kathmandu")])
        {
            var days = RealEvents.All.Select(e => TimeZoneInfo.ConvertTimeFromUtc(e.Timestamp, zone).Date).ToList();
            var year = new DateTime(days.GroupBy(d => d.Year).MaxBy(g => g.Count())!.Key, 1, 1);
            var month = new DateTime(
                year.Year,
                days.Where(d => d.Year == year.Year).GroupBy(d => d.Month).MaxBy(g => g.Count())!.Key,
                1
            );
            Window Between(DateTime from, DateTime to) =>
                new(TimeZoneInfo.ConvertTimeToUtc(from, zone), TimeZoneInfo.ConvertTimeToUtc(to, zone));
            // An event's duration can reach up to half an hour into the previous day.
            queries.Add(new(Between(days.Min().AddDays(-1), days.Max().AddDays(1)), null, zone));
            queries.Add(new(Between(year, year.AddYears(1)), BucketSize.Week, zone));
            queries.Add(new(Between(month, month.AddMonths(1)), BucketSize.Day, zone));
        }
        return queries;
    }

    async Task CompareUserAsync(HostProcess ingest, MetricsOracle oracle, string user, List<WindowQuery> queries)
    {
        var calculator = oracle.CreateCalculator(new OracleQuery { User = user });
        foreach (var query in queries)
        {
            var response = await QueryAsync(ingest, $"events/stats/{Uri.EscapeDataString(user)}?{query.Text}");
            Compare($"user {user} {query}", calculator.In(query.Window).ForOlderClients(), response);
            var actual = response
                .GetProperty("projects")
                .EnumerateArray()
                .Select(p => new ProjectRow(
                    p.GetProperty("project_id").GetString()!,
                    p.GetProperty("total_annotations").GetInt64(),
                    p.GetProperty("total_time").GetDecimal(),
                    p.GetProperty("avg_annotation_time").GetDecimal(),
                    p.GetProperty("last_activity").GetDateTimeOffset()
                ));
            if (!oracle.ProjectsOf(user, query.Window).Select(Rounded).SequenceEqual(actual.Select(Rounded)))
                _differences.Add($"user {user} {query}: the projects differ");
        }
    }

    /// <summary>Rounds the times, because the API calculates them with float64 precision.</summary>
    static ProjectRow Rounded(ProjectRow row) =>
        row with
        {
            TotalTime = decimal.Round(row.TotalTime, 3),
            AvgAnnotationTime = decimal.Round(row.AvgAnnotationTime, 3),
        };

    async Task CompareProjectAsync(HostProcess ingest, MetricsOracle oracle, string project, List<WindowQuery> queries)
    {
        var calculator = oracle.CreateCalculator(new OracleQuery { Projects = [project] });
        foreach (var query in queries)
        {
            var response = await QueryAsync(
                ingest,
                $"stats/projects/{Uri.EscapeDataString(project)}?{query.SeriesText}"
            );
            Compare($"project {project} {query}", calculator.In(query.Window), response);
            if (query.Size is not { } size)
                continue;
            var (series, expected) = (
                response.GetProperty("series").EnumerateArray().ToList(),
                calculator.Series(query.Window, size, query.Zone)
            );
            if (
                !expected
                    .Select(b => b.Window.From)
                    .SequenceEqual(series.Select(b => (DateTimeOffset?)b.GetProperty("start").GetDateTimeOffset()))
            )
                _differences.Add($"project {project} {query}: the buckets differ");
            foreach (var (bucket, actual) in expected.Zip(series))
                Compare($"project {project} {bucket.Window}", bucket.Metrics, actual);
        }
    }

    /// <summary>The export has one row for each user and bucket with any activity.</summary>
    async Task CompareMembersAsync(HostProcess ingest, MetricsOracle oracle, string project, List<WindowQuery> queries)
    {
        var members = oracle
            .MembersOf(project)
            .Select(u =>
                (User: u, Calculator: oracle.CreateCalculator(new OracleQuery { User = u, Projects = [project] }))
            )
            .ToList();
        foreach (var query in queries)
        {
            var rows = (
                await QueryAsync(
                    ingest,
                    $"stats/export?format=json&project_id={Uri.EscapeDataString(project)}&{query.SeriesText}"
                )
            )
                .EnumerateArray()
                .ToList();
            var expected = members
                .SelectMany(m => RowsOf(m.Calculator, query).Select(r => (m.User, r.Window, r.Metrics)))
                .ToList();
            if (
                !expected
                    .Select(e => (e.User, e.Window.From!.Value))
                    .SequenceEqual(
                        rows.Select(r =>
                            (r.GetProperty("user_id").GetString()!, r.GetProperty("start").GetDateTimeOffset())
                        )
                    )
            )
                _differences.Add($"members of {project} {query}: the rows differ");
            foreach (var (row, actual) in expected.Zip(rows))
                Compare($"user {row.User} in {project} {row.Window}", row.Metrics, actual);
        }
    }

    static IEnumerable<(Window Window, ExpectedMetrics Metrics)> RowsOf(MetricsCalculator member, WindowQuery query)
    {
        IEnumerable<(Window Window, ExpectedMetrics Metrics)> whole = [(query.Window, member.In(query.Window))];
        // A window without activity has no bucket with activity, so its series is skipped.
        var rows =
            query.Size is { } size && whole.Any(HasActivity)
                ? member.Series(query.Window, size, query.Zone).Select(b => (b.Window, b.Metrics))
                : whole;
        return rows.Where(HasActivity);
    }

    static bool HasActivity((Window Window, ExpectedMetrics Metrics) row) =>
        row.Metrics.Events > 0 || row.Metrics.SessionTimeS > 0;

    void Compare(string description, ExpectedMetrics expected, JsonElement actual)
    {
        Interlocked.Increment(ref _compared);
        foreach (var difference in expected.DifferencesFrom(actual))
            _differences.Add($"{description}: {difference}");
        if (actual.GetProperty("idle_time_s").GetInt64() < 0)
            _differences.Add($"{description}: idle_time_s is {actual.GetProperty("idle_time_s")}");
    }

    static async Task<JsonElement> QueryAsync(HostProcess ingest, string path)
    {
        using var response = await PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, "api/v1/" + path));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonDocument.Parse(text).RootElement;
    }
}
