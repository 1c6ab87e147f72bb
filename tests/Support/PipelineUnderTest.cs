using System.Diagnostics;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Support;

/// <summary>
/// A pipeline of one test: a fresh topic, database and, where asked for, bucket, and the hosts it starts. At the end
/// everything is killed and dropped; the hosts' last lines go to the test's output, which is printed when the test
/// failed.
/// </summary>
public sealed class PipelineUnderTest : IAsyncDisposable
{
    const int LinesShown = 60;

    readonly string _id;
    readonly List<HostProcess> _hosts = [];
    readonly bool _ownsInflux;

    PipelineUnderTest(string id, TestTopic topic, TestDatabase database, InfluxStore? influx, bool ownsInflux)
    {
        (_id, Topic, Database, Influx, _ownsInflux) = (id, topic, database, influx, ownsInflux);
        Watch = new ConservationWatch(database);
    }

    public TestTopic Topic { get; }

    /// <summary>Topics of analyses: there where <see cref="WithAnalysisAsync(int)"/> was called.</summary>
    public TestTopic Requests { get; private set; } = null!;

    /// <inheritdoc cref="Requests"/>
    public TestTopic Results { get; private set; } = null!;

    string RequestsName => _id + ".requests";

    string ResultsName => _id + ".results";

    public TestDatabase Database { get; }
    public InfluxStore? Influx { get; }
    public ConservationWatch Watch { get; }

    /// <param name="influx">A store of a server that the test owns; it goes with its server.</param>
    /// <param name="isEmpty">Whether the hosts have to make the schema; else it is there.</param>
    /// <param name="newTopic">Makes a topic of this name elsewhere than on the run's broker.</param>
    /// <param name="postgres">The URI of another server than the run's. The database starts empty there.</param>
    public static async Task<PipelineUnderTest> CreateAsync(
        int partitions = 12,
        bool withInflux = false,
        InfluxStore? influx = null,
        Func<string, Task<TestTopic>>? newTopic = null,
        bool isEmpty = false,
        string? databaseOptions = null,
        string? postgres = null
    )
    {
        var id = $"t{Guid.NewGuid():N}"[..16];
        var topic = newTopic is null ? await TestTopic.CreateAsync(id, partitions) : await newTopic(id);
        var database = await TestDatabase.CreateAsync(
            id,
            postgres,
            databaseOptions ?? (isEmpty || postgres is not null ? "" : await MigratedTemplate.OptionsAsync())
        );
        return new PipelineUnderTest(
            id,
            topic,
            database,
            influx ?? (withInflux ? await InfluxStore.CreateAsync(id) : null),
            ownsInflux: influx is null
        );
    }

    public Task<PipelineUnderTest> WithAnalysisAsync(int partitions) =>
        WithAnalysisAsync(name => TestTopic.CreateAsync(name, partitions));

    public async Task<PipelineUnderTest> WithAnalysisAsync(Func<string, Task<TestTopic>> newTopic)
    {
        Requests = await newTopic(RequestsName);
        Results = await newTopic(ResultsName);
        return this;
    }

    public async Task<HostProcess> StartIngestAsync(params (string Name, string Value)[] settings)
    {
        var host = await LaunchIngestAsync(settings);
        await Until.DoneAsync(
            $"{host.Name} is ready",
            async () => (int)(await Http.GetAsync(new Uri(host.Url, "health/ready"))).StatusCode,
            status => status == 200,
            host.MovesAsync
        );
        return host;
    }

    /// <summary>Starts an Ingest that listens, but may have no broker to be ready for.</summary>
    public async Task<HostProcess> LaunchIngestAsync(params (string Name, string Value)[] settings)
    {
        var host = Launch("Ingest", [.. IngestSettings(), .. settings]);
        await host.ListeningAsync();
        return host;
    }

    /// <summary>Starts a processor; which partitions it gets, and when, is the group's business.</summary>
    public async Task<HostProcess> StartProcessorsAsync(params (string Name, string Value)[] settings)
    {
        var host = LaunchProcessors(settings);
        await host.ListeningAsync();
        return host;
    }

    /// <summary>
    /// The processor of tests/FailingProcessor on this pipeline's topic, the latest one that was started.
    /// </summary>
    public HostProcess Failing { get; private set; } = null!;

    public HostProcess LaunchFailing(RabbitQueues queues, params (string Name, string Value)[] settings) =>
        Failing = Launch(
            "FailingProcessor",
            [
                .. ProcessorsSettings(),
                ("Pipeline__Processors__Roles", "failures"),
                ("PIPELINE_FAILING", "1"),
                .. queues.Settings,
                .. settings,
            ]
        );

    /// <summary>How many of its records succeeded or are dead letters.</summary>
    public async Task<long> FailingEndedAsync() =>
        await Database.ValueAsync<bool>("SELECT to_regclass('failing.successes') IS NOT NULL")
            ? await Database.ValueAsync<long>(
                "SELECT (SELECT count(*) FROM failing.successes) + (SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'failing')"
            )
            : 0;

    /// <summary>
    /// Waits until so many have ended, as long as records are executed or processes started anew: retries and processes
    /// that die of a record end none for a while.
    /// </summary>
    /// <param name="look">How many have ended, where there is something to do at each look.</param>
    public Task FailingDoneAsync(string what, Func<long, bool> isSo, Func<Task<long>>? look = null) =>
        Until.DoneAsync(what, look ?? FailingEndedAsync, isSo, FailingMovesAsync);

    /// <summary>What shows that its work goes on: another text after each execution and each start.</summary>
    public async Task<string> FailingMovesAsync() =>
        await Database.ValueAsync<bool>("SELECT to_regclass('failing.attempts') IS NOT NULL")
            ? $"; {await Database.ValueAsync<long>("SELECT count(*) FROM failing.attempts")} executions by {_hosts.Count} processes"
            : $"; {_hosts.Count} processes, {await Failing.MovesAsync()}";

    public HostProcess LaunchProcessors(params (string Name, string Value)[] settings) =>
        Launch("Processors", [.. ProcessorsSettings(), .. settings]);

    /// <summary>Both hosts in one process, with the command <c>all</c>.</summary>
    public HostProcess LaunchAll(params (string Name, string Value)[] settings) =>
        new(
            "Cli",
            Merge([.. IngestSettings(), .. ProcessorsSettings(), .. settings]),
            "all",
            "--processors-urls=http://127.0.0.1:0"
        );

    /// <summary>Runs a host's command to its end.</summary>
    public async Task<(int ExitCode, string Output)> CommandAsync(
        string host,
        string[] arguments,
        params (string Name, string Value)[] settings
    )
    {
        await using var process = new HostProcess(
            host,
            Merge([.. host == "Ingest" ? IngestSettings() : ProcessorsSettings(), .. settings]),
            arguments
        );
        var exitCode = await process.EndedAsync();
        return (exitCode, process.Output);
    }

    public static HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(60) };

    /// <summary>
    /// Waits until every partition is stored up to the log's end, as it is when this is called or later.
    /// </summary>
    /// <param name="usualTime">See <see cref="Until"/>. Without it, the wait lasts as long as there is progress.</param>
    public async Task StoredToTheEndAsync(TimeSpan? usualTime = null)
    {
        var started = Stopwatch.GetTimestamp();
        var ends = await Topic.EndsAsync();
        const string what = "every partition is stored up to its end";
        await (
            usualTime is { } time
                ? Until.TrueAsync(what, time, MissingAsync, missing => missing.Length == 0)
                : Until.DoneAsync(what, MissingAsync, missing => missing.Length == 0, OwnersAsync)
        );
        Seeds.Say(
            $"stored to the end ({ends.Values.Sum()} offsets) after {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s"
        );

        async Task<string> MissingAsync()
        {
            var next = await Database.NextOffsetsAsync();
            return string.Join(
                ", ",
                ends.Where(e => next.GetValueOrDefault(e.Key, -1) < e.Value)
                    .OrderBy(e => e.Key)
                    .Select(e => $"[{e.Key}] {(next.TryGetValue(e.Key, out var n) ? n : "none")} of {e.Value}")
            );
        }
    }

    /// <summary>How often logs had a new owner: processes that die of a record move nothing else.</summary>
    public async Task<string> OwnersAsync() =>
        await Database.HasSchemaAsync()
            ? $"; {await Database.ValueAsync<long>("SELECT coalesce(sum(epoch), 0)::bigint FROM pipeline.offsets")} acquisitions"
            : "";

    /// <summary>
    /// Every day that is over, which yesterday is some hours after midnight, is added up, and nothing was written into
    /// one since.
    /// </summary>
    public Task DaysAddedUpAsync() =>
        Until.DoneAsync(
            "every day is added up",
            () =>
                Database.ValueAsync<bool>(
                    """
                    SELECT (SELECT added_up_before FROM pipeline.days_state) > now() - interval '3 days' AND NOT EXISTS (SELECT FROM pipeline.changed_days)
                        AND (SELECT sum(events) FROM pipeline.activity_days) = (SELECT sum(events) FROM pipeline.activity WHERE bucket < (SELECT added_up_before FROM pipeline.days_state))
                    """
                ),
            so => so,
            () =>
                Database.ValueAsync<string>(
                    "SELECT concat_ws(' ', (SELECT added_up_before FROM pipeline.days_state), (SELECT count(*) FROM pipeline.changed_days))"
                )
        );

    /// <summary>States and times of tasks are those of all that is stored.</summary>
    public async Task TasksFollowedAsync()
    {
        var live = await Database.ValueAsync<string>("SELECT revision FROM control.live");
        await Until.DoneAsync(
            "tasks are followed",
            () =>
                Database.ValueAsync<long>(
                    $"""
                    SELECT (SELECT count(*) FROM {live}.offsets o LEFT JOIN {live}.followed_logs f USING (log_id) WHERE o.next_offset > coalesce(f.next_offset, o.first_offset))
                        + (SELECT count(*) FROM {live}.changed_task_days)
                    """
                ),
            missing => missing == 0,
            () =>
                Database.ValueAsync<string>(
                    $"SELECT concat_ws(' ', (SELECT sum(next_offset) FROM {live}.followed_logs), (SELECT count(*) FROM {live}.changed_task_days))"
                )
        );
        // Ingest remembers for a second that there were no tasks.
        await Task.Delay(TimeSpan.FromSeconds(1.1));
    }

    /// <summary>How many offsets are stored so far.</summary>
    public async Task<long> PassedAsync() =>
        await Database.HasSchemaAsync()
            ? await Database.ValueAsync<long>(
                "SELECT coalesce(sum(next_offset - first_offset), 0)::bigint FROM pipeline.offsets"
            )
            : 0;

    public Task PassedAtLeastAsync(long offsets, TimeSpan? usualTime = null) =>
        usualTime is { } time
            ? Until.TrueAsync($"{offsets} offsets are stored", time, PassedAsync, passed => passed >= offsets)
            : Until.DoneAsync($"{offsets} offsets are stored", PassedAsync, passed => passed >= offsets, OwnersAsync);

    HostProcess Launch(string host, (string, string)[] settings)
    {
        var process = new HostProcess(host, Merge(settings));
        _hosts.Add(process);
        return process;
    }

    (string, string)[] IngestSettings() =>
        [
            .. Common(),
            ("Pipeline__Kafka__EventsTopic", Topic.Name),
            ("Pipeline__Kafka__RequestsTopic", RequestsName),
            .. InfluxSettings(),
        ];

    (string, string)[] ProcessorsSettings() =>
        [
            .. Common(),
            ("Pipeline__Kafka__EventTopics__0__Name", Topic.Name),
            ("Pipeline__Kafka__RequestTopics__0__Name", RequestsName),
            ("Pipeline__Kafka__ResultsTopic", ResultsName),
            ("Pipeline__Kafka__GroupPrefix", _id + "."),
            ("Pipeline__Kafka__SessionTimeout", "00:00:06"),
            ("Pipeline__Kafka__Partitions", $"{Topic.Partitions}"),
            ("Pipeline__Processors__TaskTimesInterval", "00:00:00"),
            ("Pipeline__Processors__Roles", Influx is null ? "events-postgres" : "events-postgres,events-influx"),
            .. InfluxSettings(),
            .. Topic.IsEmbedded ? ShortFetches : [],
        ];

    /// <summary>The embedded broker holds an empty fetch for its whole timeout, even if a record arrives.</summary>
    static readonly (string, string)[] ShortFetches = [("Pipeline__Kafka__Client__fetch_wait_max_ms", "50")];

    (string, string)[] InfluxSettings() => [.. Influx?.Settings.Select(s => (s.Key, s.Value)) ?? []];

    /// <summary>
    /// What the product waits for PostgreSQL, for tests in which it hangs; others wait as long as a busy machine takes.
    /// </summary>
    public static readonly (string Name, string Value) UsualConnectTimeout = (
        "Pipeline__Postgres__ConnectTimeout",
        $"{new PostgresOptions().ConnectTimeout}"
    );

    (string, string)[] Common() =>
        [
            ("Pipeline__Kafka__BootstrapServers", Topic.Servers),
            ("Pipeline__Postgres__ConnectionString", Database.Uri),
            ("Pipeline__Postgres__ConnectTimeout", "00:00:30"),
        ];

    /// <summary>The last word about a setting counts.</summary>
    static Dictionary<string, string> Merge((string Name, string Value)[] settings)
    {
        var merged = new Dictionary<string, string>();
        foreach (var (name, value) in settings)
            merged[name] = value;
        return merged;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
            Seeds.Say($"--- the last lines of {host.Name}\n{host.Tail(LinesShown)}");
        // A host that fails to stop is reported below, after the cleanup.
        await Task.WhenAll(_hosts.Select(host => host.AbortAsync()))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Watch.DisposeAsync();
        await Database.DisposeAsync();
        await Topic.DisposeAsync();
        foreach (var topic in (TestTopic?[])[Requests, Results])
            await (topic?.DisposeAsync() ?? default);
        if (Influx is not null && _ownsInflux)
            await Influx.DisposeAsync();
        // Last, because a host that has printed a secret fails here.
        foreach (var host in _hosts)
            await host.DisposeAsync();
    }
}
