using System.Text.Json;
using Pipeline.Oracle;

namespace Pipeline.Unit.Tests.MetricOracle;

/// <summary>
/// Checks invariants that hold for any trace, and that the generated traces contain the intended edge cases.
/// </summary>
public sealed class TraceTests
{
    const int Rounds = 10;

    [Fact]
    public void The_same_seed_generates_the_same_trace()
    {
        static IEnumerable<(string, DateTimeOffset, DateTimeOffset?, DateTimeOffset?, string?, string)> Flat(
            int seed
        ) =>
            Traces
                .Of(seed)
                .Select(e =>
                    (Convert.ToHexString(e.Bytes), e.ReceivedAt, e.SentAt, e.AttemptSentAt, e.BatchTool, e.Tenant)
                );
        Assert.Equal(Flat(7), Flat(7));
        Assert.NotEqual(Flat(7), Flat(8));
    }

    [Fact]
    public void The_order_of_events_does_not_change_the_metrics()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < Rounds; round++)
        {
            var trace = Traces.Of(random.Next()).ToArray();
            var before = MetricsOracle.Of(trace);
            random.Shuffle(trace);
            var after = MetricsOracle.Of(trace);
            foreach (var query in Queries(before))
                SameMetrics.Assert(before.Query(query), after.Query(query));
        }
    }

    [Fact]
    public void Users_sum_to_their_project_and_buckets_sum_to_their_window()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < Rounds; round++)
        {
            var oracle = MetricsOracle.Of(Traces.Of(random.Next()));
            foreach (var query in Queries(oracle))
            {
                var whole = Sums(oracle.Query(query));
                foreach (var zone in Traces.Zones)
                    Assert.Equal(
                        whole,
                        Sums([
                            .. oracle
                                .Series(query, BucketSize.Day, TimeZoneInfo.FindSystemTimeZoneById(zone))
                                .Select(b => b.Metrics),
                        ])
                    );
                if (query.User is null)
                    Assert.Equal(
                        whole,
                        Sums([.. oracle.UsersOf(query.Projects!.Single(), query).Select(u => u.Metrics)])
                    );
            }
        }
    }

    [Fact]
    public void Time_grows_with_the_gap_and_the_projects_and_active_time_never_exceeds_session_time()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < Rounds; round++)
        {
            var trace = Traces.Of(random.Next());
            var oracle = MetricsOracle.Of(trace);
            foreach (var user in oracle.Users)
            {
                var metrics = oracle.User(user);
                Assert.True(metrics.ActiveTimeS <= metrics.SessionTimeS);
                Assert.True(metrics.ActiveTimeS <= oracle.User(user, new OracleQuery { GapS = 600 }).ActiveTimeS);
                Assert.True(metrics.ActiveTimeS >= oracle.User(user, new OracleQuery { GapS = 30 }).ActiveTimeS);
                Assert.True(
                    metrics.SessionTimeS
                        >= oracle.Projects.Max(p => oracle.User(user, new OracleQuery { Projects = [p] }).SessionTimeS)
                );
            }
        }
    }

    [Fact]
    public void The_generated_traces_contain_the_intended_edge_cases()
    {
        var all = Enumerable.Range(0, 20).Select(seed => Traces.Of(seed)).ToList();
        var events = all.SelectMany(t => t).Where(e => e.Tenant == "default").ToList();
        var metrics = all.Select(t => MetricsOracle.Of(t))
            .SelectMany(o =>
                o.Projects.SelectMany(p =>
                    o.Series(new OracleQuery { Projects = [p] }, BucketSize.Day, TimeZoneInfo.Utc)
                )
            )
            .Select(b => b.Metrics)
            .ToList();
        var quality = all.Select(t => MetricsOracle.Of(t).Quality()).ToList();
        Assert.Contains(all, t => t.Select(e => Convert.ToHexString(e.Bytes)).Distinct().Count() < t.Count);
        Assert.Contains(events, e =>
            e.SentAt is { } sent && (sent - e.ReceivedAt).Duration() == TimeSpan.FromSeconds(5)
        );
        Assert.Contains(events, e => e.BatchTool is not null && !Has(e, "tool"));
        Assert.Equal(
            7,
            events
                .Select(e => JsonDocument.Parse(e.Bytes).RootElement.GetProperty("event_type").GetString())
                .Distinct()
                .Count()
        );
        Assert.All(quality, q => Assert.True(q.Skewed > 0 && q.Outliers > 0 && q.LateShare is > 0 and < 1));
        foreach (var name in metrics[0].ByJsonName().Keys)
            Assert.True(
                metrics.Select(f => f.ByJsonName()[name]).Distinct().Count() > 1,
                $"{name} is the same in all traces."
            );
        foreach (
            var rate in new[]
            {
                "rework_rate",
                "assist_rate",
                "assist_edit_rate",
                "first_pass_rate",
                "success_rate",
                "undo_rate",
            }
        )
            Assert.Contains(metrics, f => f.ByJsonName()[rate] is > 0 and < 1);

        static bool Has(TraceEvent e, string field) =>
            JsonDocument.Parse(e.Bytes).RootElement.TryGetProperty(field, out var value)
            && value.ValueKind == JsonValueKind.String;
    }

    /// <summary>Every user, every project, and each project by a tool and by an annotation type.</summary>
    static IEnumerable<OracleQuery> Queries(MetricsOracle oracle) =>
        [
            .. oracle.Users.Select(u => new OracleQuery { User = u }),
            .. oracle.Projects.Select(p => new OracleQuery { Projects = [p] }),
            .. oracle.Projects.Select(p => new OracleQuery { Projects = [p], Tool = oracle.Tools[0] }),
            .. oracle.Projects.Select(p => new OracleQuery
            {
                Projects = [p],
                AnnotationType = oracle.AnnotationTypes[0],
            }),
        ];

    /// <summary>
    /// Sums the additive metrics, which are counts and times. User counts aren't additive, because a user may be active
    /// in two buckets. A null time counts as zero.
    /// </summary>
    static (long?, long?, long?, long, decimal, long, long, long, long, long, long) Sums(
        params ExpectedMetrics[] all
    ) =>
        (
            all.Sum(f => f.ActiveTimeS),
            all.Sum(f => f.SessionTimeS),
            all.Sum(f => f.Sessions),
            all.Sum(f => f.TotalAnnotations),
            all.Sum(f => f.TotalTime),
            all.Sum(f => f.AnnotationsCompleted),
            all.Sum(f => f.NetAnnotations),
            all.Sum(f => f.Items),
            all.Sum(f => f.Errors),
            all.Sum(f => f.DurationOutliers),
            all.Sum(f => f.Events)
        );
}
