using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Oracle;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Some tools report an object's total time. The metrics must equal those of a trace that reports each increase.
/// </summary>
public sealed class RunningTotalsTests
{
    const string Source = "label-studio";

    static readonly DateTimeOffset Morning = DateTimeOffset.Parse("2026-12-10T08:00:00Z", CultureInfo.InvariantCulture);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 3)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_increase_of_a_total_counts_in_any_order_and_after_an_erasure(int seed)
    {
        var random = new Random(seed);
        await using var store = await MetricsStore.CreateAsync();
        var sent = Edits(random).OrderBy(_ => random.Next()).ToList();
        var partitions = sent.Select(_ => random.Next(3)).ToList();
        await store.WriteAsync([.. sent.Select(e => e.Event())], i => partitions[i], () => random.Next(1, 40));
        // Partitions are written one after the other.
        var plain = Plain(sent.Select((e, i) => (e, i)).OrderBy(e => partitions[e.i]).Select(e => e.e));
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(plain), random);
        Assert.Equal(
            sent.GroupBy(e => (e.Project, e.Object)).Sum(o => (decimal)o.Max(e => e.TotalMs)),
            await store.Database.ValueAsync<decimal>("SELECT sum(duration_us) / 1000 FROM pipeline.activity")
        );

        // Resending the same events changes nothing.
        await store.WriteAsync([.. sent.Select(e => e.Event())], i => partitions[^(i + 1)], () => random.Next(1, 40));
        await AgreementTests.AssertAgreesAsync(store.Reader, MetricsOracle.Of(plain), random);

        await store.EraseAsync("ada");
        await store.FollowAsync();
        await AgreementTests.AssertAgreesAsync(
            store.Reader,
            MetricsOracle.Of(plain.Where(e => UserOf(e) != "ada"), erasures: plain.Where(e => UserOf(e) == "ada")),
            random
        );
        await store.WriteAsync([.. sent.Select(e => e.Event())], i => partitions[i], () => random.Next(1, 40));
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE user_id = 'ada'")
        );
    }

    [Fact]
    public async Task A_known_event_of_a_tool_is_a_duplicate_whatever_else_differs()
    {
        await using var store = await MetricsStore.CreateAsync();
        var edit = new Edit("17", "ada", "p", "o", "create", Morning, 60_000);
        await store.WriteAsync([edit.Event()], _ => 0, () => 1);
        await store.WriteAsync(
            [(edit with { User = "bo", Action = "delete", At = Morning.AddDays(-1), TotalMs = 90_000 }).Event()],
            _ => 1,
            () => 1
        );
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
        Assert.Equal("ada", await store.Database.ValueAsync<string>("SELECT user_id FROM pipeline.events"));
    }

    [Fact]
    public async Task A_system_user_has_no_active_time_and_appears_in_no_list_of_people()
    {
        await using var store = await MetricsStore.CreateAsync();
        Edit[] edits =
        [
            new("1", "ada", "p", "o1", "create", Morning, 60_000),
            new("2", "label-studio:nobody", "p", "o2", "create", Morning.AddHours(1), 0),
            new("3", "label-studio:nobody", "p", "o1", "delete", Morning.AddHours(2), 0),
        ];
        await store.WriteAsync([.. edits.Select(e => e.Event())], _ => 0, () => 3);
        var query = new Pipeline.Sinks.Queries.MetricsQuery("default", null, "p");
        var result = await store.Reader.ReadAsync(
            query with
            {
                Split = Pipeline.Sinks.Queries.MetricsSplit.User,
            },
            Cancellation
        );
        Assert.Equal(["ada"], result.Parts);
        var metrics = result.Values();
        Assert.Equal(
            (1L, 0L, 70L, 1L),
            (metrics.AnnotationsCompleted, metrics.NetAnnotations, metrics.ActiveTimeS, metrics.ActiveUsers)
        );
        var people = await new Pipeline.Features.Statistics.Workloads.DirectoryReader(store.Pool).ReadAsync(
            "default",
            Pipeline.Features.People.Names.NamedKind.User,
            null,
            null,
            null,
            10,
            Cancellation
        );
        Assert.Equal("ada", Assert.Single(people).Id);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_system_users_total_is_not_credited_and_replaces_a_higher_one(int batchEvents)
    {
        await using var store = await MetricsStore.CreateAsync();
        Edit[] edits =
        [
            new("1", "ada", "p", "o", "create", Morning, 90_000),
            new("2", "label-studio:nobody", "p", "o", "create", Morning.AddHours(1), 30_000),
            new("3", "bo", "p", "o", "update", Morning.AddHours(2), 50_000),
            new("4", "label-studio:nobody", "p", "other", "create", Morning.AddHours(3), 70_000),
        ];
        await store.WriteAsync([.. edits.Select(e => e.Event())], _ => 0, () => batchEvents);
        Assert.Equal(
            ["ada 90", "bo 20", "label-studio:nobody 0"],
            await store.Database.RowsAsync(
                "SELECT user_id || ' ' || sum(duration_us)::bigint / 1000000 FROM pipeline.activity GROUP BY user_id ORDER BY user_id",
                r => r.GetString(0)
            )
        );
    }

    /// <summary>Work on a few objects by three people, whose totals never shrink.</summary>
    static IEnumerable<Edit> Edits(Random random)
    {
        for (var o = 0; o < 25; o++)
        {
            var (at, totalMs, project) = (Morning.AddMinutes(random.Next(600)), 0, random.Next(2) == 0 ? "p" : "q");
            for (var n = 0; n < random.Next(1, 6); n++)
            {
                at = at.AddSeconds(random.Next(1, 3000));
                totalMs += random.Next(4) == 0 ? 0 : random.Next(1, 120) * 500;
                yield return new Edit(
                    $"{o}-{n}",
                    new[] { "ada", "bo", "cy" }[random.Next(3)],
                    project,
                    $"o{o}",
                    n == 0 ? "create" : "update",
                    at,
                    totalMs
                );
            }
        }
    }

    /// <summary>The same work, as reported by a tool that measures each change.</summary>
    static List<TraceEvent> Plain(IEnumerable<Edit> written)
    {
        var totals = new Dictionary<(string, string), double>();
        return
        [
            .. written.Select(e =>
            {
                var known = totals.GetValueOrDefault((e.Project, e.Object));
                totals[(e.Project, e.Object)] = Math.Max(known, e.TotalMs);
                return e.Event(Math.Max(0, e.TotalMs - known));
            }),
        ];
    }

    static string UserOf(TraceEvent e) => (string)JsonNode.Parse(e.Bytes)!["user_id"]!;

    sealed record Edit(
        string OwnId,
        string User,
        string Project,
        string Object,
        string Action,
        DateTimeOffset At,
        double TotalMs
    )
    {
        public Guid Id => EventIdentity.OfSource(Source, OwnId);

        /// <param name="grownMs">Null if the event reports the total.</param>
        public TraceEvent Event(double? grownMs = null)
        {
            var data = new JsonObject
            {
                ["type"] = Action,
                ["annotationType"] = "box",
                ["success"] = true,
                ["objectId"] = Object,
            };
            if (grownMs is null)
                (data["duration"], data["totalMs"]) = (0, TotalMs);
            else if (grownMs > 0)
                data["duration"] = grownMs;
            var json = new JsonObject
            {
                ["event_id"] = Id,
                ["event_type"] = "annotation",
                ["timestamp"] = At.ToString("O", CultureInfo.InvariantCulture),
                ["user_id"] = User,
                ["project_id"] = Project,
                ["task_id"] = $"task of {Object}",
                ["tool"] = Source,
                ["data"] = data,
            };
            return new TraceEvent(Encoding.UTF8.GetBytes(json.ToJsonString()), At.AddSeconds(1));
        }
    }
}
